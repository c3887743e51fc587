import Synchronization
import Testing
import Timers

@Suite("Background loops", .timeLimit(.minutes(10)))
struct LoopTests {
    private let never = Duration.seconds(3600)

    @Test(
        "a cancelled loop runs only the first and last rounds that were asked for",
        arguments: [(false, false, 1), (false, true, 2), (true, false, 0), (true, true, 1)])
    func firstAndLast(waitsFirst: Bool, endsWithRound: Bool, expected: Int) async {
        let loop = Task {
            var count = 0
            await repeating(every: never, waitsFirst: waitsFirst, endsWithRound: endsWithRound) { count += 1 }
            return count
        }
        loop.cancel()
        #expect(await loop.value == expected)
    }

    @Test("a periodic loop repeats until it is cancelled")
    func repeats() async {
        #expect(await rounds(until: 3) { await repeating(every: .milliseconds(1), $0) } == 3)
    }

    @Test("many requests cause one round, and a request during a round causes another")
    func requests() async {
        let wakeup = Wakeup()
        for _ in 0..<100 { wakeup.request() }
        #expect(await rounds(until: 1) { await wakeup.run(pause: .zero, $0) } == 1)
        let busy = Wakeup()
        busy.request()
        let count = await rounds(until: 5) { round in
            await busy.run(pause: .zero) {
                await round()
                if !Task.isCancelled { busy.request() }
            }
        }
        #expect(count == 5)
    }

    @Test("a batched loop answers a request that came during its round")
    func batched() async {
        let wakeup = Wakeup()
        for _ in 0..<100 { wakeup.request() }
        let count = await rounds(until: 2) { round in
            await wakeup.runBatched {
                await round()
                if !Task.isCancelled { wakeup.request() }
            }
        }
        #expect(count == 2)
    }

    @Test("the timeout causes a round without a request")
    func timeout() async {
        let wakeup = Wakeup()
        wakeup.request()
        let count = await rounds(until: 3) {
            await wakeup.run(pause: .zero, timeout: { Task.isCancelled ? nil : .milliseconds(1) }, $0)
        }
        #expect(count == 3)
    }

    @Test("a wait ends when its condition is met after a request, or when it is cancelled")
    func waits() async {
        let wakeup = Wakeup()
        var checks = 0
        let isMet = await wakeup.wait {
            wakeup.request()
            checks += 1
            return checks == 3
        }
        #expect(isMet && checks == 3)
        let endless = Task { await Wakeup().wait { false } }
        endless.cancel()
        #expect(await !endless.value)
    }

    @Test("serial jobs never overlap, and finish although their callers are cancelled")
    func serial() async {
        let tasks = SerialTasks<Bool>()
        let running = Mutex(0)
        let job: @Sendable () async -> Bool = {
            running.withLock { $0 += 1 }
            defer { running.withLock { $0 -= 1 } }
            await Task.yield()
            return running.withLock { $0 == 1 } && !Task.isCancelled
        }
        let callers = (0..<50).map { _ in Task { await tasks.run(job) } }
        for caller in callers { caller.cancel() }
        for caller in callers { #expect(await caller.value) }
    }

    /// Cancels the loop in round `last`, and returns how many rounds it ran.
    private func rounds(
        until last: Int, _ loop: @escaping @Sendable (() async -> Void) async -> Void
    ) async -> Int {
        await Task {
            var count = 0
            await loop {
                count += 1
                if count == last { withUnsafeCurrentTask { $0?.cancel() } }
            }
            return count
        }.value
    }
}
