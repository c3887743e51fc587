import MailValues
import Synchronization
import Testing

@testable import Intake

@Suite("Signed messages go on in batches")
struct SigningBatchTests {
    /// Records how many results each wake-up brings.
    private final class Loop: Lane {
        let batches = Mutex<[Int]>([])
        let now = Mutex(Timestamp(seconds: 0))

        func run(_ job: @escaping @Sendable () -> Void) {
            batches.withLock { $0.append(0) }
            job()
        }
    }

    @Test(
        "a batch ends with the last signature, at its size limit, or at its time limit",
        arguments: [
            (1, .zero, [1]), (5, .zero, [5]),
            (SigningBatch.resultsMost + 2, .zero, [SigningBatch.resultsMost, 2]),
            (5, SigningBatch.waitLongest / 2, [3, 2]),
        ] as [(Int, Duration, [Int])])
    func batches(count: Int, interval: Duration, expected: [Int]) {
        let loop = Loop()
        let batch = SigningBatch { loop.now.withLock { $0 } }
        for _ in 0..<count { batch.begin() }
        for _ in 0..<count {
            loop.now.withLock { $0 = $0 + interval }
            batch.finish(on: loop) { loop.batches.withLock { $0[$0.count - 1] += 1 } }
        }
        #expect(loop.batches.withLock { $0 } == expected)
    }

    @Test("each of many concurrent messages gets its own result")
    func results() async {
        let (loops, batch) = ([Loop(), Loop()], SigningBatch { Timestamp(seconds: 0) })
        await withDiscardingTaskGroup { group in
            for number in 0..<200 {
                group.addTask {
                    let result = await batch.run(for: loops[number % 2]) { number }
                    #expect(result == number)
                }
            }
        }
    }
}
