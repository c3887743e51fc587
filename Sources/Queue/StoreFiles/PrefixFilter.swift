import MailValues

/// The Bloom filter that RocksDB writes into a table from format 5 on, for the first five octets of the keys.
///
/// It has parts of 64 octets, then the octets 255, 0, the number of bits that a key sets, 0 and 0.
struct PrefixFilter: Sendable {
    private static let (partOctets, trailerOctets) = (64, 5)

    private let octets: [UInt8]
    private let partCount: UInt64
    private let probeCount: UInt8

    /// Nil for any other kind of filter.
    init?(_ octets: [UInt8]) {
        let size = octets.count - Self.trailerOctets
        guard size > 0, size.isMultiple(of: Self.partOctets) else { return nil }
        (self.octets, partCount, probeCount) = (octets, UInt64(size / Self.partOctets), octets[size + 2])
        guard (1...30).contains(probeCount), octets[size...] == [255, 0, probeCount, 0, 0] else { return nil }
    }

    /// The low half of the hash chooses a part, and the high half the bits in it.
    func mayContain(_ id: QueueID) -> Bool {
        let hash = Self.hash(of: id)
        let part = Int((hash & 0xFFFF_FFFF) * partCount / (1 << 32)) * Self.partOctets
        var choice = UInt32(hash >> 32)
        for _ in 0..<probeCount {
            let bit = Int(choice >> 23)
            let mask: UInt8 = 1 << (bit % 8)
            guard octets[part + bit / 8] & mask != 0 else { return false }
            choice &*= 0x9E37_79B9
        }
        return true
    }

    /// The early form of XXH3 that the file format prescribes, for five octets.
    private static func hash(of id: QueueID) -> UInt64 {
        func mixed(_ value: UInt64, _ shift: UInt64) -> UInt64 { value ^ value >> shift }
        let key = id.high.byteSwapped
        let word = (key & 0xFFFF_FFFF | (key >> 8) << 32) ^ 0xBE4B_A423_396C_FEB8
        let start = mixed(word, 51) &* 0x9E37_79B1 &+ 5
        return mixed(mixed(mixed(start, 47) &* 0xC2B2_AE3D_27D4_EB4F, 37) &* 0x1656_67B1_9E37_79F9, 32)
    }
}
