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
        let calls = Mutex<[String]>([])
        let doubtful = DoubtfulCopies(holders: ["relay-1": 6], unanswered: [:])
        let run = try await evict(with: [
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
        ])
        #expect(run.outcome == .ok && run.errors.contains("6 messages may be out of date"), "\(run.errors)")
        #expect(calls.withLock { $0 } == ["count", "count", "release"])
    }

    @Test("a member that does not answer gets one warning")
    func silentHolder() async throws {
        let run = try await evict(with: [
            Routes.doubtfulCopies.answer { _ in DoubtfulCopies(holders: [:], unanswered: ["relay-3": "dead"])
            }
        ])
        #expect(run.outcome == .ok && run.errors.ranges(of: "relay-3 does not answer").count == 1)
    }

    private func evict(with operations: [AdminOperation]) async throws -> CommandRun {
        try await ClusterOfTwo.with { two in
            let words = ["force-leave", "relay-2", "--reason", "burnt", "--even-if-alive"]
            return try await AdminHarness.serving(FakeBackend(), cluster: two.cluster, operations: operations)
            {
                try CommandRun.here(
                    words + ["--operator-key", two.keyFile, "--socket", $0.path], answer: "y")
            }
        }
    }
}
