import Testing

@testable import AdminClient

@Suite("Waiting for a silent node")
struct SilenceWatchTests {
    /// Checks once a second until the wait ends. `cpu` gives the node's CPU time from the second and the probes so far.
    private func end(timeout: Int, cpu: (Int, Int) -> Int?) -> (SilenceWatch.Decision, Int) {
        var watch = SilenceWatch(
            timeout: .seconds(timeout), frozenAfter: .seconds(5), cpuTime: cpu(0, 0).map { .nanoseconds($0) })
        var probes = 0
        for second in 1...timeout {
            let decision = watch.check(
                waited: .seconds(second), cpuTime: cpu(second, probes).map { .nanoseconds($0) })
            if decision == .probe { probes += 1 } else if decision != .wait { return (decision, second) }
        }
        return (.wait, timeout)
    }

    @Test("a node that uses no CPU time is frozen, however long the timeout is", arguments: [2, 5, 3600])
    func frozen(timeout: Int) {
        #expect(end(timeout: timeout) { _, _ in 7 } == (.frozen, min(timeout, 5)))
    }

    @Test("a node that freezes during a long operation is reported")
    func freezesLater() {
        #expect(end(timeout: 3600) { second, _ in min(second, 100) } == (.frozen, 105))
    }

    @Test("an overloaded node that rarely gets the CPU has the whole timeout")
    func overloaded() {
        #expect(end(timeout: 3600) { second, _ in second / 4 } == (.timedOut, 3600))
    }

    @Test("a node that waits for its disk and only accepts connections has the whole timeout")
    func waitsForDisk() {
        #expect(end(timeout: 3600) { _, probes in probes } == (.timedOut, 3600))
    }

    @Test("a node whose process is not visible has the whole timeout")
    func invisible() {
        #expect(end(timeout: 60) { _, _ in nil } == (.timedOut, 60))
    }
}
