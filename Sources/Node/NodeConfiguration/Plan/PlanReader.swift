import AdminProtocol
import Glibc
import HostSystem
import MailValues
import SMTPTransport

/// Reads the files that a configuration names, and collects all problems with their positions.
package struct PlanReader {
    package internal(set) var configuration: Configuration
    package let problems: ProblemList

    package init(configuration: Configuration) {
        (self.configuration, problems) = (configuration, ProblemList(configuration.toleratesKeyProblem))
    }

    /// Calls `read`. If `file` is unreadable or `read` throws, reports an error at `setting` and returns nil.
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

    /// A file that only root can read would make every reload fail, so the start refuses it too.
    private func judgeRights(to file: String, _ setting: String) -> Bool {
        let descriptor = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor < 0 else {
            close(descriptor)
            return true
        }
        guard errno == EACCES else { return true }  // the caller reports other errors when it reads
        if let folder = ConfigurationFiles.system.closedFolder(file) {
            note(.error, setting, PathReader.closed(folder, file))
            return false
        }
        let user = Privileges.userName
        let whom = user == configuration.user ? "\(user), which the node runs as," : "\(user)"
        let sudo = user == configuration.user ? "" : "; if it has access already, run this command with sudo"
        note(
            .error, setting,
            "the user \(whom) may not read \(file); run `chown \(configuration.user) \(file)`, and give that user access to the directory\(sudo)"
        )
        return false
    }

    // MARK: Users and groups

    package func judgeUser() {
        // Only root switches to another user, so otherwise the default user need not exist.
        let user = getpwnam(configuration.user)?.pointee
        if user == nil, configuration.isGiven("user") || Privileges.isRoot {
            note(.error, "user", "\(Privileges.DropError.noSuchUser(configuration.user))")
        }
        if user?.pw_uid == 0 {
            note(
                .warning, "user",
                "the node keeps the rights of root, so an attacker that breaks into it controls the machine; "
                    + "set `user` to a dedicated user (adduser --system chappe)")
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
                "the user \(user) is not in the group \(group) and cannot assign the socket to it; "
                    + "run `usermod -aG \(group) \(user)`, or name another group")
        }
    }

    // MARK: Certificates

    /// Loads each certificate with its key, and reports those that cannot be used.
    func identities(now: Timestamp) -> [TLSIdentity] {
        let start = problems.all.count
        let identities = configuration.tls.certificates.enumerated().compactMap {
            number, certificate -> TLSIdentity? in
            let setting = "tls.certificates[\(number)]"
            guard certificate.isComplete,
                judgeRights(to: certificate.certificateFile, setting + ".certificate"),
                judgeRights(to: certificate.keyFile, setting + ".key")
            else { return nil }
            do throws(TLSConfigurationError) {
                let identity = try TLSIdentity(
                    certificateFile: certificate.certificateFile, keyFile: certificate.keyFile)
                // Check with the most tolerant settings. Each listener later checks with its own.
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
        if !identities.isEmpty { problems.tolerateKeyProblems(from: start) }
        judgeNames(of: identities)
        return identities
    }

    /// One certificate for `hostname` is enough. The others may be for customers' names.
    private func judgeNames(of identities: [TLSIdentity]) {
        let doubts = identities.map { $0.doubtAboutName(configuration.hostname) }
        guard !doubts.contains(nil), case .some(.some(let doubt)) = doubts.first else { return }
        note(.warning, "tls.certificates[0].certificate", doubt)
    }

    private func judgeExpiry(of context: TLSServerContext, _ file: String, _ setting: String, now: Timestamp)
    {
        guard let end = context.certificates.first(where: { $0.warningStart <= now })?.notAfter else {
            return
        }
        note(.warning, setting, "\(file) \(end <= now ? "expired" : "expires") at \(Moment(end)); renew it")
    }
}

extension TLSConfigurationError {
    /// Whether the error is about the key instead of the certificate.
    fileprivate func concernsKey(_ keyFile: String) -> Bool {
        switch self {
        case .badKey, .keyDoesNotMatch, .keyNotPrivate: true
        case .unreadable(let file, _): file == keyFile
        case .noIdentity, .wrongOrder, .badCertificate, .damagedCertificate, .badAuthorities, .library: false
        }
    }
}
