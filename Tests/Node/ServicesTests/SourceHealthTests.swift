import AdminProtocol
import Testing

@testable import Services

@Suite("The health of a source")
struct SourceHealthTests {
    @Test("a source that is down is asked once in each interval, until it answers")
    func down() {
        let (health, now) = (SourceHealth("the server", advice: "start it"), ContinuousClock.now)
        for _ in 0..<SourceHealth.failuresUntilDown {
            #expect(health.mayAsk(now: now))
            health.failed("no\nanswer", now: now)
        }
        #expect(health.entry == .init(.degraded, "the server has failed (no?answer)", advice: "start it"))
        let later = now + SourceHealth.retryInterval
        #expect([now, later, later].map(health.mayAsk) == [false, true, false])
        health.succeeded()
        #expect(health.mayAsk(now: later) && health.entry == .init(.ok, "the server answers"))
    }
}
