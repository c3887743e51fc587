import ConfigurationSupport
import LDAPClient
import RoutingPolicy
import Synchronization
import Testing

@testable import NodeConfiguration

@Suite("Settings of directories, sources of recipients and policy services")
struct DirectoryConfigurationTests {
    private static func domain(_ recipients: String) -> String {
        "relay: {domains: {a.test: {recipients: \(recipients)}}}\n"
    }
    private static func directory(_ more: String = "") -> String {
        "directories: {company: {servers: 'ldap://dc.test', base: o=a\(more)}}\n"
    }

    private static let mistakes: [(String, String)] = [
        (domain("verify"), "add a `route`"), (domain("ldap"), "write `{ldap: NAME}`"),
        (directory() + domain("{ldap: compagny}"), "did you mean `company`?"),
        (directory() + domain("{ldap: company, filter: '(mail=*)'}"), "with %s or %u"),
        (domain("{http: 'https://%u.test/'}"), "after the host"),
        (domain("{http: 'http://a.test/%s'}"), "use https"),
        (directory(", tls: none"), "unencrypted"), (directory(", user: me"), "password-file` is missing"),
        (directory(", user: me, password-file: empty"), "is empty"),
        (directory(", kind: active-directory"), "user` is missing"),
        (directory(", authorities: ca.cer"), "-inform der"),
        ("directories: {a: {servers: 'ldap://dc.test', base: a.test}}", "dc=example"),
        ("policy-services: {a: {address: /run/a, listeners: [in]}}", "not the name of a listener"),
    ]

    @Test("a mistake gets one message with its remedy", arguments: mistakes)
    func mistake(text: String, remedy: String) {
        let problems = ConfigurationFixture.problems(ConfigurationFixture.text(text))
        #expect(problems.count == 1 && problems[0].contains(remedy), "\(problems)")
    }

    @Test(
        "`verify` takes the hosts of the route, unless it names others",
        arguments: ["verify", "{verify: route}", "{verify: b.test}"])
    func verify(text: String) throws {
        let configuration = try ConfigurationFixture.parse(
            ConfigurationFixture.text(Self.domain(text) + "routes: {a.test: {smarthost: hop.test}}"))
        let isOther = text.contains("b.test")
        #expect(configuration.relay.relayDomains.map(\.recipients) == [.external("a.test")])
        #expect(
            configuration.recipientSources["a.test"]?.kind
                == .verify(
                    hosts: [HostPort(host: isOther ? "b.test" : "hop.test", port: 25)], replacesRoute: isOther
                ))
    }

    @Test("after a recipients file is read again, the digest equals that of a member that has restarted")
    func digest() throws {
        let list = Mutex("anna")
        let files = ConfigurationFiles(inspect: ConfigurationFixture.files().inspect) { path, _ in
            path.hasSuffix("/list") ? list.withLock { Array($0.utf8) } : []
        }
        let text = ConfigurationFixture.text(Self.domain("{file: list}"))
        let running = try ConfigurationFixture.parse(text, files: files)
        list.withLock { $0 = "bob" }
        let restarted = try ConfigurationFixture.parse(text, files: files).sharedSections
        #expect(
            running.sharedSections != restarted
                && running.withCurrentRelayDigest().sharedSections == restarted)
    }
}
