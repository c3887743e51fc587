import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("Names of this host")
struct LocalNameTests {
    private static func fixture(
        _ kind: ClientIdentity.ListenerKind, _ targets: String
    ) throws -> IntakeFixture {
        let alias = try #require(Alias("root", targets: AliasTargets(targets).targets))
        return IntakeFixture {
            $0.kind = kind
            $0.aliases = [alias]
        }
    }

    @Test("without a domain get the host's in envelope and header, and lead to the readers of their alias")
    func insideMail() throws {
        let fixture = try Self.fixture(.inside, "a@example.net, b@example.net")
        let guest = fixture.guest()
        guest.hello()
        let answer = guest.send(
            "From: root (Cron Daemon)\r\nTo: root\r\n\r\nx\r\n", from: "root",
            to: ["root", "b@example.net", "ROOT"])
        #expect(answer?.text?.hasPrefix("250") == true)
        let envelope = try #require(fixture.queue.contents.envelopes.values.first)
        #expect(envelope.reversePath.description == "root@relay.example.test")
        #expect(envelope.recipients.map(\.mailbox.description) == ["a@example.net", "b@example.net"])
        #expect(envelope.recipients[0].originalRecipient == "rfc822;root@relay.example.test")
        let content = try #require(fixture.onlyContent)
        #expect(content.contains("\r\nFrom: root@relay.example.test (Cron Daemon)\r\n"))
        #expect(content.contains("\r\nTo: root@relay.example.test\r\n"))
    }

    @Test("are left as they are on a listener for strangers")
    func strangers() throws {
        let fixture = try Self.fixture(.mx, "a@example.net")
        let guest = fixture.guest(from: IntakeFixture.foreign)
        guest.hello()
        guest.send("To: root\r\n\r\nx\r\n", to: ["root@relay.example.test"])
        #expect(fixture.onlyContent?.contains("\r\nTo: root\r\n") == true)
        guest.mail()
        #expect(guest.recipient("root")?.refusalCode == 553)
    }

    @Test("are not found in the name of an author")
    func authorWithComma() throws {
        let fixture = try Self.fixture(.submission, "a@example.net")
        let guest = fixture.guest(account: "sender@example.test")
        guest.hello()
        let answer = guest.send("From: Doe, Anna <sender@example.test>\r\n\r\nx\r\n")
        #expect(answer?.text?.hasPrefix("250") == true)
        #expect(fixture.onlyContent?.contains("\r\nFrom: Doe, Anna <sender@example.test>\r\n") == true)
    }

    @Test("ask for one report of success, however many read them, and for SMTPUTF8 where a reader needs it")
    func reports() throws {
        let fixture = try Self.fixture(.inside, "a@example.net, jürgen@example.net")
        let guest = fixture.guest()
        guest.hello()
        guest.mail()
        let root = Mailbox(localPart: "root", domain: IntakeFixture.host)
        guest.ask(
            .recipient(
                RecipientCommand(mailbox: root, rawPath: Array("\(root)".utf8), notify: [.success, .failure]))
        )
        guest.session.beginMessage()
        _ = guest.session.content(Array("Subject: x\r\n\r\n".utf8), asker: guest)
        guest.ask(.endOfMessage(MessageFacts(sizeOctets: 14)))
        let envelope = try #require(fixture.queue.contents.envelopes.values.first)
        #expect(envelope.recipients.map(\.notify) == [[.success, .failure], [.failure]])
        #expect(envelope.smtpUTF8)
    }
}
