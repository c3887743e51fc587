import ConfigurationSupport
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import HostSystem

@Suite("Configurations as people type them")
struct ConfigurationFormTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let text: String
        /// A part of the first problem.
        let words: String
        var testDescription: String { text.debugDescription }

        init(_ text: String, _ words: String) {
            self.text = text
            self.words = words
        }
    }

    private static func recipients(_ value: String) -> String {
        ConfigurationFixture.text("relay: {domains: {a.example: {recipients: \(value)}}}\n")
    }

    @Test(
        "a word that stands for everybody, nobody or a file never becomes the only recipient",
        arguments: [
            Case("/etc/chappe/list", "write `recipients: {file: /etc/chappe/list}`"),
            Case("lists/a", "write `recipients: {file: lists/a}`"),
            Case("news.list", "and for a mailbox of that name `[news.list]`"),
            Case("recipients.txt", "write `recipients: {file: recipients.txt}`"),
            Case("\"file:/etc/chappe/list\"", "write `recipients: {file: /etc/chappe/list}`"),
            Case("\"hash:/etc/postfix/relay\"", "write `recipients: {file: /etc/postfix/relay}`"),
            Case("\"*\"", "for everybody write `any`"), Case("all", "for everybody write `any`"),
            Case("Any", "for everybody write `any`"),
            Case("none", "for nobody but postmaster and abuse write `[]`"),
        ])
    func refusesWords(_ sample: Case) {
        let problems = ConfigurationFixture.problems(Self.recipients(sample.text))
        #expect(problems.count == 1)
        #expect(
            problems.first?.contains("error: `relay.domains.a.example.recipients`") == true, "\(problems)")
        #expect(problems.first?.contains(sample.words) == true, "\(problems)")
    }

    @Test(
        "what was a list of recipients stays one",
        arguments: ["anna", "[all]", "[]", "[anna, bob@a.example]"])
    func keepsLists(_ value: String) {
        #expect(ConfigurationFixture.problems(Self.recipients(value)) == [])
    }

    @Test("lists that hold such a word are used, with a warning")
    func warnsInLists() {
        for value in ["[\"*\"]", "[any]", "[anna, /etc/chappe/list]"] {
            let problems = ConfigurationFixture.problems(Self.recipients(value))
            #expect(problems.count == 1 && problems[0].contains("warning: "), "\(problems)")
        }
    }

    @Test(
        "the message proposes the value that was meant",
        arguments: [
            Case("relay: {networks: [10.0.0.5/8]}", "did you mean `10.0.0.0/8`?"),
            Case("relay: {networks: [10.0.0.0/255.0.0.0]}", "did you mean `10.0.0.0/8`?"),
            Case("relay: {networks: [192.168.1.7/255.255.255.0]}", "did you mean `192.168.1.0/24`?"),
            Case("relay: {networks: 10.0.0.0/8, 192.168.0.0/16}", ""),
            Case("relay:\n  networks: 10.0.0.0/8, 192.168.0.0/16", "`[10.0.0.0/8, 192.168.0.0/16]`"),
            Case(
                "routes: {default: {smarthost: \"[mail.example.org]:587\"}}",
                "did you mean `mail.example.org:587`?"),
            Case("routes: {default: {smarthost: \"smtp://mail.example.org:587\"}}", "`mail.example.org:587`"),
            Case("admin: {metrics: \"localhost:9125\"}", "did you mean `127.0.0.1:9125`?"),
            Case(
                "routes:\n  default:\n    smarthost: [mail.example.org]:587", "mean `mail.example.org:587`?"),
            Case("relay:\n  networks: [127.0.0.0/8, [::1]/128]", "did you mean `\"::1/128\"`?"),
            Case(
                "relay:\n  domains:\n    a.org:\n      recipients: file: a.csv", "`recipients: {file: a.csv}`"
            ),
            Case("limits: {message-size: 50M}", "did you mean `50MiB`?"),
            Case("admin: {metrics: “127.0.0.1:9125”}", "did you mean `127.0.0.1:9125`?"),
            Case("admin: {metrics: “127.0.0.1:9125”}", "a typographic quotation mark (U+201C): type `\"`"),
            Case("delivery: {\u{A0}port: 25}", "a special space (U+00A0): type a plain space"),
            Case("delivery:\n  port:\u{A0}25", "one `name: value` per line; it contains a special space"),
            Case("admin: {group: chappe}\nuser:\u{A0}a: b", "it contains a special space (U+00A0)"),
            Case("delivery: {port: ２５}", "did you mean `25`?"),
            Case("delivery:\n\tport: 25", "9:1: error: not YAML: a tab in front of a setting"),
        ])
    func proposes(_ sample: Case) {
        let problems = ConfigurationFixture.problems(ConfigurationFixture.text(sample.text + "\n"))
        #expect(problems.first?.contains("error: ") == true)
        #expect(sample.words.isEmpty || problems.first?.contains(sample.words) == true, "\(problems)")
    }

    @Test("upper case does not matter in words that YAML and people write so")
    func ignoresCase() throws {
        let configuration = try ConfigurationFixture.parse(
            ConfigurationFixture.text(
                "gate: {follow: False}\nevents: {file: None}\ndelivery: {tls: {default: Require}}\n"
                    + "dns: {trust-anchor: None}\n"))
        #expect(!configuration.gate.follows)
        #expect(configuration.events.file == nil && configuration.dns.trustAnchorFile == nil)
        #expect(configuration.relay.routes.defaultTLS == .require)
        let listener = try ConfigurationFixture.parse(
            """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            listeners: [{kind: MX, address: "127.0.0.1:25", tls: None, hold: Yes}]
            """
        ).listeners[0]
        #expect(listener.kind == .mx && listener.tls == .none && listener.holdsMessages)
    }

    @Test("a word for nothing that would be a name is told")
    func warnsOfNames() {
        for (text, words) in [
            ("events: {file: off}", "for no file write `none`"),
            ("delivery: {own-names: none}", "for an empty list write `[]`"),
            ("routes: {default: {smarthost: none}}", "for an empty list write `[]`"),
        ] {
            let problems = ConfigurationFixture.problems(ConfigurationFixture.text(text + "\n"))
            #expect(problems.count == 1 && problems[0].contains("warning: "), "\(problems)")
            #expect(problems.first?.contains(words) == true, "\(problems)")
        }
        #expect(
            ConfigurationFixture.problems(ConfigurationFixture.text("routes: {default: {smarthost: []}}\n"))
                == [])
    }

    @Test("a key that was pasted in the place of its path is not repeated")
    func hidesKeys() {
        let text = """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            tls:
              certificates:
                - certificate: a.crt
                  key: |
                    -----BEGIN PRIVATE KEY-----
                    MC4CAQAwBQYDK2Vw
            listeners: [{kind: inside, address: "127.0.0.1:25"}]
            """
        let problems = ConfigurationFixture.problems(text)
        #expect(problems.contains { $0.contains("several lines of text") })
        #expect(!problems.contains { $0.contains("PRIVATE KEY") })
    }

    // MARK: Files

    private static func load(_ octets: [UInt8]) throws(ConfigurationError) -> Configuration {
        try Configuration.load(
            path: "/etc/chappe/chappe.yaml",
            files: ConfigurationFiles(
                inspect: { _ in .init(mode: 0o600) },
                read: { path, _ in path.hasSuffix("yaml") ? octets : Array("\u{FEFF}anna\r\n".utf8) }))
    }

    @Test("a configuration means the same however an editor has saved it")
    func loadsForms() throws {
        let text = recipientsText
        let wide: [UInt8] = [0xFF, 0xFE] + text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        let latin = Array("# f".utf8) + [0xFC] + Array("r uns\n".utf8) + Array(text.utf8)
        let old = Array(text.replacing("\n", with: "\r").utf8)
        for octets in [Array(text.utf8), [0xEF, 0xBB, 0xBF] + Array(text.utf8), wide, latin, old] {
            let configuration = try Self.load(octets)
            #expect(configuration.hostname == Domain("mx.example.org"))
            #expect(configuration.relay.relayDomains.first?.recipients == .listed(RecipientSet(["anna"])))
        }
    }

    private let recipientsText = ConfigurationFixture.text(
        "relay: {domains: {a.example: {recipients: {file: list}}}}\n")

    @Test("a value that is not in UTF-8 is told with its place")
    func refusesGuesses() {
        let octets = Array("hostname: m".utf8) + [0xFC] + Array(".example\n".utf8)
        let error = #expect(throws: ConfigurationError.self) { try Self.load(octets) }
        #expect(error?.problems.map(\.line) == [1] && error?.problems.map(\.column) == [12])
        #expect(error?.description.contains("iconv") == true)
    }

    @Test("doubts about a list of recipients are told with the file and the line")
    func tellsDoubts() {
        let files = ConfigurationFixture.files(contents: ["/etc/chappe/list": "anna\nroot:bob\n"])
        let problems = ConfigurationFixture.problems(recipientsText, files: files)
        #expect(problems.count == 1 && problems[0].contains("warning: /etc/chappe/list, line 2: `root:bob`"))
    }

    @Test("a folder that may not be entered is no missing file")
    func closedFolders() {
        let files = ConfigurationFiles(
            inspect: { $0.hasPrefix("/etc/letsencrypt") ? nil : .init(mode: 0o600) }, read: { _, _ in [] },
            closedFolder: { _ in "/etc/letsencrypt/live" })
        let text = """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            tls: {certificates: [{certificate: /etc/letsencrypt/live/mx/fullchain.pem, key: a.key}]}
            listeners: [{kind: mx, address: "127.0.0.1:25"}]
            """
        let problems = ConfigurationFixture.problems(text, files: files)
        #expect(problems.count == 1)
        #expect(problems.first?.contains("may not enter /etc/letsencrypt/live") == true)
        #expect(problems.first?.contains("deploy hook") == true)
    }

    @Test("a password is what was meant, without what an editor put around it")
    func readsSecrets() throws {
        for octets in [
            Array("se cret\n".utf8), Array("se cret\n\n  \n".utf8),
            [0xEF, 0xBB, 0xBF] + Array("se cret\r\n".utf8),
            [0xFF, 0xFE] + "se cret\r\n".utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] },
        ] as [[UInt8]] {
            #expect(try SecretText.read(octets) == "se cret")
        }
        #expect(throws: FileText.Problem.self) { try SecretText.read([0x70, 0xE4, 0x73, 0x73]) }
        #expect(SecretText.doubt(about: "se cret") == nil)
        #expect(SecretText.doubt(about: "user\nsecret") != nil && SecretText.doubt(about: "secret ") != nil)
    }
}
