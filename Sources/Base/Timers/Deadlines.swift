/// The latches that wait for a time, and the timers that are set for them. Times are nanoseconds of uptime.
///
/// Only the earliest deadline needs a timer. Most timeouts are removed long before it, so they never get one.
struct Deadlines {
    private var places: [(end: UInt64, latch: Latch?)] = []
    private var freePlaces: [Int] = []
    /// The earliest is last.
    private var timers: [UInt64] = []

    /// The place stays taken until `remove`. If `needsTimer` is true, the caller sets a timer for `end`.
    mutating func add(_ latch: Latch, at end: UInt64) -> (place: Int, needsTimer: Bool) {
        let place = freePlaces.popLast() ?? places.count
        if place == places.count { places.append((end, latch)) } else { places[place] = (end, latch) }
        return (place, addTimer(at: end))
    }

    mutating func remove(_ place: Int) {
        places[place].latch = nil
        freePlaces.append(place)
    }

    /// Returns the latches to open, and the time for which the caller sets a new timer.
    mutating func timerFired(at now: UInt64) -> (due: [Latch], timer: UInt64?) {
        timers.removeAll { $0 <= now }
        var (due, next) = ([Latch](), UInt64.max)
        for place in places.indices where places[place].latch != nil {
            let end = places[place].end
            if end > now { next = min(next, end) } else { due.append(places[place].latch.take()!) }
        }
        return (due, addTimer(at: next) ? next : nil)
    }

    private mutating func addTimer(at end: UInt64) -> Bool {
        guard end < timers.last ?? .max else { return false }
        timers.append(end)
        return true
    }
}
