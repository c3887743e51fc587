import AdminProtocol
import ArgumentParser
import ConfigurationImport
import Cryptography
import Glibc
import HostSystem
import MailAuthentication
import MailValues
import NodeConfiguration
import SmallFiles

/// `chappe setup`: needs no running node.
struct SetupCommand: ScreenCommand {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Write the first configuration, create DKIM keys, and print the DNS records.",
        discussion: """
            Roles:
              gateway       filters mail in front of your mail server, and sends its mail
              smarthost     sends the mail of an office's printers, programs and users
              bulk          sends newsletters and receipts, and reads their bounces
              provider      filters and sends the mail of many customers, who get a web page
              another-node  changes only `hostname`, in a copy of another node's directory

            On a terminal, the command asks for what the options leave out. Otherwise it reads passwords from standard \
            input, one per line, the directory's first. At the end it tries each login once, and exits with 1 if one is \
            refused. The guides are /usr/share/doc/chappe/runbooks/start-*.md.
            """)

    @Argument(help: "What the node is for.") var role: String?
    @OptionGroup var answers: SetupOptions
    @Option(help: "The directory of chappe.yaml.") var into = Self.serviceFolder
    @Flag(help: "Replace an edited chappe.yaml. It is kept as chappe.yaml.old.") var replace = false
    @Option(
        help: ArgumentHelp(
            "Also start the service, create a cluster and share the configuration. Other members connect to this IP address.",
            valueName: "address"))
    var cluster: String?

    private static let serviceFolder = "/etc/chappe"

    private var path: String { into + "/chappe.yaml" }

    func perform(on screen: Screen) throws -> Outcome {
        let ask = Questions(screen: screen)
        let role = try ask.retrying(unless: self.role != nil) { try chosenRole(ask) }
        let start = try cluster.map { try clusterStart(at: $0, isFirst: role != nil) }
        try write(for: role, ask, on: screen)
        let outcome = role == nil ? .ok : try tryLogins(on: screen)
        guard let start else {
            screen.say(
                "\nNext: `\(CommandSequence.startingService.text)`; restart a node that runs. `chappe doctor` checks the records."
            )
            return outcome
        }
        guard outcome == .ok else { throw Complaint("correct the login, then run: \(start.text)", outcome) }
        try start.run()
        screen.say("\nThe node runs. `chappe doctor` checks the records.")
        return .ok
    }

    private func clusterStart(at address: String, isFirst: Bool) throws -> CommandSequence {
        guard IPAddress(address) != nil else {
            throw Complaint("--cluster must be an IP address of this machine, without a port", .usage)
        }
        guard isFirst, into == Self.serviceFolder else {
            throw Complaint("--cluster is for the first node, with its file in \(Self.serviceFolder)", .usage)
        }
        return .creatingCluster(at: address)
    }

    private func write(for role: FirstConfiguration.Role?, _ ask: Questions, on screen: Screen) throws {
        guard access(into, W_OK) == 0 || mkdir(into, 0o755) == 0 else {
            throw Complaint("cannot write to \(into); use sudo, or check --into")
        }
        let lock = try FolderLock(Folder(into))
        defer { withExtendedLifetime(lock) {} }
        let present = try? Configuration.text(path: path, files: .system)
        let isEdited =
            access(path, F_OK) == 0
            && present != (try? Configuration.text(path: ShippedFiles.folder + "/start.yaml", files: .system))
        guard role == nil || !isEdited || replace else {
            throw Complaint("\(path) is set up already; edit it, or start again with --replace")
        }
        try? SmallFile(path + ".new").remove()
        let folder = try ImportFolder(into, file: "chappe.yaml.new")
        do {
            let yaml =
                try role.map { try first(for: $0, in: folder, on: screen) }
                ?? renamed(isEdited ? present : nil, ask)
            try folder.finish(with: yaml)
            try check(folder, createsKeys: role != nil, on: screen)
            if isEdited, role != nil { try keepOld() }
            guard rename(folder.configurationPath, path) == 0 else {
                throw SmallFileError.system(errno: errno)
            }
        } catch {
            folder.removeCreatedFiles()
            throw error
        }
        try finish(createsKeys: role != nil, on: screen)
    }

    private func tryLogins(on screen: Screen) throws -> Outcome {
        let configuration = try Configuration.load(path: path)
        guard !configuration.directories.isEmpty || !configuration.credentials.isEmpty else { return .ok }
        let plan = try NodePlan(configuration, path: path)
        let logins = Blocking.run { await FirstLogins(of: plan) }
        for line in logins.lines { screen.warn(Table.harmless(line)) }
        return logins.isRefused ? .partial : .ok
    }

    /// Nil stands for `another-node`.
    private func chosenRole(_ ask: Questions) throws -> FirstConfiguration.Role? {
        let word = try ask.required(
            role, "the role", "Role: gateway, smarthost, bulk, provider or another-node"
        )
        .lowercased()
        let role = FirstConfiguration.Role(rawValue: word)
        guard role != nil || word == "another-node" else {
            throw Complaint("the role must be gateway, smarthost, bulk, provider or another-node", .usage)
        }
        return role
    }

    private func first(
        for role: FirstConfiguration.Role, in folder: ImportFolder, on screen: Screen
    ) throws -> String {
        var first = try answers.configuration(for: role, in: folder, on: screen)
        if ImportFolder.nodeIdentity == nil { first.user = Privileges.userName }
        if access(into + "/accounts", F_OK) != 0 { _ = try folder.create(".", "accounts", with: []) }
        return first.yaml
    }

    private func renamed(_ text: String?, _ ask: Questions) throws -> String {
        var lines = text?.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline) ?? []
        guard let index = lines.firstIndex(where: { $0.hasPrefix("hostname:") }) else {
            throw Complaint("first copy \(into) from a node that is set up, with its owners and modes")
        }
        lines[index] = "hostname: \(try answers.nodeName(ask))"
        return lines.joined(separator: "\n")
    }

    private func check(_ folder: ImportFolder, createsKeys: Bool, on screen: Screen) throws {
        let report = ConfigurationCheck.report(on: folder.configurationPath)
        for finding in report.findings {
            // This warning is about a missing key, which `finish` creates.
            if createsKeys, finding.severity == .warning, finding.message.contains("`provider.domain`") {
                continue
            }
            // After an error the copies are removed, so a remedy must name the operator's own files.
            let message = folder.originals.reduce(finding.message) { $0.replacing($1.key, with: $1.value) }
            screen.warn(Table.harmless("\(finding.severity.rawValue): \(message)"))
        }
        if report.hasErrors {
            throw Complaint("these answers give no valid configuration; nothing was changed")
        }
    }

    private func keepOld() throws {
        guard link(path, ImportFolder.freePath(path + ".old")) == 0 else {
            throw Complaint("cannot keep \(path) (\(SmallFileError.system(errno: errno))); move it away")
        }
    }

    private func finish(createsKeys: Bool, on screen: Screen) throws {
        let configuration = try Configuration.load(path: path)
        let source = try DKIMKeys.Options.parse(["--config", path])
        for domain in configuration.checkedDomains where createsKeys {
            let keys = try DKIMKeys(
                source, domain: domain.name, mayBeEmpty: true, willChange: true, asksNode: false, on: screen)
            if !keys.entries.contains(where: { $0.use == .active }) {
                _ = try keys.create(.rsa, selector: nil, as: .active, now: screen.now)
            }
        }
        let keys = try DKIMKeys(source, domain: nil, mayBeEmpty: true, asksNode: false, on: screen).entries
            .filter {
                $0.use == .active
            }
        let records = configuration.publishedRecords(signer: DKIMSigner(keys.map(\.key))).lines
        screen.say(
            "Wrote \(path). Publish these records in DNS; change MX records last, when the node runs:\n")
        for line in records { screen.say(line) }
    }
}
