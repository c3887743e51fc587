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

    /// For the start, if the share of the disk cuts a size that the operator has raised.
    static func warning(ledger: LedgerReach, configured octets: Int?) -> String? {
        guard ledger.isLimitedByDisk, let octets, octets > StoreOptions().ledgerOctets else { return nil }
        return "the message history gets only \(ledger.octetsMost >> 20) MiB of `queue.ledger-size`; "
            + enlargement(of: ledger)
    }

    private static func enlargement(of ledger: LedgerReach) -> String {
        ledger.isLimitedByDisk
            ? "enlarge the disk or raise `queue.ledger-disk-percent` (at most 50)"
            : "raise `queue.ledger-size`"
    }

    static func problems(ledger: LedgerReach, now: Timestamp) -> [NodeStatus.Problem] {
        let size = "\(ledger.octetsMost >> 20) MiB"
        let what: String
        if ledger.isShort(now: now) {
            what = "is full at \(size), and reaches back " + reach(of: ledger, now: now).shortfall
        } else if let expected = ledger.expectedReach(now: now), expected < ledger.age {
            what =
                "has used over half of its \(size), and at this rate will reach back "
                + NodeStatus.Reach(expected, setting: ledger.age).shortfall
        } else {
            return []
        }
        return [
            NodeStatus.Problem(
                .degraded, "the message history \(what)",
                advice:
                    "\(enlargement(of: ledger)), or lower `queue.ledger-age`; then \(NodeStatus.Problem.restartAdvice)",
                isAdvisory: true)
        ]
    }
}
