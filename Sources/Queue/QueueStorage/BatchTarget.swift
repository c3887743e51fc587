/// How many commits the writer waits for before its next sync.
///
/// A sync costs as much CPU as a whole message, so sharing it pays. But waiting only helps if other sessions are at work.
/// The target therefore rises while commits arrive during a sync, and falls when none does or the wait times out. A
/// single session never waits.
struct BatchTarget {
    /// Larger batches save little more.
    static let commitsMost = 32
    static let waitPerCommit: Duration = .microseconds(500)
    /// The most that this wait adds to the time until a 250.
    static let waitLongest: Duration = .milliseconds(5)

    private(set) var commits = 1

    var wait: Duration { min(Self.waitPerCommit * (commits - 1), Self.waitLongest) }

    /// - Parameter othersArrived: Whether new commits came in before this batch was answered.
    mutating func synced(commits count: Int, othersArrived: Bool) {
        let next = min(commits, count) + (othersArrived ? 1 : -1)
        commits = max(1, min(next, Self.commitsMost))
    }
}
