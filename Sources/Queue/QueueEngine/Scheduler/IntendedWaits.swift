package import MailValues

/// The entries that wait because a client or an order says so. They are no sign of a fault.
package struct IntendedWaits: Sendable {
    /// They wait for their start time.
    package private(set) var scheduled = 0
    /// The other entries that an order has stopped.
    package private(set) var paused: [EntryView.Place: Int] = [:]
    /// When the oldest message was accepted.
    package private(set) var oldest: Timestamp?
    /// As `oldest`, without scheduled and paused entries.
    package private(set) var oldestOfOthers: Timestamp?

    package init() {}

    mutating func add(_ record: EntryRecord, isPaused: Bool) {
        let accepted = record.id.time
        oldest = min(oldest ?? accepted, accepted)
        if record.place == .waiting, record.wait == .start {
            scheduled += 1
        } else if isPaused {
            paused[EntryView.Place(record.place), default: 0] += 1
        } else {
            oldestOfOthers = min(oldestOfOthers ?? accepted, accepted)
        }
    }
}
