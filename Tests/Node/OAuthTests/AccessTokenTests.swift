import Foundation
import MailValues
import SMTPProtocol
import Services
import TestSupport
import Testing
import TransportSecurity

@testable import OAuth

@Suite("Access tokens for a smarthost")
struct AccessTokenTests {
    private static let url = "https://login.example/token"
    private let server = FakeServer()
    private let clock = ManualClock()
    private var grant = TokenGrant()

    init() {
        (grant.url, grant.scope, grant.client.id, grant.client.secret) = (Self.url, "a b", "id", "s&cret=+")
        server.answer(
            Self.url, with: #"{"access_token":"token$n","expires_in":"1000","refresh_token":"r$n"}"#)
    }

    private func start(folder: String = "/nonexistent") -> AccessTokens {
        let tokens = AccessTokens(folder: folder, send: server.send) { [clock] in clock.now }
        tokens.adopt(["hub": grant])
        return tokens
    }

    /// The token of the connection, or the error.
    private func dial(_ tokens: AccessTokens, refusing prefix: String = "none") async -> String {
        let host = ScriptedDialer(greeting: { (target) throws(DialError) in
            guard let token = target.credentials?.password, token.hasPrefix(prefix) else {
                return .everything
            }
            throw .refused(Reply(535, EnhancedStatus(5, 7, 8), "bad: <\(token)>"), during: "AUTH")
        })
        let target = DialTarget(
            address: .v4(1), port: 587, hostName: "hub",
            credentials: .init(user: "u", password: "", tokenGrant: grant.key), helloName: "us")
        do {
            let connection = try await TokenDialer(host, tokens: tokens).dial(target)
            return connection.target.credentials?.password ?? ""
        } catch { return error.description }
    }

    @Test("parallel connections and a reload share one request")
    func shared() async {
        let tokens = start()
        await withDiscardingTaskGroup { group in
            for _ in 0..<20 { group.addTask { #expect(await dial(tokens) == "token1") } }
        }
        tokens.adopt(["hub": grant])
        #expect(await dial(tokens) == "token1")
        let form = "client_id=id&client_secret=s%26cret%3D%2B&grant_type=client_credentials&scope=a%20b"
        #expect(server.requests.map(\.form) == [form])
    }

    @Test(
        "a token is renewed after half its life, which has bounds",
        arguments: [("1000", 500), ("null", 300), ("-5", 1), ("1e300", 43_200), (#""nan""#, 300)])
    func renewal(life: String, seconds: Int) async {
        server.answer(Self.url, with: #"{"access_token":"token$n","expires_in":\#(life)}"#)
        let tokens = start()
        for (wait, count) in [(0, 1), (seconds - 1, 1), (1, 2)] {
            clock.advance(by: .seconds(wait))
            await tokens.renewDueTokens()
            #expect(server.requests.count == count)
        }
    }

    @Test("in an outage the token is used until it expires, and requests become rare")
    func outage() async {
        let tokens = start()
        await tokens.renewDueTokens()
        server.answer(Self.url, with: nil)
        clock.advance(by: .seconds(500))
        for _ in 0..<300 {
            await tokens.renewDueTokens()
            clock.advance(by: .seconds(1))
        }
        #expect(server.requests.count == 11 && tokens.sources[0].failure == "no connection")
        #expect(await dial(tokens) == "token1")
        clock.advance(by: .seconds(100))
        #expect(await dial(tokens).contains("no access token for `credentials.hub`"))
        server.answer(Self.url, with: #"{"access_token":"back"}"#)
        clock.advance(by: TokenSource.retryDelayLongest)
        #expect(await dial(tokens) == "back")
        #expect(tokens.sources[0].failure == nil)
    }

    @Test("a refused token is replaced once, and no error shows it")
    func revoked() async {
        let tokens = start()
        #expect(await dial(tokens, refusing: "token1") == "token2")
        #expect(await dial(tokens, refusing: "token") == "refused at AUTH: 535 5.7.8 bad: [hidden]")
        #expect(server.requests.count == 2)
        clock.advance(by: TokenSource.replacementPause)
        #expect(await dial(tokens, refusing: "token2") == "token3")
    }

    @Test(
        "an unusable answer is named without the secret",
        arguments: [
            ("<html>", "not a JSON object"), (#"{"access_token":"a\u0001b"}"#, "no usable access token"),
            (#"{"access_token":"\#(String(repeating: "a", count: 16_385))"}"#, "no usable access token"),
            (
                #"{"error":"invalid_client","error_description":"not\r\n's&cret=+'"}"#,
                "invalid_client: not [hidden]"
            ),
        ])
    func unusable(body: String, ending: String) async {
        server.answer(Self.url, with: body)
        #expect(await dial(start()).hasSuffix(ending))
        #expect((server.requests.last?.authorization != nil) == body.contains("invalid_client"))
    }

    @Test("a new refresh token outlasts a failed write and a restart, but not a newly configured one")
    mutating func rotation() async throws {
        let folder = "/tmp/chappe-test-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        grant.refreshToken = "first"
        let tokens = start(folder: folder)
        #expect(await dial(tokens) == "token1")
        #expect(tokens.sources[0].failure?.contains("cannot store") == true)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        clock.advance(by: TokenSource.retryDelayFirst)
        await tokens.renewDueTokens()
        grant.client.secret = "other"
        await start(folder: folder).renewDueTokens()
        grant.refreshToken = "second"
        await start(folder: folder).renewDueTokens()
        #expect(server.requests.map { $0["refresh_token"] } == ["first", "r1", "r2", "second"])
    }

    @Test("the used refresh token is not sent while the stored one cannot be read")
    mutating func unreadableToken() async throws {
        let (folder, files) = ("/tmp/chappe-test-\(UUID())", FileManager.default)
        try files.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? files.removeItem(atPath: folder) }
        grant.refreshToken = "first"
        await start(folder: folder).renewDueTokens()
        let path = folder + "/" + (try #require(files.contentsOfDirectory(atPath: folder).first))
        try files.removeItem(atPath: path)
        try files.createDirectory(atPath: path, withIntermediateDirectories: false)
        #expect(await dial(start(folder: folder)).contains("cannot read the refresh token"))
        #expect(server.requests.count == 1)
    }

    @Test("at a server that takes only Basic, an outage is no refusal, and Basic is remembered")
    func onlyBasic() async {
        await confirmation(expectedCount: 2) { refused in
            let send: OAuthRequest.Sender = { [server] request in
                guard request.authorization == nil else { return try server.send(request) }
                refused()
                return WebAnswer(status: 401, mediaType: "", body: [])
            }
            let tokens = AccessTokens(folder: "/nonexistent", send: send) { [clock] in clock.now }
            tokens.adopt(["hub": grant])
            server.answer(Self.url, with: nil)
            await tokens.renewDueTokens()
            server.answer(Self.url, with: #"{"access_token":"token$n","expires_in":2}"#)
            for token in ["token2", "token3"] {
                clock.advance(by: .seconds(2))
                #expect(await dial(tokens) == token)
            }
        }
    }

    @Test("secrets go only over HTTPS or loopback")
    func protectedURLs() {
        let good = ["https://a.example/t?x=1", "http://127.0.0.1:8/t", "http://[::1]/"]
        let bad = [
            "http://a.example", "http://127.0.0.1@a.example", "http://127.0.0.1.example", "javascript:a",
            "https://",
        ]
        #expect((good + bad).filter(OAuthClient.isProtected) == good)
    }

    @Test(
        "a refused secret is not sent again, and a corrected one is sent at once",
        arguments: ["invalid_client", "invalid_grant"])
    mutating func refusedSecret(code: String) async {
        server.answer(Self.url, with: #"{"error":"\#(code)"}"#)
        let tokens = start()
        for _ in 0..<4 {
            #expect(await dial(tokens).contains(code))
            clock.advance(by: TokenSource.retryDelayLongest)
        }
        #expect(server.requests.count { $0.authorization == nil } == 1)
        server.answer(Self.url, with: #"{"access_token":"good"}"#)
        grant.client.secret = "right"
        tokens.adopt(["hub": grant])
        #expect(await dial(tokens) == "good")
    }
}
