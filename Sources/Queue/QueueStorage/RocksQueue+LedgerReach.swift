package import MailValues
import StoreFiles

/// How far back the ledger reaches, and whether its size keeps it from reaching its age.
package struct LedgerReach: Sendable, Equatable {
    /// The time of one of its oldest lines. Nil if it is empty.
    package var since: Timestamp?
    package var octets = 0
    /// The setting, or less on a small disk.
    package var octetsMost: Int
    package var age: Duration
    package var isLimitedByDisk = false
    /// One more table may displace the oldest.
    var isFull = false

    /// Whether lines are dropped for lack of space before they have reached `age`.
    package func isShort(now: Timestamp) -> Bool {
        guard isFull, let since, octets > 0 else { return false }
        return (now - since) / age < Double(octets) / Double(octetsMost)
    }

    /// How far it will reach when it is full, at the rate so far. Nil until it is half full, because a burst would mislead.
    package func expectedReach(now: Timestamp) -> Duration? {
        guard let since, 2 * octets >= octetsMost else { return nil }
        return (now - since) * (Double(octetsMost) / Double(octets))
    }
}

extension RocksQueue {
    /// Does not touch the disk.
    package var ledgerReach: LedgerReach {
        var reach = LedgerReach(
            octetsMost: options.ledgerOctets, age: options.ledgerAge,
            isLimitedByDisk: options.isLedgerLimitedByDisk)
        _ = try? database.read { (database) throws(DatabaseError) in
            reach.octets = database.property("rocksdb.live-sst-files-size", .ledger)
            reach.isFull = reach.octets + options.ledgerBufferOctets > options.ledgerOctets
            // The first key of a table can be that of a line which another member wrote long before a handover.
            if let table = database.oldestLedgerTable {
                reach.since = (reach.isFull ? table.last : table.first).withUnsafeBytes(Key.time(ofLedger:))
                return
            }
            try database.walk(.ledger) { key, _ in
                reach.since = Key.time(ofLedger: key)
                return false
            }
        }
        return reach
    }
}
