import Dispatch
import Synchronization

/// Lets periodic loops wake together. A timer costs several thread switches, which is more than most idle rounds.
package enum SharedTimer {
    private static let stepLongest = Duration.seconds(1)
    /// By the time of their wake-up, in nanoseconds of uptime.
    private static let sleepers = Mutex<[UInt64: [AsyncStream<Void>.Continuation]]>([:])

    /// Returns false if the task is cancelled. The pause can differ by half its length, but at most by half a second.
    @discardableResult
    package static func pause(about interval: Duration) async -> Bool {
        guard !Task.isCancelled else { return false }
        let end = end(of: interval, from: DispatchTime.now().uptimeNanoseconds)
        let (stream, sleeper) = AsyncStream.makeStream(of: Void.self)
        let isFirst = sleepers.withLock {
            $0[end, default: []].append(sleeper)
            return $0[end]?.count == 1
        }
        if isFirst {
            DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) {
                for sleeper in sleepers.withLock({ $0.removeValue(forKey: end) }) ?? [] { sleeper.finish() }
            }
        }
        for await _ in stream {}
        return !Task.isCancelled
    }

    static func end(of interval: Duration, from now: UInt64) -> UInt64 {
        func nanoseconds(_ time: Duration) -> UInt64 {
            UInt64(max(1, Int64(clamping: time.attoseconds / 1_000_000_000)))
        }
        let step = nanoseconds(min(interval, stepLongest))
        return (now + nanoseconds(interval) + step / 2) / step * step
    }
}
