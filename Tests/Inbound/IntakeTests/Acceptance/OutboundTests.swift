import Cryptography
import MailAuthentication
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("The pool and the signature of a new message")
struct OutboundTests {
    private static let key = DKIMSigningKey(domain: "example.test", selector: "s", key: .generate(.ed25519))

    private func pooled() -> IntakeFixture {
        var choice = PoolChoice()
        choice.names = ["default", "asked", "account", "domain", "listener"]
        (choice.accounts, choice.listeners) = (["news@example.test": "account"], ["door": "listener"])
        choice.senderDomains.insert("domain", for: "example.test")
        (choice.header, choice.headerNetworks) = (
            "X-Pool", NetworkSet([Network(IntakeFixture.inside, prefixLength: 32)])
        )
        return IntakeFixture { $0.pools = choice }
    }

    @Test(
        "the first rule that matches chooses the pool, and the header never leaves",
        arguments: [
            ("192.0.2.7", "x-pool: Asked", "a@example.test", "asked"),
            ("192.0.2.7", "X-Pool: default", "a@example.test", nil),
            ("192.0.2.8", "X-Pool: asked", "a@example.test", "domain"),
            ("192.0.2.8", "Note: x", "news@example.test", "account"),
            ("192.0.2.8", "Note: x", "a@example.net", "listener"),
            ("198.51.100.9", "X-Pool: asked", "a@example.test", "listener"),
        ] as [(String, String, String, String?)])
    func pool(client: String, field: String, sender: String, pool: String?) throws {
        let fixture = pooled()
        let guest = fixture.guest(
            from: try #require(IPAddress(client)), account: sender.hasPrefix("news") ? sender : nil)
        guest.hello()
        guest.send("From: \(sender)\r\n\(field)\r\n\r\nHi\r\n", from: sender, to: ["b@example.test"])
        #expect(fixture.feed.arrived.map(\.pool) == [pool])
        #expect(fixture.onlyContent?.lowercased().contains("x-pool") == false)
    }

    @Test("a trusted client that names an unknown pool is told so")
    func unknownPool() {
        let guest = pooled().guest()
        guest.hello()
        let answer = guest.send("X-Pool: blk\r\n\r\nHi\r\n")
        #expect(
            answer?.refusalCode == 550 && "\(answer as Any)".contains("X-Pool names the unknown pool blk"))
    }

    @Test(
        "the signature covers the stored message, with the added and without the removed fields",
        arguments: [1, 2_000])
    func signature(lines: Int) async throws {
        let fixture = IntakeFixture {
            ($0.kind, $0.chunkOctets, $0.signer) = (.inside, 4_096, DKIMSigner([Self.key]))
        }
        let guest = fixture.guest()
        guest.runsTasks = true
        guest.hello()
        let text =
            "From: a@news.example.test\r\nTo: root\r\nBcc: c@example.net\r\n\r\n"
            + String(repeating: "a  line \r\n", count: lines)
        guest.send(Array(text.utf8).pieces(of: 700))
        await guest.workUntilAnswered()
        let stored = try #require(fixture.onlyContent)
        #expect(
            stored.hasPrefix("DKIM-Signature:") && stored.contains("h=from:to:date:message-id:from:subject;"))
        #expect(fixture.feed.arrived.map(\.sizeOctets) == [stored.utf8.count] && fixture.isClean)
        let results = await AuthenticationResults.check(
            MessageContent([Array(stored.utf8)]),
            from: SessionIdentity(client: nil, helloName: nil, reversePath: .null),
            trustedSealers: [],
            resolver: ZoneResolver { $0.txt[Self.key.recordName] = [Array(Self.key.record.utf8)] },
            now: fixture.clock.now)
        #expect(results.dkim.map(\.outcome.status) == [.pass])
    }

    @Test(
        "nobody gets a signature for an address that is not theirs",
        arguments: [
            ("198.51.100.9", nil, "a@example.test", false),
            ("198.51.100.9", "a@example.test", "a@example.test", true),
            ("198.51.100.9", "a@example.test", "boss@example.test", false),
            ("192.0.2.7", nil, "a@example.net", false),
            ("192.0.2.7", nil, "a@example.test, b@example.net", false),
            ("192.0.2.7", nil, "a@notexample.test", false),
            (
                "192.0.2.7", nil,
                "a@example.test\r\nAuthentication-Results: mx; dmarc=fail header.from=example.test", false
            ),
            (
                "192.0.2.7", nil,
                "a@example.test\r\nAuthentication-Results: mx; dmarc=fail header.from=example.net", true
            ),
        ] as [(String, String?, String, Bool)])
    func right(client: String, account: String?, author: String, isSigned: Bool) async throws {
        let fixture = IntakeFixture { ($0.authors, $0.signer) = (.any, DKIMSigner([Self.key])) }
        let guest = fixture.guest(from: try #require(IPAddress(client)), account: account)
        guest.hello()
        guest.send("From: \(author)\r\n\r\nHi\r\n", from: "a@example.test", to: ["b@example.test"])
        await guest.workUntilAnswered()
        #expect(fixture.onlyContent?.contains("DKIM-Signature") == isSigned)
    }

    @Test(
        "a shared network's automatic reply and forward are signed, but a forward never as its author",
        arguments: [
            ("", "From: a@example.test", true),
            ("a+SRS=x=y=far.example=c@example.test", "From: c@far.example", true),
            ("c@far.example", "From: c@far.example\r\nResent-From: <a@example.test>", true),
            ("c@far.example", "From: boss@example.test\r\nResent-From: <a@example.test>", false),
            ("a+SRS=x=y=far.example=c@example.test", "From: boss@news.example.test", false),
        ])
    func sharedNetwork(sender: String, header: String, isSigned: Bool) async {
        let fixture = IntakeFixture { $0.signer = DKIMSigner([Self.key]) }
        let guest = fixture.guest(from: IntakeFixture.cloud)
        guest.hello()
        #expect(
            guest.send("\(header)\r\nX-OriginatorOrg: other.test\r\n\r\n", from: sender)?.refusalCode == 550)
        guest.send("\(header)\r\nX-OriginatorOrg: example.test\r\n\r\nHi\r\n", from: sender)
        await guest.workUntilAnswered()
        #expect(fixture.onlyContent?.contains("d=example.test;") == isSigned)
    }

    @Test(
        "a References line of 1,133 octets is folded before it is signed", arguments: [" ", ""], [1, 2_000])
    func longLine(separator: String, lines: Int) async throws {
        let fixture = IntakeFixture { ($0.chunkOctets, $0.signer) = (4_096, DKIMSigner([Self.key])) }
        let guest = fixture.guest()
        guest.hello()
        let ids = (100..<166).map { "<\($0)@example.org>" }
        let text =
            "From: a@example.test\r\nReferences: \(ids.joined(separator: separator))\r\n\r\n"
            + String(repeating: "a line\r\n", count: lines)
        guest.send(Array(text.utf8).pieces(of: 700))
        await guest.workUntilAnswered()
        let stored = try #require(fixture.onlyContent)
        #expect(stored.utf8.split(separator: 0x0A).allSatisfy { $0.count < 998 })
        #expect(ids.allSatisfy { stored.contains($0) } && fixture.isClean)
        let results = await AuthenticationResults.check(
            MessageContent([Array(stored.utf8)]),
            from: SessionIdentity(client: nil, helloName: nil, reversePath: .null), trustedSealers: [],
            resolver: ZoneResolver { $0.txt[Self.key.recordName] = [Array(Self.key.record.utf8)] },
            now: fixture.clock.now)
        #expect(results.dkim.map(\.outcome.status) == [.pass])
    }
}
