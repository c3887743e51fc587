import Dispatch
import HostSystem
import Testing

@Suite("Disk executor", .timeLimit(.minutes(10)))
struct DiskExecutorTests {
    private static func block(on semaphore: DispatchSemaphore) { semaphore.wait() }

    @Test("more blocked jobs than the shared pool can have threads all start, and other tasks still run")
    func blocked() async {
        let (count, end) = (100, DispatchSemaphore(value: 0))
        let (starts, started) = AsyncStream.makeStream(of: Void.self)
        for _ in 0..<count {
            Task(executorPreference: DiskExecutor.shared) {
                started.yield()
                Self.block(on: end)
            }
        }
        #expect(await starts.prefix(count).reduce(0) { sum, _ in sum + 1 } == count)
        for _ in 0..<count { end.signal() }
    }
}
