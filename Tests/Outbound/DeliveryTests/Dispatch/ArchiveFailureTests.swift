import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("An archive that refuses its copies")
struct ArchiveFailureTests {
    private static let full = Reply(552, EnhancedStatus(5, 2, 2), "mailbox full")
    private let archive = mailbox("safe@single.example")

    @Test(
        "the copy waits until it is delivered or expires, and the status shows it", arguments: [true, false])
    func waits(isRepaired: Bool) async {
        let accepts = Flag()
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            accepts.isRaised || transaction.recipients[0].mailbox.localPart == "a"
                ? .allTaken(transaction) : .allRefused(transaction, Self.full, command: "RCPT")
        })
        let fixture = DeliveryFixture(dialer: dialer) { $0.retry.lifetime = .seconds(3600) }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"]) {
                $0.archive = [archive]
                $0.addArchiveCopies()
            }
            await fixture.until { $0.envelopes[id]?.recipients[1].progress.attempts == 1 }
            await fixture.idle()
            #expect(fixture.dispatcher.status.archiveFailures == [archive: ArchiveFailure(reply: Self.full)])
            if isRepaired { accepts.raise() }
            await fixture.wait(upTo: .seconds(7200)) { fixture.store.contents.removed.contains(id) }
        }
        #expect(fixture.dispatcher.status.archiveFailures[archive]?.expiredCount == (isRepaired ? nil : 1))
        #expect(fixture.dispatcher.status.counters.delivered == (isRepaired ? 2 : 1))
    }

    @Test(
        "a bounce by the operator leaves the copy, and selects the archive's address only if nobody else waits"
    )
    func bounced() async {
        let busy = Reply(451, EnhancedStatus(4, 3, 0), "busy")
        let fixture = DeliveryFixture(
            dialer: ScriptedDialer(answering: { transaction, _, _ in
                .allRefused(transaction, busy, command: "RCPT")
            }))
        await fixture.run {
            let id = fixture.accept(from: nil, to: ["a@to.example"]) {
                $0.archive = [archive]
                $0.addArchiveCopies()
            }
            func bounce(_ recipient: Mailbox) async -> Int? {
                await fixture.idle()
                let order = OperationOrder(.bounce, by: "operator:0", reason: "test")
                return try? await fixture.dispatcher.carryOut(order, on: .ids([id])) {
                    $0.envelope.recipients.contains { $0.mailbox == recipient }
                }.changed
            }
            await fixture.until {
                $0.envelopes[id]?.recipients.allSatisfy { $0.progress.attempts == 1 } == true
            }
            #expect(await bounce(archive) == 0)
            #expect(await bounce(mailbox("a@to.example")) == 1)
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.state != .waiting }
            #expect(fixture.store.contents.envelopes[id]?.recipients[1].progress.state == .waiting)
            #expect(await bounce(archive) == 1)
            await fixture.until { $0.removed.contains(id) }
        }
    }
}
