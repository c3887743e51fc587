import ClusterSharing
import FilterPolicy
import MailValues
import Synchronization

/// The cluster's `SenderHistory` records.
final class SenderHistories: Sendable {
    /// A sender moves to the second table with its first good week. So throw-away domains cannot push it out, and a
    /// member that has not fetched the tables yet cannot overwrite it.
    static let newMost = 50_000
    static let establishedMost = 100_000

    private let new: ReplicatedTable
    private let established: ReplicatedTable
    private let isDamaged = Atomic(false)

    /// Nil without a node.
    init?(_ environment: FilterEnvironment) {
        guard let new = environment.table("history-new", capacity: Self.newMost),
            let established = environment.table("history", capacity: Self.establishedMost)
        else { return nil }
        (self.new, self.established) = (new, established)
    }

    var tables: [ReplicatedTable] { [new, established] }
    var hasUnreadable: Bool { isDamaged.load(ordering: .relaxed) }

    func history(_ key: UInt64, now: Timestamp) -> SenderHistory? {
        (established[key] ?? new[key]).flatMap { read($0, now: now) }
    }

    /// Writes the record only if it has changed. A record that cannot be read is kept.
    func update(_ key: UInt64, now: Timestamp, _ change: (inout SenderHistory) -> Void) {
        let settled = established[key]
        let record = settled ?? new[key]
        guard var history = record == nil ? SenderHistory(since: now) : record.flatMap({ read($0, now: now) })
        else { return }
        let before = history
        change(&history)
        guard history != before else { return }
        (settled != nil || history.goodWeeks > 0 ? established : new).set(history.octets, for: key)
    }

    private func read(_ record: TableRecord, now: Timestamp) -> SenderHistory? {
        var history = SenderHistory(record.value)
        if history == nil { isDamaged.store(true, ordering: .relaxed) }
        history?.advance(to: now)
        return history
    }
}
