import Glibc
package import MailValues
package import QueueEngine
import StoreFiles

extension RocksQueue {
    /// The messages with a ledger line that contains these octets, oldest first.
    ///
    /// Each such line must match `terms`. Without terms or without the index, this reads the whole ledger.
    package func ids(
        withLedgerText text: [UInt8], matching terms: [Term] = []
    ) throws(StoreError) -> [QueueID] {
        var ids: [QueueID] = []
        func collect(_ id: QueueID, _ line: UnsafeRawBufferPointer) -> Bool {
            if id != ids.last, Self.contains(text, in: line) { ids.append(id) }
            return true
        }
        let end = QueueID(high: .max, low: .max)
        let isServed = terms.isEmpty ? false : try ledger(before: end, matching: terms, collect)
        if !isServed { try ledger(before: end, collect) }
        return ids.reversed()
    }

    /// Shows the ledger lines of the messages before an id to `body`, last first, until it returns false.
    package func ledger(
        before id: QueueID, _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        try reading { database throws(DatabaseError) in
            let scan = try LedgerScan(before: id, in: database, mayFlush: space.mayTakeMail)
            while let entry = try scan.next(in: database) {
                guard entry.line.withUnsafeBytes({ body(entry.key.id, $0) }) else { return }
            }
        }
    }

    private static func contains(_ text: [UInt8], in octets: UnsafeRawBufferPointer) -> Bool {
        guard let first = text.first, var place = octets.baseAddress else { return text.isEmpty }
        let end = place + octets.count
        while end - place >= text.count, let found = memchr(place, CInt(first), end - place - text.count + 1)
        {
            if memcmp(found, text, text.count) == 0 { return true }
            place = UnsafeRawPointer(found) + 1
        }
        return false
    }
}
