import Cryptography
import Intake
import LDAPClient
import MailValues
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import ExternalLogins

/// Finds the entries that have one of the filter's pairs of attribute and value.
private struct FakeDirectory: UserDirectory {
    var settings = LDAPSettings(name: "company")
    var entries: [[String: [String]]] = [
        ["uid": ["anna"], "mail": ["a@example.org"]], ["uid": ["info"], "mail": ["info@a.example"]],
        ["uid": ["info"], "mail": ["info@b.example"]],
        ["sAMAccountName": ["gone"], "userAccountControl": ["514"]],
        ["sAMAccountName": ["ben"], "proxyAddresses": ["SMTP:b@example.org", "sip:phone@example.org"]],
    ]

    func search(_ filter: LDAPFilter, attributes: [String], limit: Int) -> [LDAPEntry] {
        entries.filter { $0.contains { filter.text.contains("(\($0)=\($1[0]))") } }
            .map { LDAPEntry(name: "cn=x", attributes: $0) }
    }

    func accepts(password: String, of name: String) throws(LDAPFailure) -> Bool {
        if password == "down" { throw LDAPFailure("timed out") }
        return password == "right"
    }

    func groups(of entry: LDAPEntry) -> [String] { entry["uid"] == ["anna"] ? ["CN=Staff, DC=org"] : [] }
}

@Suite("Users of a directory")
struct LoginChainTests {
    private var directory = FakeDirectory()
    private var settings = ExternalLoginSettings()
    private var chain: LoginChain { LoginChain(settings, directory: directory, needsGroups: true) }

    private func check(_ name: String, _ password: String = "right") async -> LoginResult {
        let facts = ConnectionFacts(session: 1, client: .v4(1), clientPort: 1, local: .v4(2), localPort: 587)
        return await chain.check(PreparedName(name)!, password: password, from: facts)
    }

    private func user(_ name: String) async -> ExternalUser? {
        if case .user(let user) = await check(name) { user } else { nil }
    }

    @Test("each entry has one account name, which no other entry has")
    func names() async {
        #expect(await user("a@example.org")?.name.text == "anna")
        #expect(await user("info@b.example")?.name.text == "info@b.example")
        for name in ["info", "nobody", "x)(uid=anna"] { #expect(await check(name) == .wrong) }
    }

    @Test("Active Directory gives SMTP addresses as senders, and no login to a disabled account")
    mutating func activeDirectory() async {
        directory.settings.kind = .activeDirectory
        #expect(await user(#"EXAMPLE\Ben"#)?.senders == SenderScope(["b@example.org"]))
        #expect(await check("gone") == .wrong)
    }

    @Test("only members of the groups may submit, and a removed user is noticed")
    mutating func groups() async throws {
        settings.ldap = .init()
        settings.ldap?.groups = [GroupName("cn=staff,dc=org")]
        let anna = try #require(await user("anna"))
        #expect(anna.maySubmit)
        #expect(await user("info@a.example")?.maySubmit == false)
        #expect(await chain.refresh(anna) == .user(anna))
        directory.entries = []
        #expect(await chain.refresh(anna) == .wrong)
    }

    @Test("a failed source is no wrong password, and Dovecot gets only unknown names")
    mutating func failures() async {
        #expect(await check("anna", "down") == .unavailable)
        settings.dovecot = .init()
        settings.dovecot?.socket = .unix(path: "/nonexistent/auth")
        #expect(await check("anna", "wrong") == .wrong)
        #expect(await check("nobody") == .unavailable)
    }
}
