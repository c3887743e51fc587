import ClusterInterface
import MailValues
import TestSupport
import Testing
import Timers

@testable import SourceWatch

@Suite("When the watch over source addresses works", .timeLimit(.minutes(10)))
struct WakingTests {
    private func wait(of watch: SourceWatch) -> Duration? { watch.timeUntilDue(watch.refresh()) }

    @Test("without source addresses no timer runs")
    func unconfigured() {
        #expect(wait(of: WatchFixture { $0 = SourceSettings() }.watches[0]) == nil)
    }

    @Test("the timer runs until the counts are due, or until a suspension ends")
    func timer() {
        let fixture = WatchFixture { $0.lists = [] }
        #expect(wait(of: fixture.watches[0]) == SourceWatch.shareInterval)
        fixture.cluster.add("suspend 192.0.2.1", to: .sourceAddresses, lifetime: .seconds(2))
        #expect(wait(of: fixture.watches[0]) == .seconds(2))
    }

    @Test("the timer runs until the lookup that confirms a listing")
    func confirmation() async {
        let fixture = WatchFixture { $0.confirmAfter = .seconds(3) }
        fixture.list(3)
        await fixture.run(1)
        #expect(wait(of: fixture.watches[0]) == .seconds(3))
    }

    @Test("a suspension reaches delivery through the running watch")
    func suspension() async {
        let fixture = WatchFixture { $0.lists = [] }
        let watch = fixture.watches[2]
        let running = Task { await watch.run() }
        fixture.cluster.add("suspend 192.0.2.5", to: .sourceAddresses)
        watch.changes.request()
        while fixture.unused() != [5], !Task.isCancelled { await Task.yield() }
        running.cancel()
        await running.value
    }
}
