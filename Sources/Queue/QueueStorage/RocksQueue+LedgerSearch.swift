import Glibc
package import MailValues
package import QueueEngine
import StoreFiles

extension RocksQueue {
    /// The messages with a ledger line that contains these octets, oldest first.
    ///
    /// Reads the whole ledger, some hundred megabytes a second: for people who ask, not for mail.
    package func ids(withLedgerText text: [UInt8]) throws(StoreError) -> [QueueID] {
        var ids: [QueueID] = []
        try reading { database throws(DatabaseError) in
            try database.walk(.ledger) { key, value in
                guard key.count == Key.ledgerOctets, Self.contains(text, in: value),
                    let id = QueueID(octets: key.prefix(Key.idOctets)), id != ids.last
                else { return true }
                ids.append(id)
                return true
            }
        }
        return ids
    }

    /// Shows the ledger lines of the messages before an id to `body`, last first, until it returns false.
    package func ledger(
        before id: QueueID, _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) {
        try reading { database throws(DatabaseError) in
            try database.walkBack(.ledger, before: id.octets) { key, value in
                guard key.count == Key.ledgerOctets, let id = Key.id(key),
                    let line = try? StoredValue.body(of: value)
                else { return true }
                return body(id, line)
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
