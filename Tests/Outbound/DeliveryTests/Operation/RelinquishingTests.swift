import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("Messages that another node is to have")
struct RelinquishingTests {
    private static let later = ScriptedDialer(answering: { transaction, _, _ in
        .allRefused(transaction, Reply(450, nil, "later"), command: "RCPT")
    })

    /// Deferred once.
    private func deferred(_ fixture: DeliveryFixture, count: Int) async -> [QueueID] {
        let ids = (0..<count).map { fixture.accept(to: ["u\($0)@single.example", "v\($0)@to.example"]) }
        await fixture.until { contents in
            ids.allSatisfy { id in
                contents.envelopes[id]?.recipients.allSatisfy { $0.progress.attempts == 1 } == true
            }
        }
        await fixture.idle()
        return ids
    }

    @Test("what is given out of the schedule is attempted no more, and again once it arrives")
    func isLeftAlone() async throws {
        let fixture = DeliveryFixture(dialer: Self.later)
        await fixture.run {
            let ids = await deferred(fixture, count: 4)
            let answer = fixture.dispatcher.relinquish([ids[0], ids[1]])
            #expect(answer == Dispatcher.Relinquished(fit: [ids[0], ids[1]]))
            #expect(fixture.dispatcher.status.messages == 2)
            #expect(fixture.dispatcher.relinquish([ids[0]]).gone == [ids[0]])
            let before = fixture.dialer.deliveries.count
            for _ in 0..<30 { await fixture.pass(.seconds(60)) }
            await fixture.dialer.until { $1 >= before + 4 }
            await fixture.idle()
            #expect(fixture.store.contents.envelopes[ids[0]]?.recipients[0].progress.attempts == 1)
            if let envelope = fixture.store.contents.envelopes[ids[0]] {
                fixture.dispatcher.arrived(envelope, content: [])
            }
            #expect(fixture.dispatcher.status.messages == 3)
        }
    }

    @Test("an attempt in hand is left alone; so is what an order is rewriting")
    func answersBusy() async throws {
        let gate = Gate()
        let fixture = DeliveryFixture(
            dialer: ScriptedDialer(answering: { transaction, _, _ in
                await gate.pass()
                return .allRefused(transaction, Reply(450, nil, "later"), command: "RCPT")
            }))
        await fixture.run {
            let id = fixture.accept(to: ["u@single.example"])
            await gate.untilSomebodyWaits()
            #expect(fixture.dispatcher.relinquish([id]).busy == [id])
            gate.open()
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            fixture.store.stall()
            async let held = fixture.dispatcher.carryOut(
                OperationOrder(.hold, by: "operator:0", reason: "test"), on: .ids([id]))
            while fixture.dispatcher.status.held == 0 { await Task.yield() }
            #expect(fixture.dispatcher.relinquish([id]).busy == [id])
            fixture.store.proceed()
            #expect((try? await held)?.changed == 1)
            // Held, it may go: the hold goes with it.
            #expect(fixture.dispatcher.relinquish([id]).fit == [id])
        }
    }

    @Test("a message under a mark is not scheduled, whoever brings it")
    func schedulesNoMarked() throws {
        let fixture = DeliveryFixture(dialer: Self.later)
        let node = try #require(NodeID(octets: [UInt8](repeating: 1, count: 32)))
        let envelope = fixture.envelope(to: ["u@single.example"], content: "x") {
            $0.offered = Envelope.Handover(node, epoch: 1)
        }
        fixture.store.plant(envelope, content: [])
        #expect(!fixture.dispatcher.isRebuilt)
        _ = try fixture.dispatcher.rebuild()
        #expect(fixture.dispatcher.isRebuilt && fixture.dispatcher.status.messages == 0)
        fixture.dispatcher.arrived(envelope, content: [])
        #expect(fixture.dispatcher.status.messages == 0)
    }
}
