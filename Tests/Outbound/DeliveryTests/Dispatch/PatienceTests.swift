import MailValues
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Delivery

@Suite("A host that greets late")
struct PatienceTests {
    @Test("has more time after the first failure, and the failure is not said to be its own")
    func growingPatience() async {
        let clock = ManualClock()
        let wasAsked = Flag()
        let greetsAt = Mutex(clock.now)
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            let due = clock.now + .seconds(80)
            greetsAt.withLock { $0 = due }
            guard wasAsked.isRaised else {
                wasAsked.raise()
                await Cancellation.wait()
                throw .timedOut(detail: "no greeting, our own time limit")
            }
            // This loop runs on another executor, so that the dispatcher can become idle.
            await withTaskExecutorPreference(globalConcurrentExecutor) {
                while clock.now < due, !Task.isCancelled { await Task.yield() }
            }
            if Task.isCancelled { throw .timedOut(detail: "no greeting, our own time limit") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer, clock: clock)
        func pass(_ condition: () -> Bool) async {
            while !condition() {
                // On a busy machine, the clock would otherwise run past the time limit before the host can greet.
                let hasWorker = fixture.dispatcher.state.withLock { state in
                    for number in state.workers.places where state.workers.holds(number) { return true }
                    return false
                }
                if !hasWorker || clock.now < greetsAt.withLock({ $0 }) {
                    await fixture.pass(.seconds(1))
                }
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
