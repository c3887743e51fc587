package import MailValues
package import QueueEngine
import StoreFiles

extension RocksQueue {
    package func envelope(_ id: QueueID) throws(StoreError) -> Envelope? {
        var reader = EnvelopeReader(epoch: epoch)
        var found: Envelope?
        try reading(id) { database throws(DatabaseError) in
            try database.walk(.envelope, from: id.octets, to: Key.end(of: id)) { key, value in
                reader.take(key, value) {
                    found = $0
                    return true
                }
            }
        }
        reader.finish {
            found = $0
            return true
        }
        if let damage = reader.damage { throw told(damage, id) }
        return found
    }

    package func contentPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8]? {
        let found = try reading(id) { database throws(DatabaseError) -> [UInt8]?? in
            try database.get(.content, Key.numbered(id, number)) { stored -> [UInt8]? in
                number == 0 ? FirstPiece(stored)?.octets : [UInt8](stored)
            }
        }
        guard let found else { return nil }
        guard let octets = found else { throw told("the content of \(id) cannot be decompressed", id) }
        return octets
    }

    /// A damaged envelope ends the scan with `damaged`, after those before it: what is not read must not be
    /// taken for not there.
    package func scan(_ body: (Envelope) -> Bool) throws(StoreError) {
        let before = health.statistics.waitingMessages
        var count = 0
        var reader = EnvelopeReader(epoch: epoch)
        var goesOn = true
        let counted: (Envelope) -> Bool = { envelope in
            count += 1
            goesOn = body(envelope)
            return goesOn
        }
        try withoutActuallyEscaping(counted) { counted throws(StoreError) in
            try reading { database throws(DatabaseError) in
                try database.walk(.envelope) { key, value in reader.take(key, value, counted) }
            }
            if goesOn { reader.finish(counted) }
        }
        if let damage = reader.damage { throw told(damage, nil) }
        if goesOn { health.counted(count, before: before) }
    }

    package func ledger(_ id: QueueID) throws(StoreError) -> [LedgerLine] {
        var lines: [LedgerLine] = []
        for entry in try reading(id, { database throws(DatabaseError) in try database.history(of: id) }) {
            do {
                let text = try entry.value.withUnsafeBytes { [UInt8](try StoredValue.body(of: $0)) }
                lines.append(LedgerLine(id: id, at: entry.key.time, line: text))
            } catch { throw told("ledger of \(id): \(error)", id) }
        }
        return lines
    }

    package func notes(
        under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StoreError) {
        let start = Key.notePrefix + prefix
        try values(
            in: .state, from: start, to: Key.end(ofPrefix: start), dropping: Key.notePrefix.count, body)
    }

    package func copyRecords(
        under prefix: [UInt8], from start: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StoreError) {
        try values(in: .copy, from: prefix + start, to: Key.end(ofPrefix: prefix), dropping: 0, body)
    }

    private func values(
        in family: Family, from start: [UInt8], to end: [UInt8], dropping count: Int,
        _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StoreError) {
        var damage: String?
        try withoutActuallyEscaping(body) { body throws(StoreError) in
            try reading { database throws(DatabaseError) in
                try database.walk(family, from: start, to: end) { key, value in
                    let name = [UInt8](key.dropFirst(count))
                    do throws(StoredValueError) {
                        return body(name, [UInt8](try StoredValue.body(of: value)))
                    } catch {
                        let shown = String(decoding: name, as: UTF8.self).printable(limit: 100)
                        damage = "note \(shown): \(error)"
                        return true
                    }
                }
            }
        }
        if let damage { throw told(damage, nil) }
    }

    /// Reads from the open database; damage is reported as such, never as absence, and the store's health
    /// tells of it.
    func reading<R>(
        _ id: QueueID? = nil, _ body: (Database) throws(DatabaseError) -> R
    ) throws(StoreError) -> R {
        let result: R?
        do throws(DatabaseError) {
            result = try database.read(body)
        } catch {
            guard error.isDamage else { throw .sick(detail: error.detail) }
            health.found(StoreFinding(file: error.fileName ?? "the store", detail: error.detail, id: id))
            throw .damaged(detail: error.detail)
        }
        guard let result else { throw .sick(detail: "the store is not open") }
        return result
    }

    private func told(_ damage: String, _ id: QueueID?) -> StoreError {
        health.found(StoreFinding(file: "the store", detail: damage, id: id))
        return .damaged(detail: damage)
    }
}
