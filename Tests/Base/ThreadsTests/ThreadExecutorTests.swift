import Glibc
import Testing
import Threads

@Suite("An executor with its own thread", .timeLimit(.minutes(10)))
struct ThreadExecutorTests {
    private actor Clockwork {
        let executor = ThreadExecutor(name: "clockwork")
        nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
        var thread: pthread_t { pthread_self() }

        deinit { executor.stop() }

        /// The threads on which the timer, the actor and a function without isolation have run.
        func threads(ticks count: Int) async -> Set<pthread_t> {
            await withTaskExecutorPreference(executor) { await tick(count) }
        }

        private func tick(_ count: Int) async -> Set<pthread_t> {
            let (ticks, inbox) = AsyncStream.makeStream(of: pthread_t.self)
            var threads: Set<pthread_t> = []
            inbox.yield(thread)
            for await timer in ticks.prefix(count) {
                await Task.yield()
                threads.formUnion([timer, await Self.unisolated(), thread])
                executor.setTimer(until: .now + .milliseconds(1)) { inbox.yield(pthread_self()) }
            }
            return threads
        }

        @concurrent private static func unisolated() async -> pthread_t { pthread_self() }
    }

    @Test("an actor's loop and its timer stay on the thread, and a caller leaves it")
    func oneThread() async {
        let clockwork = Clockwork()
        let thread = await clockwork.thread
        #expect(pthread_self() != thread)
        #expect(await clockwork.threads(ticks: 5) == [thread])
        #expect(pthread_self() != thread)
    }

    @Test("a new timer replaces a later one, and does not fire early")
    func replacedTimer() async {
        let executor = ThreadExecutor(name: "timer")
        defer { executor.stop() }
        executor.setTimer(until: .now + .seconds(3600)) { Issue.record("the replaced timer has fired") }
        let end = ContinuousClock.now + .milliseconds(5)
        await withCheckedContinuation { fired in executor.setTimer(until: end) { fired.resume() } }
        #expect(.now >= end)
    }
}
