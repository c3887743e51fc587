import Dispatch
import Synchronization

/// Lets loops and timeouts wake together.
///
/// A timer costs several thread switches, also if it is cancelled. That is more than most idle rounds and cached lookups.
package enum SharedTimer {
    private static let stepLongest = Duration.seconds(1)
    private static let delayLongest = Duration.milliseconds(50)
    /// By the time of their wake-up, in nanoseconds of uptime. Each time has one timer.
    private static let sleepers = Mutex<[UInt64: Set<AsyncStream<Void>.Continuation>]>([:])

    /// Returns false if the task is cancelled. The pause can differ by half its length, but at most by half a second.
    @discardableResult
    package static func pause(about interval: Duration) async -> Bool {
        await wait(until: end(of: interval, from: DispatchTime.now().uptimeNanoseconds))
        return !Task.isCancelled
    }

    /// The pause can be a sixteenth longer, but at most 50 ms. It ends early only if the task is cancelled.
    static func pause(atLeast interval: Duration) async {
        await wait(until: end(notBefore: interval, from: DispatchTime.now().uptimeNanoseconds))
    }

    static func end(of interval: Duration, from now: UInt64) -> UInt64 {
        let step = nanoseconds(min(interval, stepLongest))
        return (now + nanoseconds(interval) + step / 2) / step * step
    }

    static func end(notBefore interval: Duration, from now: UInt64) -> UInt64 {
        let step = nanoseconds(min(interval / 16, delayLongest))
        return (now + nanoseconds(interval) + step - 1) / step * step
    }

    /// At most 146 years, because Dispatch reads a time with the highest bit set as one of the wall clock.
    private static func nanoseconds(_ time: Duration) -> UInt64 {
        UInt64(min(max(1, time.attoseconds / 1_000_000_000), 1 << 62))
    }

    private static func wait(until end: UInt64) async {
        guard !Task.isCancelled else { return }
        let (stream, sleeper) = AsyncStream.makeStream(of: Void.self)
        let isFirst = sleepers.withLock {
            let isFirst = $0[end] == nil
            $0[end, default: []].insert(sleeper)
            return isFirst
        }
        if isFirst {
            DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) {
                for sleeper in sleepers.withLock({ $0.removeValue(forKey: end) }) ?? [] { sleeper.finish() }
            }
        }
        for await _ in stream {}
        _ = sleepers.withLock { $0[end]?.remove(sleeper) }
    }
}
