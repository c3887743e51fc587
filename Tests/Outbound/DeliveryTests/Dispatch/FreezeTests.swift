import TestSupport
import Testing

@testable import Delivery

@Suite("A process that was frozen")
struct FreezeTests {
    @Test("a late tick is reported before any attempt may start", arguments: [false, true])
    func thawed(isLate: Bool) async {
        let (fixture, wasStopped) = (DeliveryFixture(), Flag())
        let dispatcher = fixture.dispatcher
        let (catchingUp, end) = AsyncStream.makeStream(of: Void.self)
        async let running: Void = dispatcher.run {
            if !dispatcher.mayDeliver { wasStopped.raise() }
            dispatcher.postponeAttempts { for await _ in catchingUp {} }
        }
        await fixture.clock.untilSomebodySleeps()
        fixture.clock.advance(by: Dispatcher.tickGapLongest + .milliseconds(isLate ? 1 : 0))
        await fixture.clock.untilSomebodySleeps()
        #expect(wasStopped.isRaised == isLate && dispatcher.mayDeliver != isLate && !dispatcher.isOnHold)
        end.finish()
        while !dispatcher.mayDeliver { await Task.yield() }
        dispatcher.stop(grace: .zero)
        fixture.clock.advance(by: Dispatcher.tick)
        await running
    }
}
