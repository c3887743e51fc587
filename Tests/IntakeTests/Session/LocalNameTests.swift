import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Intake

@Suite("Names of this host")
struct LocalNameTests {
    private static func house(_ kind: ClientIdentity.ListenerKind, _ targets: String) throws -> IntakeFixture
    {
        let alias = try #require(Alias("root", targets: AliasTargets(targets).targets))
        return IntakeFixture {
            $0.kind = kind
            $0.aliases = [alias]
        }
    }

    @Test("without a domain get the host's in envelope and header, and lead to the readers of their alias")
    func insideMail() throws {
        let house = try Self.house(.inside, "a@example.net, b@example.net")
        let guest = house.guest()
        guest.hello()
        let answer = guest.send(
            "From: root (Cron Daemon)\r\nTo: root\r\n\r\nx\r\n", from: "root",
            to: ["root", "b@example.net", "ROOT"])
        #expect(answer?.text?.hasPrefix("250") == true)
        let envelope = try #require(house.queue.contents.envelopes.values.first)
        #expect(envelope.reversePath.description == "root@relay.example.test")
        #expect(envelope.recipients.map(\.mailbox.description) == ["a@example.net", "b@example.net"])
        #expect(envelope.recipients[0].originalRecipient == "rfc822;root@relay.example.test")
        let content = try #require(house.onlyContent)
        #expect(content.contains("\r\nFrom: root@relay.example.test (Cron Daemon)\r\n"))
        #expect(content.contains("\r\nTo: root@relay.example.test\r\n"))
    }

    @Test("are left as they are on a listener for strangers")
    func strangers() throws {
        let house = try Self.house(.mx, "a@example.net")
        let guest = house.guest(from: IntakeFixture.foreign)
        guest.hello()
        guest.send("To: root\r\n\r\nx\r\n", to: ["root@relay.example.test"])
        #expect(house.onlyContent?.contains("\r\nTo: root\r\n") == true)
        guest.mail()
        #expect(guest.recipient("root")?.refusalCode == 553)
    }

    @Test("are not found in the name of an author")
    func authorWithComma() throws {
        let house = try Self.house(.submission, "a@example.net")
        let guest = house.guest(account: "sender@example.test")
        guest.hello()
        let answer = guest.send("From: Doe, Anna <sender@example.test>\r\n\r\nx\r\n")
        #expect(answer?.text?.hasPrefix("250") == true)
        #expect(house.onlyContent?.contains("\r\nFrom: Doe, Anna <sender@example.test>\r\n") == true)
    }

    @Test("ask for one report of success, however many read them, and for SMTPUTF8 where a reader needs it")
    func reports() throws {
        let house = try Self.house(.inside, "a@example.net, jürgen@example.net")
        let guest = house.guest()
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
        let envelope = try #require(house.queue.contents.envelopes.values.first)
        #expect(envelope.recipients.map(\.notify) == [[.success, .failure], [.failure]])
        #expect(envelope.smtpUTF8)
    }
}
