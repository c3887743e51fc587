import Cryptography
import MailAuthentication
import MailValues
import SMTPProtocol
import TestSupport
import Testing
import Timers

@testable import Intake

@Suite("Sender checks at intake")
struct MailAuthenticationJudgeTests {
    private static let key = Ed25519PrivateKey(seed: [UInt8](repeating: 7, count: 32))!
    private static let author = "From: sender@example.test\r\n"

    private static func base64(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(octets), as: UTF8.self)
    }
    private static func digest(_ text: String) -> [UInt8] { SHA256.digest(of: Array(text.utf8)) }

    private static func judge(_ settings: MailAuthenticationSettings) -> MailAuthenticationJudge? {
        MailAuthenticationJudge(settings, hostname: IntakeFixture.host) { await Timeout.run(within: $0, $1) }
    }

    /// With `hangs`, DNS answers only after the timeout, which passes at once. Otherwise it never passes.
    private func fixture(hangs: Bool = false) -> IntakeFixture {
        let untilCancelled: @Sendable () async -> Void = { while !Task.isCancelled { await Task.yield() } }
        var settings = MailAuthenticationSettings()
        settings.isEnabled = true
        settings.timeout = hangs ? .zero : .seconds(86_400)
        return IntakeFixture {
            $0.judge = Self.judge(settings)
            $0.chunkOctets = 1024
            $0.resolver = ZoneResolver(
                {
                    $0.txt["example.test"] = [Array("v=spf1 a -all".utf8)]
                    $0.txt["_dmarc.example.test"] = [Array("v=DMARC1; p=reject".utf8)]
                    $0.txt["s._domainkey.example.test"] = [
                        Array("k=ed25519; p=\(Self.base64(Self.key.publicKey))".utf8)
                    ]
                }, asked: { _ in if hangs { await untilCancelled() } })
        }
    }

    private func expect(_ result: String, for text: String, at intake: IntakeFixture) async throws {
        let guest = intake.guest(from: IntakeFixture.foreign)
        guest.hello()
        guest.send(Array(text.utf8).pieces(of: 500), to: ["anna@example.test"])
        await guest.workUntilAnswered()
        let stored = try #require(intake.onlyContent)
        #expect(stored.hasPrefix("Authentication-Results: relay.example.test;\r\n"))
        #expect(stored.contains(result) && !stored.contains("forged"))
        #expect(intake.events.lines.joined().contains("\"\(result)") && intake.isClean)
    }

    @Test("mail that fails p=reject is accepted, and a forged field is replaced")
    func forged() async throws {
        let text = "Authentication-Results: relay.example.test; dmarc=pass (forged)\r\n\(Self.author)\r\n"
        try await expect("dmarc=fail", for: text, at: fixture())
    }

    @Test(
        "a signature is verified over the original, also if the body is in the store", arguments: [1, 1000])
    func signed(lines: Int) async throws {
        let body = String(repeating: "text\r\n", count: lines)
        let signed =
            "\(Self.author)Bcc: removed@example.test\r\nDKIM-Signature: v=1; a=ed25519-sha256; d=example.test; "
            + "s=s; h=from:bcc; bh=\(Self.base64(Self.digest(body))); b="
        let text = "\(signed)\(Self.base64(Self.key.sign(Self.digest(signed))))\r\n\r\n\(body)"
        try await expect("dmarc=pass", for: text, at: fixture())
    }

    @Test("after the timeout, mail is accepted with temperror")
    func timeout() async throws {
        try await expect("spf=temperror", for: "\(Self.author)\r\n", at: fixture(hangs: true))
    }

    @Test("if the resolver stays overloaded, mail is deferred")
    func overload() async {
        var settings = MailAuthenticationSettings()
        settings.isEnabled = true
        let intake = IntakeFixture {
            $0.judge = MailAuthenticationJudge(settings, hostname: IntakeFixture.host) { _, _ in nil }
            $0.resolver = ZoneResolver({ _ in })
        }
        let guest = intake.guest(from: IntakeFixture.foreign)
        guest.hello()
        guest.send("\(Self.author)\r\n", to: ["anna@example.test"])
        await guest.workUntilAnswered()
        #expect(intake.onlyContent == nil)
        #expect(intake.events.lines.joined().contains("4.4.3 The DNS resolver is overloaded"))
    }

    static let relayClients: [(IPAddress, String?)] = [
        (IntakeFixture.inside, nil), (IntakeFixture.cloud, nil),
        (IntakeFixture.foreign, "sender@example.test"),
    ]

    @Test("mail from clients that may relay is stored without waiting for a task", arguments: relayClients)
    func unchecked(client: IPAddress, account: String?) {
        let intake = fixture()
        let guest = intake.guest(from: client, account: account)
        guest.hello()
        let answer = guest.send("\(Self.author)X-OriginatorOrg: example.test\r\n\r\n")
        #expect(intake.onlyContent?.hasPrefix("Received: ") == true, "\(String(describing: answer))")
    }

    @Test("there is no judge unless the checks are enabled")
    func off() {
        #expect(Self.judge(MailAuthenticationSettings()) == nil)
    }
}
