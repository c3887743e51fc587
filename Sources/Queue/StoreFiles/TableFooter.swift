/// The end of a table: its format, and where the other parts are.
///
/// Format 5: the kind of checksum (1 octet), the places of the metaindex and of the index, padding, the format (4) and
/// a magic number (8). Format 6 has instead of the places: a second magic number, a checksum over the footer, the salt
/// of all checksums, and the length of the metaindex (4 octets each). There the metaindex names the index.
package struct TableFooter {
    package static let octets = 53
    /// Every RocksDB that Chappe runs with reads this format, and so does every release of Chappe.
    package static let formatWritten: UInt32 = 5
    /// Release 0.2.0 left the choice to the library, and RocksDB 9 chose this one.
    private static let formatSalted: UInt32 = 6
    /// RocksDB counts its formats one by one. A number outside this range is damage.
    private static let formatsPossible: ClosedRange<UInt32> = 1...255
    package static let crc32c: UInt8 = 1
    private static let magic: UInt64 = 0x88E2_41B7_85F4_CFF7
    private static let secondMagic: UInt32 = 0x007A_003E

    package let format: UInt32
    let checksumKind: UInt8
    let metaIndex: TableBlock.Handle
    /// Nil if the metaindex names it.
    let index: TableBlock.Handle?
    private let salt: UInt32

    /// - Parameter offset: where `footer` begins in its file.
    package init(_ footer: UnsafeRawBufferPointer, at offset: Int) throws(TableFile.Fault) {
        let damage = TableFile.Fault.damaged("its footer is damaged")
        var (reader, end) = (OctetReader(footer), OctetReader(footer, at: Self.octets - 12))
        guard let kind = reader.octet(), let format = end.fixed32(), end.fixed64() == Self.magic,
            Self.formatsPossible.contains(format)
        else { throw damage }
        (self.format, checksumKind) = (format, kind)
        switch format {
        case Self.formatWritten:
            guard let metaIndex = TableBlock.Handle(&reader), let index = TableBlock.Handle(&reader) else {
                throw damage
            }
            (self.metaIndex, self.index, salt) = (metaIndex, index, 0)
        case Self.formatSalted:
            guard reader.fixed32() == Self.secondMagic, let checksum = reader.fixed32(),
                let salt = reader.fixed32(), let length = reader.fixed32().map(Int.init),
                length <= offset - TableBlock.trailerOctets
            else { throw damage }
            metaIndex = TableBlock.Handle(offset: offset - TableBlock.trailerOctets - length, octets: length)
            (index, self.salt) = (nil, salt)
            var covered = [UInt8](footer)
            covered.replaceSubrange(5..<9, with: [0, 0, 0, 0])
            let computed = covered.withUnsafeBytes { CRC32C.masked(of: $0) } &+ addend(at: offset)
            guard kind != Self.crc32c || computed == checksum else { throw damage }
        default:
            throw .unsupported("it has table format \(format), and this version reads formats 5 and 6")
        }
    }

    /// What is added to the checksum of the block at `offset`, so that a block in the wrong place is noticed.
    func addend(at offset: Int) -> UInt32 {
        salt == 0
            ? 0 : salt ^ (UInt32(truncatingIfNeeded: offset) &+ UInt32(truncatingIfNeeded: offset >> 32))
    }
}
