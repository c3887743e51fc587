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
        #expect(wait == .milliseconds(milliseconds))
    }

    @Test("later messages of a session never wait")
    func later() {
        var patience = SyncPatience(connectedAt: start)
        _ = patience.take(now: start + .seconds(1), sessionCount: 1)
        let wait = patience.take(now: start + .seconds(2), sessionCount: 100)
        #expect(wait == .zero)
    }
}
