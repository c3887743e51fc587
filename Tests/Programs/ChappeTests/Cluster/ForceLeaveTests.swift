import AdminClient
import AdminProtocol
import AdminSupport
import Synchronization
import Testing

@testable import QueueCopies
@testable import chappe

@Suite("chappe force-leave, with doubtful copies")
struct ForceLeaveTests {
    @Test("copies that become doubtful while the first question waits are offered for release")
    func doubtDuringQuestion() async throws {
        try await ClusterOfTwo.with { two in
            let calls = Mutex<[String]>([])
            let doubtful = DoubtfulCopies(holders: ["relay-1": 6], unanswered: [:])
            let operations = [
                Routes.doubtfulCopies.answer { _ in
                    calls.withLock { calls in
                        calls.append("count")
                        return calls.count == 1 ? DoubtfulCopies(holders: [:], unanswered: [:]) : doubtful
                    }
                },
                Routes.releaseCopies.answer { _ in
                    calls.withLock { $0.append("release") }
                    return doubtful
                },
            ]
            let words = ["force-leave", "relay-2", "--reason", "burnt", "--even-if-alive"]
            let run = try await AdminHarness.serving(
                FakeBackend(), cluster: two.cluster, operations: operations
            ) {
                try CommandRun.here(
                    words + ["--operator-key", two.keyFile, "--socket", $0.path], answer: "y")
            }
            #expect(
                run.outcome == .ok && run.errors.contains("6 messages may be out of date"), "\(run.errors)")
            #expect(calls.withLock { $0 } == ["count", "count", "release"])
        }
    }
}
