import ConfigurationSupport
import HostSystem
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import NodeConfiguration

@Suite("Example configuration")
struct ConfigurationExampleTests {
    /// `ops/config/chappe.yaml`, found from here.
    private static let path: String = {
        let parts = #filePath.split(separator: "/", omittingEmptySubsequences: false)
        return (parts.dropLast(4) + ["ops", "config", "chappe.yaml"]).joined(separator: "/")
    }()

    private static let files: ConfigurationFiles = {
        let texts = ConfigurationFixture.files(
            contents: [
                "/etc/chappe/recipients/lists.example.org": "news\nstaff@lists.example.org\n",
                "/etc/aliases": (1...10).map { "user\($0): anna@example.org\n" }.joined(),
                "/etc/chappe/company-ca.pem": "-----BEGIN CERTIFICATE-----\n",
                "/etc/chappe/secrets/ldap": "sesame\n",
                "/etc/chappe/logo.svg": "<svg/>",
                "/etc/chappe/secrets/learn": "sesame\n",
                "/etc/chappe/secrets/dqs": "k3yk3yk3yk3yk3yk3yk3yk3yk3\n",
            ])
        return ConfigurationFiles(inspect: texts.inspect) { path, limit in
            let path = path == "/etc/chappe/model.bin" ? ShippedFiles.folder + "/model.bin" : path
            let source = path.hasPrefix(ShippedFiles.folder) ? ConfigurationFiles.system : texts
            return source.read(path, limit)
        }
    }()

    private static func text() throws -> String {
        let octets = try #require(ConfigurationFiles.system.read(path, 1 << 20))
        return String(decoding: octets, as: UTF8.self)
    }

    private static func example() throws -> Configuration {
        try ConfigurationFixture.parse(text(), files: files)
    }

    @Test("the committed file is the generated one")
    func isCurrent() throws {
        let isSame = try Self.text() == ExampleFile.text
        #expect(isSame, "run: chappe config example > ops/config/chappe.yaml")
    }

    @Test("every setting has help text, and no line is too long")
    func isDocumented() {
        // These are keys of tables, which the help of the table explains.
        let keys = ["default", "partner", "partner.example", "clamav", "Sanesecurity.Foxhole", "opendkim"]
        #expect(ExampleFile.entries.names { $0.help.isEmpty && !keys.contains($0.name) } == [])
        #expect(ExampleFile.text.split(separator: "\n").filter { $0.count > ExampleFile.lineWidth } == [])
    }

    @Test("every value that is not marked as an example or as required is the default")
    func marksExamples() throws {
        let marked = ExampleFile.entries.names { entry in
            if case .preset = entry.status { true } else { entry.isRequired }
        }
        let page = try SettingsInForce.parse(
            Self.text(), path: "", directory: "/etc/chappe", files: Self.files, changedOnly: true)
        let changed = page.settings.map { $0.name.replacing("[0]", with: "").replacing("[1]", with: "") }
        #expect(changed.contains("authentication.accounts") && changed.contains("relay.networks"))
        #expect(changed.filter { name in !marked.contains { "\(name).".hasPrefix("\($0).") } } == [])
    }

    @Test("if the account file is missing, the error names the command that creates it")
    func missingAccounts() throws {
        let files = ConfigurationFixture.files(missing: ["/etc/chappe/accounts"])
        let errors = try ConfigurationFixture.problems(Self.text(), files: files).filter {
            $0.contains("error: ")
        }
        #expect(errors.count == 1)
        #expect(errors.first?.contains("`chappe account add NAME --file /etc/chappe/accounts`") == true)
    }

    @Test("it can be used as it is; the only warning is that there is no certificate yet")
    func loads() throws {
        let example = try Self.example()
        #expect(
            example.warnings.map(\.message) == [
                "the listener `mx` offers no TLS, so it receives mail unencrypted; add a certificate to `tls.certificates`"
            ])
        #expect(example.listeners.map(\.name) == ["mx", "inside"])
        #expect(example.relay.relayDomains.map(\.pattern) == ["example.org"])
    }

    @Test("as it is installed it names no file that somebody has to make first")
    func needsNoFiles() throws {
        let files = ConfigurationFixture.files(missing: ["/etc/chappe/recipients/lists.example.org"])
        let example = try ConfigurationFixture.parse(Self.text(), files: files)
        #expect(example.tls.certificates.isEmpty && example.credentials.isEmpty)
        // ops/packaging/debian/chappe.postinst makes this one.
        #expect(example.authentication.accountsFile == "/etc/chappe/accounts")
    }

    @Test("who changes the postmaster has changed who reads root's mail")
    func rootFollowsPostmaster() throws {
        let text = try Self.text().replacing(
            "\npostmaster: postmaster@example.org", with: "\npostmaster: ops@operator.example")
        let example = try ConfigurationFixture.parse(text, files: Self.files)
        let readers = AliasTable(example.relay).readers(of: "root", orOthers: true)
        #expect(readers.map(\.description) == ["ops@operator.example"])
    }

    @Test("what it calls defaults are the defaults")
    func showsDefaults() throws {
        let example = try Self.example()
        #expect(example.intake.limits == IntakeConfiguration().limits)
        #expect(example.intake.octetsInFlight == IntakeConfiguration().octetsInFlight(within: .none))
        #expect(example.intake.hopLimit == IntakeConfiguration().hopLimit)
        #expect(example.gate == GateConfiguration())
        #expect(example.delivery.retry == RetrySchedule())
        #expect(example.delivery.concurrency == ConcurrencyLimits())
        var delivery = example.delivery
        delivery.providers = [:]
        #expect(delivery == DeliveryConfiguration())
        #expect(example.dns == DNSConfiguration())
        #expect(example.admin == AdminConfiguration())
        #expect(example.authentication.mechanisms == AuthenticationConfiguration().mechanisms)
        #expect(example.events.file == EventConfiguration().file)
        #expect(example.relay.routes.defaultRoute == .mx)
        #expect(example.relay.routes.defaultTLS == .may)
        let minimal = try ConfigurationFixture.parse(ConfigurationFixture.text())
        #expect(example.dataDirectory == minimal.dataDirectory)
        #expect(example.user == minimal.user && example.group == minimal.group)
        #expect(example.shutdownGrace == minimal.shutdownGrace)
        let whole = try ConfigurationFixture.parse(Self.textWithAll(), files: Self.files)
        let (shown, bare) = (whole.listeners[0], minimal.listeners[0])
        #expect(
            shown.tls == bare.tls && shown.requiresTLS == bare.requiresTLS
                && shown.oldestTLS == bare.oldestTLS)
        #expect(shown.offersAuthentication == bare.offersAuthentication && shown.offersDSN == bare.offersDSN)
        #expect(
            shown.asksClientCertificate == bare.asksClientCertificate
                && shown.looksUpNames == bare.looksUpNames)
        #expect(
            shown.lineEnds == bare.lineEnds && shown.earlyTalkers == bare.earlyTalkers
                && shown.greeting == bare.greeting)
    }

    /// The example with the settings switched on that it shows as off: `#name: value` is one, `# text` is
    /// prose.
    private static func textWithAll() throws -> String {
        try text().split(separator: "\n", omittingEmptySubsequences: false).map { line -> String in
            let indent = line.prefix { $0 == " " }
            let rest = line.dropFirst(indent.count)
            let isProse = rest == "#" || rest.hasPrefix("# ") && !rest.hasPrefix("#  ")
            return rest.hasPrefix("#") && !isProse ? String(indent) + String(rest.dropFirst()) : String(line)
        }.joined(separator: "\n")
    }

    @Test("the settings that it shows as off can be switched on")
    func switchesOn() throws {
        let whole = try ConfigurationFixture.parse(Self.textWithAll(), files: Self.files)
        #expect(whole.warnings == [])
        #expect(whole.eventLoopCount == 4)
        #expect(whole.listeners.map(\.name) == ["mx", "inside", "submission", "submissions"])
        #expect(whole.tls.certificates.count == 1)
        #expect(whole.relay.relayDomains.map(\.pattern) == ["example.org", "lists.example.org"])
        #expect(whole.relay.relayDomains[1].recipients == .listed(RecipientSet(["news", "staff"])))
        #expect(
            whole.relay.routes.route(for: Domain("lists.example.org"))
                == .lmtp(SmarthostRoute(hosts: [HostPort(host: "127.0.0.1", port: 24)])))
        #expect(whole.relay.sharedNetworks.map { $0.name } == ["office-cloud"])
        #expect(whole.credentials.keys.sorted() == ["cloud", "partner"])
        #expect(whole.dns.hosts == [Domain("relay.corp.example"): [IPAddress("10.0.0.25")!]])
        let refusal = Reply(550, EnhancedStatus(5, 7, 1), "This domain has moved to new.example")
        #expect(whole.relay.routes.route(for: Domain("old.example")) == .refuse(refusal))
    }

    @Test("every setting stands in it")
    func showsAll() throws {
        let text = try Self.textWithAll()
        let problems = ProblemList()
        _ = try Configuration.parse(
            text, path: "", directory: "/etc/chappe", files: Self.files, problems: problems)
        #expect(problems.settings.count > 100)
        let shown = Set(
            text.filter { $0 != "\"" }.split { "\n{,".contains($0) }.map {
                $0.drop { " -".contains($0) }.prefix { $0 != ":" }
            })
        let missing = problems.settings.filter { !shown.contains($0.split(separator: ".").last ?? "") }
        #expect(missing == [])
    }
}
