import MailValues
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("Who reads a report")
struct ReportReaderTests {
    private static let refusing = { @Sendable (wanted: String) in
        ScriptedDialer(answering: { transaction, _, _ in
            .each(transaction) {
                $0.mailbox.localPart == wanted || wanted == "*"
                    ? .refused(Reply(550, EnhancedStatus(5, 1, 1), "no such user"), command: "RCPT")
                    : .delivered(Reply(250, nil, "ok"))
            }
        })
    }

    @Test("a report for a sender at this host goes to the readers of its alias")
    func alias() async {
        let fixture = DeliveryFixture(dialer: Self.refusing("gone")) {
            $0.readers = { _ in [mailbox("ops@single.example"), mailbox("b@single.example")] }
        }
        await fixture.run {
            fixture.accept(to: ["gone@to.example"])
            await fixture.until { $0.removed.count == 2 }
        }
        let report = fixture.dialer.deliveries.first { $0.transaction.reversePath == ReversePath.null }
        #expect(
            report?.transaction.recipients.map(\.mailbox.description) == [
                "ops@single.example", "b@single.example",
            ])
    }

    @Test("a reader who refuses a report gets no report about that")
    func noCircle() async {
        let fixture = DeliveryFixture(dialer: Self.refusing("*")) {
            $0.doubleBounceRecipient = mailbox("root@mx.example")
            $0.readers = { _ in [mailbox("ops@single.example")] }
        }
        await fixture.run {
            fixture.accept(to: ["gone@to.example"])
            await fixture.until { $0.removed.count == 2 }
            await fixture.idle()
        }
        #expect(fixture.dialer.deliveries.count == 2)
    }
}
