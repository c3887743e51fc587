import AdminProtocol
import Glibc
import HostSystem
import MailValues
import SMTPTransport

/// Reads the files that a configuration names, and collects all problems with their positions.
package struct PlanReader {
    package let configuration: Configuration
    package let problems = ProblemList()

    /// - Parameters:
    ///   - setting: the one that names what is read.
    ///   - file: what must be readable for it.
    ///   - read: what it throws is noted at the setting, and the outcome is nil.

    package init(configuration: Configuration) { self.configuration = configuration }
    package func take<Value>(_ setting: String, file: String? = nil, _ read: () throws -> Value) -> Value? {
        if let file, !judgeRights(to: file, setting) { return nil }
        do { return try read() } catch {
            note(.error, setting, "\(error)")
            return nil
        }
    }

    func note(_ severity: ConfigurationProblem.Severity, _ setting: String, _ message: String) {
        let place = configuration.place(of: setting)
        switch severity {
        case .error: problems.error(at: place, "`\(setting)`: \(message)")
        case .warning: problems.warning(at: place, "`\(setting)`: \(message)")
        }
    }

    /// What root could read at the start, a reload could not: it is refused from the first day.
    private func judgeRights(to file: String, _ setting: String) -> Bool {
        let descriptor = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor < 0 else {
            close(descriptor)
            return true
        }
        guard errno == EACCES else { return true }  // whoever reads it has words for all else
        if let folder = ConfigurationFiles.system.closedFolder(file) {
            note(.error, setting, PathReader.closed(folder, file))
            return false
        }
        let user = Privileges.userName
        let whom = user == configuration.user ? "\(user), as whom the node runs," : "\(user)"
        note(
            .error, setting,
            "the user \(whom) may not read \(file); chown \(configuration.user) it, and give that user access to its folder"
        )
        return false
    }

    // MARK: Names of the system

    package func judgeUser() {
        // Who is not root stays who he is, and need not have made a user for it.
        let user = getpwnam(configuration.user)?.pointee
        if user == nil, configuration.isGiven("user") || Privileges.isRoot {
            note(.error, "user", "\(Privileges.DropError.noSuchUser(configuration.user))")
        }
        if user?.pw_uid == 0 {
            note(
                .warning, "user",
                "the node keeps the rights of root, so an attacker that breaks into it controls the machine; once its ports are bound it "
                    + "needs none of them: make it a user of its own (adduser --system chappe)")
        }
        if getgrnam(configuration.group) == nil, configuration.isGiven("group") || Privileges.isRoot {
            note(.error, "group", "\(Privileges.DropError.noSuchGroup(configuration.group))")
        }
    }

    func judgeAdminGroup() {
        let group = configuration.admin.group
        guard let entry = getgrnam(group) else {
            if configuration.isGiven("admin.group") {
                note(
                    .error, "admin.group",
                    "there is no group \(group): create it (addgroup --system \(group))")
            }
            return
        }
        if !Privileges.isMember(of: entry.pointee.gr_gid) {
            let user = Privileges.userName
            note(
                .error, "admin.group",
                "the user \(user) is not in the group \(group) and cannot give it the socket; "
                    + "usermod -aG \(group) \(user), or name another group")
        }
    }

    // MARK: Certificates

    /// Who has less time than this left is told.
    package static let expiryNotice: Duration = .seconds(14 * 86_400)

    /// Each certificate with its key, tried together; those that cannot be used are noted.
    func identities(now: Timestamp) -> [TLSIdentity] {
        let identities = configuration.tls.certificates.enumerated().compactMap {
            number, certificate -> TLSIdentity? in
            let setting = "tls.certificates[\(number)]"
            guard judgeRights(to: certificate.certificateFile, setting + ".certificate"),
                judgeRights(to: certificate.keyFile, setting + ".key")
            else { return nil }
            do throws(TLSConfigurationError) {
                let identity = try TLSIdentity(
                    certificateFile: certificate.certificateFile, keyFile: certificate.keyFile)
                // As the most lenient listener would take it; each listener judges it by its own rules too.
                let tried = try TLSServerContext(settings: .init(identities: [identity], oldestVersion: .v10))
                if let doubt = identity.doubtAboutChain { note(.warning, setting + ".certificate", doubt) }
                judgeExpiry(of: tried, certificate.certificateFile, setting + ".certificate", now: now)
                return identity
            } catch {
                let isKey = error.concernsKey(certificate.keyFile)
                note(.error, setting + (isKey ? ".key" : ".certificate"), "\(error)")
                return nil
            }
        }
        judgeNames(of: identities)
        return identities
    }

    /// One of several is enough: the others may be for names of customers.
    private func judgeNames(of identities: [TLSIdentity]) {
        let doubts = identities.map { $0.doubtAboutName(configuration.hostname) }
        guard !doubts.contains(nil), case .some(.some(let doubt)) = doubts.first else { return }
        note(.warning, "tls.certificates[0].certificate", doubt)
    }

    private func judgeExpiry(of context: TLSServerContext, _ file: String, _ setting: String, now: Timestamp)
    {
        guard let end = context.certificates.map(\.notAfter).min(), end - now < Self.expiryNotice else {
            return
        }
        note(.warning, setting, "\(file) \(end <= now ? "ended" : "ends") at \(Moment(end)); renew it")
    }
}

extension TLSConfigurationError {
    /// Whether the key is what is wrong.
    fileprivate func concernsKey(_ keyFile: String) -> Bool {
        switch self {
        case .badKey, .keyDoesNotMatch, .keyNotPrivate: true
        case .unreadable(let file, _): file == keyFile
        case .noIdentity, .wrongOrder, .badCertificate, .badAuthorities, .library: false
        }
    }
}
