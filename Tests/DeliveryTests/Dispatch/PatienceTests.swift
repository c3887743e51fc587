import MailValues
import QueueEngine
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("A host that greets late")
struct PatienceTests {
    @Test("has more time after the first failure, and the failure is not said to be its own")
    func growingPatience() async {
        let clock = ManualClock()
        let wasAsked = Flag()
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            guard wasAsked.isRaised else {
                wasAsked.raise()
                await Cancellation.wait()
                throw .timedOut(detail: "no greeting, our own time limit")
            }
            let begun = clock.now
            while clock.now - begun < .seconds(80), !Task.isCancelled { await Task.yield() }
            if Task.isCancelled { throw .timedOut(detail: "no greeting, our own time limit") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer, clock: clock)
        func pass(_ condition: () -> Bool) async {
            while !condition() {
                await fixture.pass(.seconds(1))
                await Task.yield()
            }
        }
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            await pass { fixture.store.contents.envelopes[id]?.recipients[0].progress.attempts == 1 }
            let reply = fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply
            #expect(reply?.text.contains("our own time limit") == true)
            await pass { fixture.store.contents.removed.contains(id) }
        }
        #expect(fixture.dialer.dials.count == 2)
    }

    @Test("gets the five minutes of the standard as a probe")
    func standardPatience() {
        let limits = ConcurrencyLimits()
        #expect(limits.patience(of: .unknown) == .seconds(75))
        #expect(limits.patience(of: .probe) >= ClientTimeouts().greeting)
    }
}
