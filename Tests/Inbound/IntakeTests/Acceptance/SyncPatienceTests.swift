import MailValues
import Testing

@testable import Intake

@Suite("Waiting for a shared sync")
struct SyncPatienceTests {
    private let start = Timestamp(seconds: 1_000)

    @Test(
        "the first message waits a fifth of its session's age, if many sessions are open",
        arguments: [(50, 8, 10), (50, 7, 0), (60_000, 8, 20), (0, 8, 0), (-5_000, 8, 0)])
    func first(age: Int, sessionCount: Int, milliseconds: Int) {
        var patience = SyncPatience(connectedAt: start)
        let wait = patience.take(now: start + .milliseconds(age), sessionCount: sessionCount)
        #expect(wait == (.milliseconds(milliseconds), .zero))
    }

    @Test(
        "a later message waits a tenth of the time since the previous one, if even more sessions are open",
        arguments: [(30, 16, 3), (30, 15, 0), (60_000, 16, 5), (0, 100, 0)])
    func later(gap: Int, sessionCount: Int, milliseconds: Int) {
        var patience = SyncPatience(connectedAt: start)
        _ = patience.take(now: start + .seconds(1), sessionCount: 1)
        let wait = patience.take(now: start + .milliseconds(1000 + gap), sessionCount: sessionCount)
        #expect(wait == (.milliseconds(milliseconds), .zero))
    }

    @Test(
        "busy cores allow half of the session's age, and then a quarter of the gap",
        arguments: [(40, 16, 20, 10), (1_000, 16, 30, 30), (40, 8, 20, 0), (40, 7, 0, 0)])
    func busyCores(gap: Int, sessionCount: Int, first: Int, later: Int) {
        var patience = SyncPatience(connectedAt: start)
        for (time, wanted) in [(gap, first), (2 * gap, later)] {
            let wait = patience.take(
                now: start + .milliseconds(time), sessionCount: sessionCount, coreSlack: .milliseconds(30))
            #expect(wait == (.milliseconds(wanted), .milliseconds(wanted)))
        }
    }
}
