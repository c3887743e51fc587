import ConfigurationSupport
import LocalSubmission
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import RelayNode

@Suite("Aliases in the configuration")
struct AliasConfigurationTests {
    private static func files(_ text: String) -> ConfigurationFiles {
        ConfigurationFixture.files(contents: ["/etc/aliases": text, "/etc/chappe/more": text])
    }

    @Test("count before those of the system's file, which counts for the rest")
    func merge() throws {
        let configuration = try ConfigurationFixture.parse(
            ConfigurationFixture.text(
                "aliases: {Root: a@x.org, backup: [root, \"b@x.org, c@x.org\"], \"*\": o@x.org}\n"),
            files: Self.files("# all\r\nroot: nobody\r\nnews: root\r\npostmaster: root\r\nabuse: root\r\n"))
        let table = AliasTable(configuration.relay)
        func readers(_ name: String) -> [String] {
            table.readers(of: name, orOthers: true).map(\.description)
        }
        #expect(configuration.warnings == [])
        #expect(readers("root") == ["a@x.org"])
        #expect(readers("backup") == ["a@x.org", "b@x.org", "c@x.org"])
        #expect(readers("news") == ["a@x.org"])
        #expect(readers("anybody") == ["o@x.org"])
        #expect(readers("postmaster") == ["postmaster@example.org"])
    }

    @Test("are named with line and file where they cannot be used, and the rest counts")
    func warn() throws {
        let text = ConfigurationFixture.text("aliases: {root: a@x.org, www: \"|run\", postmaster: b@x.org}\n")
        let problems = ConfigurationFixture.problems(
            text, files: Self.files("list: /var/list\nnews: carl, root\n"))
        #expect(problems.count == 4, "\(problems)")
        #expect(problems.contains { $0.contains("/etc/aliases, line 1: `/var/list` is a file") })
        #expect(problems.contains { $0.contains("/etc/aliases, line 2: `news` leads to `carl`") })
        #expect(
            problems.contains { $0.hasPrefix("8:") && $0.contains("`aliases.www`: `|run` runs a command") })
        #expect(problems.contains { $0.hasPrefix("8:") && $0.contains("the setting `postmaster`") })
        #expect(problems.allSatisfy { $0.contains("warning") })
    }

    @Test("are missed where the postmaster is a name at the node itself")
    func postmaster() {
        let text = ConfigurationFixture.text().replacing("postmaster@example.org", with: "ops@mx.example.org")
        let problems = ConfigurationFixture.problems(text)
        #expect(problems.count == 1 && problems[0].contains("nobody has a mailbox"), "\(problems)")
        #expect(ConfigurationFixture.problems(text + "aliases: {ops: a@x.org}\n") == [])
    }

    @Test("may come from another file, which must be there, or from none")
    func otherFile() throws {
        let more = try ConfigurationFixture.parse(
            ConfigurationFixture.text("aliases-file: more\n"), files: Self.files("news: a@x.org\n"))
        #expect(more.relay.aliases.map(\.name) == ["news"])
        let none = try ConfigurationFixture.parse(
            ConfigurationFixture.text("aliases-file: none\n"), files: Self.files("news: a@x.org\n"))
        #expect(none.relay.aliases == [])
        let missing = ConfigurationFixture.files(missing: ["/etc/aliases", "/etc/chappe/more"])
        #expect(ConfigurationFixture.problems(ConfigurationFixture.text(), files: missing) == [])
        let problems = ConfigurationFixture.problems(
            ConfigurationFixture.text("aliases-file: more\n"), files: missing)
        #expect(problems.contains { $0.contains("there is no file /etc/chappe/more") })
    }

    @Test("local programs are sent to the listener that they reach best")
    func inside() throws {
        func address(_ listeners: String) throws -> String? {
            let text = """
                hostname: mx.example.org
                postmaster: postmaster@example.org
                tls: {certificates: [{certificate: a.crt, key: a.key}]}
                listeners:
                  - {kind: mx, address: "127.0.0.1:25"}
                \(listeners)
                """
            let configuration = try ConfigurationFixture.parse(text)
            return InsideAddress.best(of: configuration.listeners.map { ($0, $0.endpoints[0].port) })?
                .description
        }
        #expect(try address("") == nil)
        #expect(try address("  - {kind: inside, address: \"0.0.0.0:26\"}") == "127.0.0.1:26")
        #expect(
            try address(
                "  - {kind: inside, address: \"192.0.2.1:26\"}\n  - {name: b, kind: inside, address: \"[::1]:27\"}"
            )
                == "[::1]:27")
        #expect(try address("  - {kind: inside, address: \"127.0.0.1:26\", tls: implicit}") == nil)
        #expect(try address("  - {kind: inside, address: \"127.0.0.1:26\", require-tls: true}") == nil)
    }
}
