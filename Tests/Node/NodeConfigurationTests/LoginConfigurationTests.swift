import ConfigurationSupport
import OAuth
import Testing

@testable import NodeConfiguration

@Suite("Settings of logins")
struct LoginConfigurationTests {
    private static func oauth(_ text: String) -> String {
        "credentials: {p: {user: u, oauth: {client-id: c, \(text)}}}"
    }

    @Test(
        "a mistake is named",
        arguments: [
            (oauth("provider: microsoft, client-secret-file: s"), "tenant` is missing"),
            (oauth("provider: google, client-secret-file: s"), "refresh-token-file` is missing"),
            (oauth("token-url: 'http://a.example', client-secret-file: s"), "https://"),
            (oauth("token-url: 'https://a.example'"), "client-secret-file` is missing"),
            ("authentication: {ldap: {directory: d, filter: '(uid=anna)'}}", "with %s or %u"),
            ("authentication: {ldap: {directory: d, groups: [cn=a,dc=org]}}", "in quotes"),
            ("authentication: {dovecot: {socket: '192.0.2.1:12345'}}", "without encryption"),
            ("authentication: {dovecot: {socket: /a}, mechanisms: [SCRAM-SHA-256, PLAIN]}", "offers SCRAM"),
        ])
    func mistakes(text: String, words: String) {
        let problems = ConfigurationFixture.problems(ConfigurationFixture.text(text))
        #expect(problems.contains { $0.contains(words) }, "\(problems)")
    }

    @Test("Microsoft needs only its tenant, and Dovecot turns SCRAM off")
    func defaults() throws {
        let text = Self.oauth("provider: microsoft, tenant: t, client-secret-file: s")
        let read = try ConfigurationFixture.parse(
            ConfigurationFixture.text(text + "\nauthentication: {dovecot: {socket: /a}}"))
        #expect(
            read.credentials["p"]?.oauth?.grant.url == "https://login.microsoftonline.com/t/oauth2/v2.0/token"
        )
        #expect(read.authentication.offeredMechanisms == ["EXTERNAL", "PLAIN", "LOGIN"])
    }
}
