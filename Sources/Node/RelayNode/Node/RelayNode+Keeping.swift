import AdminProtocol
import MailValues
import QueueEngine
import QueueStorage

/// What `status` says about data that the store keeps beside the mail.
extension RelayNode {
    static let unreadableRecordsMost = 1000
    private static let unreadableRecordsNamed = 3

    /// If the store cannot be read, it reports that itself.
    static func unreadableRecords(in store: RocksQueue) -> [UnreadableRecord] {
        (try? store.unreadableRecords(countMost: unreadableRecordsMost)) ?? []
    }

    /// Records that an earlier process has reported are only a note.
    static func problems(
        unreadable all: [UnreadableRecord], known: Set<UnreadableRecord>
    ) -> [NodeStatus.Problem] {
        guard !all.isEmpty else { return [] }
        let new = all.filter { !known.contains($0) }
        let count = (all.count >= unreadableRecordsMost ? "at least " : "") + "\(all.count)"
        let named = (new.isEmpty ? all : new).prefix(unreadableRecordsNamed).map {
            "\($0.name) (\($0.reason))"
        }
        return [
            NodeStatus.Problem(
                new.isEmpty ? .ok : .degraded,
                "\(count) stored \(all.count == 1 ? "record" : "records") could not be read: "
                    + named.joined(separator: ", "),
                advice: "queued mail is not affected, and the store keeps a copy (\(Runbook.storeSick.path))")
        ]
    }

    static func reach(of ledger: LedgerReach, now: Timestamp) -> NodeStatus.Reach {
        NodeStatus.Reach(ledger.since.map { now - $0 }, setting: ledger.age)
    }

    static func problems(ledger: LedgerReach, now: Timestamp) -> [NodeStatus.Problem] {
        guard ledger.isShort(now: now) else { return [] }
        return [
            NodeStatus.Problem(
                .degraded,
                "the message history is full at \(ledger.octetsMost >> 20) MiB, and reaches back "
                    + reach(of: ledger, now: now).shortfall,
                advice: "raise `queue.ledger-size` or lower `queue.ledger-age`, and restart the node; "
                    + "the history takes at most a sixteenth of the file system",
                isAdvisory: true)
        ]
    }
}
