import Dispatch
import Synchronization

/// Lets loops and timeouts wake together.
///
/// A timer costs several thread switches, also if it is cancelled. That is more than most idle rounds and cached lookups.
package enum SharedTimer {
    private static let stepLongest = Duration.seconds(1)
    private static let delayLongest = Duration.milliseconds(50)
    private static let deadlines = Mutex(Deadlines())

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
        let place = add(latch, at: end)
        defer { remove(place) }
        return await body()
    }

    private static func add(_ latch: Latch, at end: UInt64) -> Int {
        let (place, needsTimer) = deadlines.withLock { $0.add(latch, at: end) }
        if needsTimer { setTimer(until: end) }
        return place
    }

    private static func remove(_ place: Int) { deadlines.withLock { $0.remove(place) } }

    private static func setTimer(until end: UInt64) {
        DispatchQueue.global().asyncAfter(deadline: DispatchTime(uptimeNanoseconds: end)) {
            let now = max(end, DispatchTime.now().uptimeNanoseconds)
            let (due, next) = deadlines.withLock { $0.timerFired(at: now) }
            if let next { setTimer(until: next) }
            for latch in due { latch.open() }
        }
    }
}
