import ConfigurationSupport
import Intake
import MailAuthentication
import MessageChanges
import Testing

@testable import NodeConfiguration

@Suite("The sections changes and arc")
struct ChangeConfigurationTests {
    @Test("rules keep their order, and a file may have a byte order mark and CRLF")
    func rules() throws {
        let text = """
            changes:
              z: {direction: [outgoing, internal], disclaimer: {file: d.txt}, add-headers: {X-A: b}}
              a: {direction: incoming, banner: "Don’t – ever", banner-html: <b>No</b>}
            """
        let files = ConfigurationFixture.files(contents: ["/etc/chappe/d.txt": "\u{FEFF}Müller\r\n# 1\r\n"])
        let configuration = try ConfigurationFixture.parse(ConfigurationFixture.text(text), files: files)
        let changes = configuration.changes.map(\.change)
        #expect(configuration.changes.map(\.directions) == [[.outgoing, .internal], [.incoming]])
        #expect(changes.map(\.disclaimer) == [Notice(.disclaimer, text: "Müller\n# 1"), nil])
        #expect(changes.map(\.banner) == [nil, Notice(.banner, text: "Don’t – ever", html: "<b>No</b>")])
        #expect(changes.first?.addedFields == [Change.Field(name: "X-A", value: "b")])
        #expect(!configuration.warnings.contains { $0.description.contains("changes") })
    }

    @Test(
        "a mistake is named with its remedy",
        arguments: [
            ("senders: a.test", "changes nothing"), ("subject-tag: [EXT]", "in quotes"),
            ("banner-html: x", "needs `banner` too"), ("banner: b.txt", "`{file: b.txt}`"),
            ("banner: {file: empty}", "plain text of 1B to 64KiB"),
            ("banner: {file: large}", "plain text of 1B to 64KiB"),
            ("remove-headers: Content-*", "would remove Content-Type"),
            ("remove-headers: received", "mail loop"),
            ("add-headers: {Reply-To: Büro <a@b.test>}", "must be ASCII"),
            ("add-headers: {from: x}", "cannot be replaced"), ("first-contact: true", "never applies"),
            ("except-senders: a.test", "only to authenticated"), ("recipients: a@", "expects an address"),
            ("subject-tag: " + String(repeating: "x", count: 65), "at most 64 bytes"),
            ("add-headers: {X: \(String(repeating: "x", count: 900))}", "longer than 900"),
        ] as [(String, String)])
    func mistakes(setting: String, problem: String) {
        let large = String(repeating: "x", count: ChangeConfiguration.noticeOctetsLongest + 1)
        let problems = ConfigurationFixture.problems(
            ConfigurationFixture.text("changes: {a: {direction: incoming, \(setting)}}"),
            files: ConfigurationFixture.files(contents: ["/etc/chappe/large": large]))
        #expect(problems.contains { $0.contains(problem) }, "\(problems)")
    }

    @Test("sealing needs the sender checks and an RSA key")
    func sealing() throws {
        let text = ConfigurationFixture.text("arc: {domain: example.org}\n")
        #expect(ConfigurationFixture.problems(text).contains { $0.contains("needs results to seal") })
        let reader = PlanReader(
            configuration: try ConfigurationFixture.parse(text + "filter: {authentication: {enabled: true}}"))
        #expect(reader.changePolicy(signer: DKIMSigner()) == nil)
        #expect(reader.problems.inOrder.contains { $0.description.contains("chappe dkim new example.org") })
    }
}
