import Testing

@testable import AdminClient

@Suite("Waiting for a silent node")
struct SilenceWatchTests {
    private struct End: Equatable {
        var decision: SilenceWatch.Decision
        var second: Int
    }

    /// Checks once a second until the wait ends. `cpu` gives the node's CPU time from the second and the probes so far.
    private func end(timeout: Int, cpu: (Int, Int) -> Int?) -> End {
        var watch = SilenceWatch(
            timeout: .seconds(timeout), frozenAfter: .seconds(5), cpuTime: cpu(0, 0).map { .nanoseconds($0) })
        var probes = 0
        for second in 1...timeout {
            let decision = watch.check(
                waited: .seconds(second), cpuTime: cpu(second, probes).map { .nanoseconds($0) })
            if decision == .probe {
                probes += 1
            } else if decision != .wait {
                return End(decision: decision, second: second)
            }
        }
        return End(decision: .wait, second: timeout)
    }

    @Test("a node that uses no CPU time is frozen, however long the timeout is", arguments: [2, 5, 3600])
    func frozen(timeout: Int) {
        #expect(end(timeout: timeout) { _, _ in 7 } == End(decision: .frozen, second: min(timeout, 5)))
    }

    @Test("a node that freezes during a long operation is reported")
    func freezesLater() {
        #expect(end(timeout: 3600) { second, _ in min(second, 100) } == End(decision: .frozen, second: 105))
    }

    @Test("an overloaded node that rarely gets the CPU has the whole timeout")
    func overloaded() {
        #expect(end(timeout: 3600) { second, _ in second / 4 } == End(decision: .timedOut, second: 3600))
    }

    @Test("a node that waits for its disk and only accepts connections has the whole timeout")
    func waitsForDisk() {
        #expect(end(timeout: 3600) { _, probes in probes } == End(decision: .timedOut, second: 3600))
    }

    @Test("a node whose process is not visible has the whole timeout")
    func invisible() {
        #expect(end(timeout: 60) { _, _ in nil } == End(decision: .timedOut, second: 60))
    }

    @Test("a node that freezes just after a quick request is not reported as overloaded")
    func freezesAtStart() {
        #expect(end(timeout: 5) { second, _ in min(second, 1) } == End(decision: .frozen, second: 5))
    }
}
