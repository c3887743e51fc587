package import MailValues

/// The `StoppedMail` of suspended or paused tenants with one name that were deleted from a configuration file.
///
/// Such a removal is no entry of the customers' log, so the node stores it with the time of the removal.
package struct FileRemovals: Sendable {
    private(set) var stopped: [StoppedMail] = []

    package init() {}

    /// Reads `words`, and ignores other words.
    package init(words: [String]) {
        var fields = ObjectRecord.Fields()
        for word in words.suffix(StoppedMail.removalsMost) { fields[word] = Array(StoppedMail.everything) }
        stopped = StoppedMail.all(in: fields)
    }

    package var words: [String] { StoppedMail.fields(of: stopped).keys.sorted() }

    /// Each member adds its own removal of the same tenant, so times that meet are joined.
    package mutating func add(from start: Timestamp, to end: Timestamp) {
        let first = stopped.last?.end == start ? stopped.removeLast().start : start
        stopped.append(StoppedMail(start: first, end: end, labels: StoppedMail.everything))
        stopped = stopped.suffix(StoppedMail.removalsMost)
    }
}
