import MailValues

/// The key of a ledger line, which sorts like its octets.
struct LedgerKey: Comparable {
    let id: QueueID
    /// The last 16 octets: four of the id, the time and a counter.
    let order: UInt128

    var time: Timestamp { Timestamp(milliseconds: Int64(truncatingIfNeeded: order >> 32)) }

    var octets: [UInt8] {
        id.octets + withUnsafeBytes(of: order.bigEndian) { Array($0.suffix(Key.ledgerOctets - Key.idOctets)) }
    }

    static func < (left: Self, right: Self) -> Bool { (left.id, left.order) < (right.id, right.order) }
}

extension LedgerKey {
    init?(_ octets: UnsafeRawBufferPointer) {
        guard octets.count == Key.ledgerOctets, let id = Key.id(octets) else { return nil }
        self.init(id: id, order: UInt128(bigEndian: octets.suffix(16).loadUnaligned(as: UInt128.self)))
    }
}
