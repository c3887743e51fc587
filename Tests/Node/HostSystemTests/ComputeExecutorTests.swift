import Dispatch
import Testing

@testable import HostSystem

@Suite("Compute executor", .timeLimit(.minutes(10)))
struct ComputeExecutorTests {
    @Test("each thread takes work, and further work waits in order")
    func order() async {
        let (executor, end) = (ComputeExecutor(threads: 3), DispatchSemaphore(value: 0))
        let (starts, started) = AsyncStream.makeStream(of: Int.self)
        for number in 0..<100 {
            executor.run {
                started.yield(number)
                if number < 3 { end.wait() }
            }
        }
        #expect(await starts.prefix(3).reduce([Int]()) { $0 + [$1] }.sorted() == [0, 1, 2])
        end.signal()
        #expect(await starts.prefix(97).reduce([Int]()) { $0 + [$1] } == Array(3..<100))
        for _ in 0..<2 { end.signal() }
    }

    @Test("new messages wait behind other work, and count as the backlog")
    func backlog() async {
        let (executor, end) = (ComputeExecutor(threads: 1), DispatchSemaphore(value: 0))
        let (starts, started) = AsyncStream.makeStream(of: Int.self)
        executor.run { end.wait() }
        for number in 0..<5 { executor.run(isNewMessage: number < 3) { started.yield(number) } }
        #expect(executor.backlog == 3)
        end.signal()
        #expect(await starts.prefix(5).reduce([Int]()) { $0 + [$1] } == [3, 4, 0, 1, 2])
        #expect(executor.backlog == 0)
    }

    @Test("no wake-up is lost while the threads fall asleep")
    func wakeUps() async {
        let executor = ComputeExecutor(threads: 2)
        for number in 0..<500 { #expect(await Task(executorPreference: executor) { number }.value == number) }
    }
}
