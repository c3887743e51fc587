import Bounces
import MailValues
import MessageFormat
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Delivery

private final class RecordingObserver: BounceObserver {
    let refusals = Mutex<[String]>([])
    let classes = Mutex<[BounceClass]>([])

    func owns(_ sender: Mailbox) -> Bool { true }
    func bounced(_ bounceClass: BounceClass) { classes.withLock { $0.append(bounceClass) } }

    func field(forSplitOf envelope: Envelope, to recipient: Mailbox) -> AddedField? {
        AddedField("X-Bounce-ID", recipient.localPart)
    }

    func originField(of envelope: Envelope, from source: IPAddress?) -> AddedField? { nil }

    func suppression(of recipient: Recipient, in envelope: Envelope) -> Reply? {
        recipient.mailbox.localPart == "listed" ? Reply(550, EnhancedStatus(5, 7, 1), "suppressed") : nil
    }

    func refused(_ recipient: Recipient, of envelope: Envelope, with reply: Reply) {
        refusals.withLock { $0.append(recipient.mailbox.localPart) }
    }
}

@Suite("Bounces that the node reads itself")
struct BounceObserverTests {
    @Test(
        "delivery reads the suppression list for mail that has a start time or was suppressed at intake",
        arguments: [true, false], [true, false])
    func suppressedLater(hasStart: Bool, wasSuppressed: Bool) async {
        let fixture = DeliveryFixture(bounces: RecordingObserver())
        await fixture.run {
            let now = fixture.clock.wallTime
            let id = fixture.accept(to: ["listed@single.example", "b@single.example"]) {
                $0.wasSuppressed = wasSuppressed
                if hasStart { ($0.notBefore, $0.deadline) = (now - .seconds(1), now + .seconds(86_400)) }
            }
            await fixture.until { $0.removed.contains(id) }
            let sent = fixture.dialer.deliveries.flatMap { $0.transaction.recipients }.map {
                $0.mailbox.localPart
            }
            let expected: [String] = hasStart || wasSuppressed ? ["b"] : ["listed", "b"]
            #expect(sent == expected)
        }
    }

    @Test("a mailing that has waited is not sent to a recipient that is suppressed by then")
    func suppressedDuringPause() async {
        let fixture = DeliveryFixture(bounces: RecordingObserver())
        await fixture.run {
            let id = fixture.accept(to: ["listed@single.example", "b@single.example"]) {
                ($0.mailing.kind, $0.acceptedAt) = (.bulk, fixture.clock.wallTime - .seconds(3600))
            }
            await fixture.until { $0.removed.contains(id) }
            let sent = fixture.dialer.deliveries.flatMap { $0.transaction.recipients }
            #expect(sent.map { $0.mailbox.localPart } == ["b"])
        }
    }

    @Test("a refused archive copy does not count against the sender")
    func archive() async {
        let observer = RecordingObserver()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allRefused(transaction, Reply(550, nil, "user unknown"), command: "RCPT")
        })
        let fixture = DeliveryFixture(dialer: dialer, bounces: observer)
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"]) {
                $0.archive = [Mailbox(localPart: "safe", domain: Domain("single.example"))]
                $0.addArchiveCopies()
            }
            await fixture.until { $0.envelopes[id]?.recipients[1].progress.attempts == 1 }
        }
        #expect(observer.refusals.withLock { $0 } == ["a"])
    }

    @Test(
        "a reply counts against a recipient only if it cannot be about another address",
        arguments: [
            ("RCPT", "user unknown", 2, ["1", "2"]), ("MAIL", "user unknown", 1, []),
            ("DATA", "user unknown", 1, []), ("end of data", "Unknown user", 1, []),
            ("end of data", "dd This user doesn't have a yahoo.com account", 1, ["1"]),
            ("end of data", "dd This user doesn't have a yahoo.com account", 2, []),
            ("end of data", "1 Requested mail action aborted, mailbox not found", 1, ["1"]),
        ])
    func refusals(command: String, text: String, count: Int, expected: [String]) async {
        let observer = RecordingObserver()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allRefused(transaction, Reply(550, nil, text), command: command)
        })
        let fixture = DeliveryFixture(dialer: dialer, bounces: observer)
        await fixture.run {
            let id = fixture.accept(to: (1...count).map { "\($0)@single.example" })
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(observer.refusals.withLock { $0 } == expected)
        #expect(observer.classes.withLock { $0 } == Array(repeating: .invalidRecipient, count: count))
        #expect(fixture.events.lines.contains { $0.contains(#""class":"invalid-recipient""#) })
        #expect(!fixture.events.lines.contains { $0.contains(#""kind":"dsn""#) })
    }

    @Test("the refused target of another owner's alias is reported")
    func forward() async {
        let observer = RecordingObserver()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            .allRefused(transaction, Reply(550, nil, "user unknown"), command: "RCPT")
        })
        let fixture = DeliveryFixture(dialer: dialer, bounces: observer)
        let alias = RecipientPath.Step(
            Mailbox(localPart: "info", domain: Domain("beta.example")), owner: .tenant("beta"))
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"]) {
                $0.recipients[0].approach = .init(sender: .tenant("acme"), aliases: [alias], receiver: nil)
            }
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(observer.refusals.withLock { $0 } == ["a"])
    }

    @Test("each VERP copy has the id of its own recipient")
    func copies() async {
        let fixture = DeliveryFixture(bounces: RecordingObserver())
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example", "b@single.example"], content: "\r\n") {
                $0.verp = .standard
            }
            await fixture.until { $0.removed.contains(id) }
        }
        let sent = fixture.dialer.deliveries
        #expect(sent.map(\.content) == ["a", "b"].map { Array("X-Bounce-ID: \($0)\r\n\r\n".utf8) })
        #expect(sent.allSatisfy { $0.transaction.sizeOctets == $0.content.count })
    }
}
