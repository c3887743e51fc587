import AdminProtocol
import Cryptography
import MailValues
import Services
import Testing

@testable import OAuth

@Suite("OpenID Connect")
struct OpenIDLoginTests {
    private let server = FakeServer()
    private let now = Timestamp(seconds: 1000)
    private let login: OpenIDLogin

    init() {
        var settings = OpenIDSettings()
        (settings.issuer, settings.client.id, settings.client.secret) = ("https://id", "page", "s")
        settings.groups = ["staff": .view, "admins": .administrator]
        settings.users = ["Ben@example.org": .helpDesk, "u7": .view]
        login = OpenIDLogin(settings, send: server.send)
        publish()
    }

    private func publish(issuer: String = "https://id", token: String = "https://id/token") {
        let metadata = """
            {"issuer":"\(issuer)","authorization_endpoint":"https://id/ask?p=1","token_endpoint":"\(token)",
            "userinfo_endpoint":"https://id/user"}
            """
        server.answer("https://id/.well-known/openid-configuration", with: metadata)
    }

    private func base64URL(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(octets), as: UTF8.self).replacing("+", with: "-").replacing(
            "/", with: "_"
        )
        .replacing("=", with: "")
    }

    /// - Parameter changes: claims in JSON, with single quotes.
    private func role(_ changes: [String: String]) async throws -> PageRole? {
        let start = try await login.begin(now: now)
        let query = parameters(of: start.url)
        let usual = [
            "iss": "'https://id'", "aud": "'page'", "sub": "'u1'", "exp": "881",
            "nonce": "'\(query["nonce"] ?? "")'",
        ]
        let claims = usual.merging(changes) { $1 }.map { "'\($0)':\($1)" }.joined(separator: ",")
        let token = base64URL(Array("{\(claims)}".replacing("'", with: "\"").utf8))
        server.answer("https://id/token", with: #"{"access_token":"a","id_token":"e30.\#(token).x"}"#)
        let user = try await login.finish(
            code: "c0de", state: query["state"] ?? "", ticket: start.ticket, now: now)
        let request = try #require(server.requests.last { $0.form != nil })
        let verifier = try #require(request["code_verifier"])
        #expect(query["code_challenge"] == base64URL(SHA256.digest(of: Array(verifier.utf8))))
        #expect(request.authorization == "Basic cGFnZTpz" && request["client_secret"] == nil)
        return login.settings.role(of: try #require(user))
    }

    @Test("groups, the subject and a verified address give roles; names do not")
    func roles() async throws {
        #expect(try await role(["groups": "['staff','admins','???>>>']"]) == .administrator)
        #expect(try await role(["sub": "'u7'", "aud": "['api','page']", "azp": "'page'"]) == .view)
        #expect(try await role(["email": "'ben@Example.org'", "email_verified": "true"]) == .helpDesk)
        #expect(try await role(["email": "'ben@example.org'", "preferred_username": "'u7'"]) == nil)
    }

    @Test(
        "a user of Keycloak or Entra gets a role, or the cause why not",
        arguments: [
            ("realms/a", "'groups':['/admins']", nil),
            ("realms/a", "'groups':['/x/admins']", "role: /x/admins."),
            ("v2.0", "'groups':['/admins']", "role: /admins."),
            ("v2.0", "'email':'Ben@example.org','xms_edov':true", nil),
            ("v2.0", "'email':'ben@example.org','xms_edov':false", "as verified"),
            ("v2.0", "'email':'ben@example.org','xms_edov':true,'email_verified':false", "as verified"),
            ("v2.0", "'email':'ben@example.org'", "as verified"),
            ("v2.0", "'email':'eve@example.org','xms_edov':true", "eve@example.org has no role"),
            ("v2.0", "'preferred_username':'ben@example.org','xms_edov':true", "no address"),
            ("v2.0", "'_claim_names':{'groups':'src1'}", "too many"),
            ("v2.0", "'roles':['admins']", "no claim"),
        ] as [(String, String, String?)])
    func providers(path: String, claims: String, cause: String?) throws {
        var settings = login.settings
        settings.issuer = "https://id/" + path
        let text = "{'iss':'\(settings.issuer)','aud':'page','sub':'u1','exp':1000,'nonce':'n',\(claims)}"
        let token = base64URL(Array(text.replacing("'", with: "\"").utf8))
        let user = try OpenIDUser(idToken: "e30.\(token).x", settings, nonce: "n", now: now)
        #expect((settings.role(of: user) != nil) == (cause == nil))
        if let cause { #expect(settings.causeOfNoRole(for: user).contains(cause)) }
    }

    @Test("UserInfo adds groups only for the same subject", arguments: ["u1", "u2"])
    func userInfo(subject: String) async throws {
        server.answer("https://id/user", with: #"{"sub":"\#(subject)","groups":["staff"]}"#)
        #expect(try await role([:]) == (subject == "u1" ? .view : nil))
    }

    @Test(
        "an ID token for something else logs nobody in",
        arguments: [
            ["iss": "'https://other'"], ["aud": "'api'"], ["aud": "['api','page']"], ["azp": "'api'"],
            ["nonce": "null"], ["exp": "880"], ["exp": "null"], ["sub": "''"],
        ])
    func foreign(change: [String: String]) async {
        await #expect(throws: OAuthFailure.self) { try await role(change) }
    }

    @Test("another browser, an old ticket and a false code log nobody in, and are no outage")
    func tickets() async throws {
        let start = try await login.begin(now: now)
        let other = try await login.begin(now: now)
        let state = parameters(of: start.url)["state"] ?? ""
        server.answer("https://id/token", with: #"{"error":"invalid_grant"}"#)
        let late = now + OpenIDLogin.ticketLifetime
        for (ticket, time) in [(other.ticket, now), ("", now), (start.ticket, late), (start.ticket, now)] {
            #expect(server.requests.count == 1)
            #expect(try await login.finish(code: "c", state: state, ticket: ticket, now: time) == nil)
        }
        #expect(server.requests.count == 2 && login.health.failure == nil)
    }

    @Test(
        "metadata of another issuer or without HTTPS shows in the status",
        arguments: [("https://id/", "https://id/token"), ("https://id", "http://127.0.0.1/token")])
    func metadata(issuer: String, token: String) async {
        await login.probe(now: now)
        publish(issuer: issuer, token: token)
        await login.probe(now: now + OpenIDLogin.discoveryLifetime)
        #expect(login.health.failure != nil)
    }
}
