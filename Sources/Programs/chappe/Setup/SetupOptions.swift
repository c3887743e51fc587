import ArgumentParser
import ConfigurationImport
import Cryptography
import Glibc
import NodeConfiguration

/// The answers that `chappe setup` needs. On a terminal, it asks for those that are missing.
struct SetupOptions: ParsableArguments {
    @Option(help: "This node's name in public DNS.") var hostname: String?
    @Option(help: "Your mail domains, separated by commas. Each gets a DKIM key.") var domain: [String] = []
    @Option(help: "An address that somebody reads. Default: postmaster at the first domain.") var postmaster:
        String?
    @Option(help: "For a gateway: the servers that have the mailboxes, as HOST or HOST:PORT.") var mailServer:
        [String] = []
    @Option(help: "Addresses or networks that may send mail without a login.") var network: [String] = []
    @Option(help: "PEM file with the TLS certificate and its intermediates. It is copied.") var certificate:
        String?
    @Option(help: "PEM file with the certificate's key. It is copied.") var key: String?
    @Option(help: "LDAP servers for recipients and logins, such as ldaps://dc1.example.org.") var directory:
        [String] = []
    @Option(help: "active-directory (the default) or openldap.") var directoryKind: String?
    @Option(help: "Where searches begin, such as dc=example,dc=org.") var directoryBase: String?
    @Option(help: "The login or DN with which the node searches.") var directoryUser: String?
    @Option(help: "PEM file with the CA of the LDAP servers. Default: the system's CAs.") var directoryCa:
        String?
    @Option(help: "Send outgoing mail through this HOST:PORT. Default: directly.") var smarthost: String?
    @Option(help: "The login at that host.") var smarthostUser: String?
    @Option(
        help:
            "clamd's socket or HOST:PORT, an ICAP URL, or `none`. Default: clamd, if it runs; on a gateway, if it is installed."
    )
    var scanner: String?

    /// The files that the configuration refers to go into `folder`.
    func configuration(
        for role: FirstConfiguration.Role, in folder: ImportFolder, on screen: Screen
    ) throws -> FirstConfiguration {
        var first = FirstConfiguration(role, mechanisms: AuthenticationConfiguration.mechanismsWithoutBinding)
        let ask = Questions(screen: screen)
        first.hostname = try nodeName(ask)
        first.domains = try ask.retrying(unless: !domain.isEmpty) {
            try ask.list(
                domain, "--domain",
                role == .bulk ? "Sending domains, such as news.example.org" : "Your own mail domains"
            )
            .map { try Self.name($0, "--domain") }
        }
        // The node of a bulk sender is the MX host of its domains, and has no mailbox for them.
        first.postmaster = try ask.retrying(unless: postmaster != nil) {
            try ask.required(
                postmaster, "--postmaster", "An address that somebody reads",
                default: role == .bulk ? nil : "postmaster@\(first.domains[0])")
        }
        if role == .gateway {
            first.mailServers = try ask.retrying(unless: !mailServer.isEmpty) {
                try ask.list(mailServer, "--mail-server", "Servers that have the mailboxes")
            }
        }
        first.networks = try ask.retrying(unless: !network.isEmpty) {
            let networks = try ask.list(network, nil, "Addresses or networks that may send without a login")
            guard !networks.contains(where: { $0.hasSuffix("/0") }) else {
                throw Complaint(
                    "--network: a /0 network makes this node an open relay; list only your own networks")
            }
            return networks
        }
        first.certificate = try certificate(ask, folder)
        guard role != .provider || first.certificate != nil else {
            throw Complaint(
                "--certificate is missing; the customers' logins and the web page need it", .usage)
        }
        first.directory = try directory(ask, folder)
        if role == .smarthost || smarthost != nil,
            let host = try ask.optional(smarthost, "Your provider's mail server, as HOST:PORT")
        {
            first.smarthost = (host, try login(smarthostUser, at: "smarthost", ask, folder))
        }
        let clamd = Self.usualScanner(for: role) { access($0, F_OK) == 0 }
        first.scanner = try ask.optional(scanner, "Virus scanner", default: clamd)
        if role == .bulk { first.bounceSecretFile = try Self.newSecret("bounces", in: folder) }
        if role == .provider { first.srsSecretFile = try Self.newSecret("srs", in: folder) }
        return first
    }

    private static func newSecret(_ name: String, in folder: ImportFolder) throws -> String {
        var random = SecureRandom()
        let secret = (0..<4).map { _ in String(random.next(), radix: 16) }.joined()
        return try folder.add("secrets", name, with: Array(secret.utf8))
    }

    func nodeName(_ ask: Questions) throws -> String {
        try ask.retrying(unless: hostname != nil) {
            try Self.name(
                ask.required(hostname, "--hostname", "This node's name in public DNS"), "--hostname")
        }
    }

    /// A scanner that does not run stops all mail. A gateway's clamd may still wait for its first database.
    static func usualScanner(for role: FirstConfiguration.Role, exists: (String) -> Bool) -> String? {
        let socket = "/run/clamav/clamd.ctl"
        return exists(role == .gateway ? "/etc/clamav/clamd.conf" : socket) ? socket : nil
    }

    private func certificate(_ ask: Questions, _ folder: ImportFolder) throws -> PostfixMachine.Certificate? {
        let chain = try ask.retrying(unless: certificate != nil) {
            try ask.optional(certificate, "TLS certificate file").map { try folder.copy($0, as: "node.crt") }
        }
        guard let chain else { return nil }
        return try ask.retrying(unless: key != nil) {
            (chain, try folder.copy(ask.required(key, "--key", "Its key file"), as: "node.key"))
        }
    }

    private func directory(_ ask: Questions, _ folder: ImportFolder) throws -> FirstConfiguration.Directory? {
        let servers = try ask.list(directory, nil, "LDAP servers, such as ldaps://dc1.example.org")
        guard !servers.isEmpty else { return nil }
        return (
            try ask.required(
                directoryKind, "--directory-kind", "active-directory or openldap", default: "active-directory"
            ),
            servers.map { $0.contains("://") ? $0 : "ldaps://" + $0 },
            try ask.retrying(unless: directoryBase != nil) {
                try ask.required(directoryBase, "--directory-base", "Search base, such as dc=example,dc=org")
            },
            try ask.retrying(unless: directoryCa != nil) {
                try ask.optional(directoryCa, "CA file of the LDAP servers").map {
                    try folder.copy($0, as: "directory-ca.pem")
                }
            },
            try login(directoryUser, at: "directory", ask, folder)
        )
    }

    private func login(
        _ given: String?, at name: String, _ ask: Questions, _ folder: ImportFolder
    ) throws -> FirstConfiguration.Login? {
        guard let user = try ask.optional(given, "Login at the \(name)") else { return nil }
        if ask.screen.isInteractive { ask.screen.warn(Table.harmless("Enter the password of \(user).")) }
        return (user, try folder.add("secrets", name, with: Array(PasswordEntry.read(on: ask.screen).utf8)))
    }

    private static func name(_ text: String, _ option: String) throws -> String {
        guard let name = DKIMKeyFolder.name(text), name.contains(".") else {
            throw Complaint(
                "\(option): expected a full name such as example.org, not \"\(Table.harmless(text))\"", .usage
            )
        }
        return name
    }
}
