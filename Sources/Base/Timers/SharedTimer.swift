import Dispatch
import Synchronization

/// Lets loops and timeouts wake together.
///
/// A timer costs several thread switches, also if it is cancelled. That is more than most idle rounds and cached lookups.
package enum SharedTimer {
    private static let stepLongest = Duration.seconds(1)
    private static let delayLongest = Duration.milliseconds(50)
    /// By the time of their wake-up, in nanoseconds of uptime. Each time has one timer.
    private static let sleepers = Mutex<[UInt64: [ObjectIdentifier: Latch]]>([:])

    /// Returns false if the task is cancelled. The pause can differ by half its length, but at most by half a second.
    @discardableResult
    package static func pause(about interval: Duration) async -> Bool {
        guard !Task.isCancelled else { return false }
        let latch = Latch()
        await open(latch, at: end(of: interval, from: DispatchTime.now().uptimeNanoseconds)) {
            await latch.wait()
        }
        return !Task.isCancelled
    }

    /// Opens the latch if `body` takes longer than `limit`. That can be a sixteenth late, but at most 50 ms.
    static func open<Value>(
        _ latch: Latch, after limit: Duration, during body: () async -> Value
    ) async -> Value {
        await open(latch, at: end(notBefore: limit, from: DispatchTime.now().uptimeNanoseconds), during: body)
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

    private static func open<Value>(
        _ latch: Latch, at end: UInt64, during body: () async -> Value
    ) async -> Value {
        let isFirst = sleepers.withLock {
            let isFirst = $0[end] == nil
            $0[end, default: [:]][ObjectIdentifier(latch)] = latch
            return isFirst
        }
        if isFirst {
            DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) {
                let due = sleepers.withLock { $0.removeValue(forKey: end) ?? [:] }
                for latch in due.values { latch.open() }
            }
        }
        defer { sleepers.withLock { $0[end]?[ObjectIdentifier(latch)] = nil } }
        return await body()
    }
}
