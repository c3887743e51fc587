import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("Mail to localhost")
struct LocalhostTests {
    private static func fixture(_ kind: ClientIdentity.ListenerKind) throws -> IntakeFixture {
        let alias = try #require(Alias("root", targets: AliasTargets("a@example.net").targets))
        return IntakeFixture {
            $0.kind = kind
            $0.aliases = [alias]
        }
    }

    private static let domains = [
        "localhost", "LOCALHOST", "localhost.localdomain", "127.0.0.1", "[127.0.0.1]", "[IPv6:::1]",
    ]

    @Test(
        "from programs of this machine goes to the readers of this host's aliases",
        arguments: domains + ["relay"])
    func inside(_ domain: String) throws {
        let fixture = try Self.fixture(.inside)
        let guest = fixture.guest()
        guest.hello()
        let answer = guest.send("Subject: x\r\n\r\nx\r\n", to: ["root@\(domain)"])
        #expect(answer?.text?.hasPrefix("250") == true)
        let envelope = try #require(fixture.queue.contents.envelopes.values.first)
        #expect(envelope.recipients.map(\.mailbox.description) == ["a@example.net"])
        guest.mail()
        #expect(guest.recipient("nobody@\(domain)")?.refusalCode == 550)
    }

    @Test("from strangers is refused", arguments: domains)
    func strangers(_ domain: String) throws {
        let guest = try Self.fixture(.mx).guest(from: IntakeFixture.foreign)
        guest.hello()
        guest.mail()
        #expect(guest.recipient("root@\(domain)")?.refusalCode == 550)
    }
}
