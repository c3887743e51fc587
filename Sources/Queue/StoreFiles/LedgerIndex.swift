package import MailValues

/// The index of one table of the ledger: a Bloom filter of `LedgerGrams` for each segment of about a hundred messages.
///
/// The file has a version, a label that identifies the table, the segments, and a CRC32C. A segment has its first and last
/// id, the numbers of its first and last block, and its filter. Numbers are little-endian.
package struct LedgerIndex {
    static let version: UInt8 = 1
    private static let filterOctets = 4096
    /// A hash sets two bits, so one absent n-gram in seven seems to be present.
    private static let bitsSetMost = 3 * filterOctets
    /// Bounds what a hit costs if all messages look alike.
    static let linesMost = 512
    /// Neighbours share a block, so a search reads up to this many candidates as one.
    private static let joinedMost = 8

    package struct Segment {
        package var first, last: QueueID
        package var blocks: Range<Int>
    }

    /// The segments that may have a matching line.
    package private(set) var candidates: [Segment] = []
    /// The lowest id of a searchable line.
    package private(set) var first = QueueID(high: .max, low: .max)

    /// Nil if the file is damaged, of another version or of another table.
    package init?(_ file: UnsafeRawBufferPointer, label: [UInt8], query: LedgerGrams.Query) {
        let body = UnsafeRawBufferPointer(rebasing: file.dropLast(4))
        var (reader, end) = (OctetReader(body), OctetReader(file, at: body.count))
        guard reader.octet() == Self.version, reader.take(label.count)?.elementsEqual(label) == true
        else { return nil }
        var joined = 0
        while !reader.isAtEnd {
            guard let low = Self.id(&reader), let high = Self.id(&reader), let start = reader.fixed32(),
                let last = reader.fixed32(), start <= last, let filter = reader.take(Self.filterOctets)
            else { return nil }
            first = min(first, low)
            func has(_ bit: UInt32) -> Bool { filter[Self.place(bit)] & 1 << (bit & 7) != 0 }
            guard query.matches({ has($0) && has($0 >> 16) }) else {
                joined = 0
                continue
            }
            let earlier = joined % Self.joinedMost > 0 ? candidates.popLast() : nil
            let blocks = min(earlier?.blocks.lowerBound ?? .max, Int(start))..<Int(last) + 1
            candidates.append(Segment(first: earlier?.first ?? low, last: high, blocks: blocks))
            joined += 1
        }
        guard end.fixed32() == CRC32C.masked(of: body) else { return nil }
    }

    /// Reads the whole table, and returns the content of its index file.
    package static func file(for table: TableFile, label: [UInt8]) throws(TableFile.Fault) -> [UInt8] {
        var (builder, grams) = (Builder(file: [version] + label), LedgerGrams())
        try lines(of: table, blocks: 0..<Int.max) { block, key, line in
            grams.read(line)
            var reader = OctetReader(key)
            guard grams.isSearchable, let id = Self.id(&reader) else { return }
            // A key is big-endian. `QueueID(octets:)` would make this loop three times as slow.
            builder.add(grams, id: QueueID(high: id.high.byteSwapped, low: id.low.byteSwapped), block: block)
        }
        builder.endSegment()
        builder.append(builder.file.withUnsafeBytes(CRC32C.masked))
        return builder.file
    }

    /// Every entry of the table, also a line that an erasure has replaced in a later one.
    package static func lines(
        of table: TableFile, blocks: Range<Int>,
        _ body: (_ block: Int, _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void
    ) throws(TableFile.Fault) {
        let handles = try table.dataBlocks()
        for number in blocks.clamped(to: handles.indices) {
            let isWhole = try table.block(handles[number], "the block").forEach { key, value in
                key.dropLast(8).withUnsafeBytes { body(number, $0, value) }
            }
            guard isWhole else { throw .damaged("a block does not parse") }
        }
    }

    private static func place(_ bit: UInt32) -> Int { Int(bit >> 3) % filterOctets }

    private static func id(_ reader: inout OctetReader) -> QueueID? {
        guard let high = reader.fixed64(), let low = reader.fixed64() else { return nil }
        return QueueID(high: high, low: low)
    }

    private struct Builder {
        var file: [UInt8]
        var filter = [UInt8](repeating: 0, count: filterOctets)
        var segment: Segment?
        var count = (bits: 0, lines: 0)

        mutating func add(_ grams: LedgerGrams, id: QueueID, block: Int) {
            segment = Segment(
                first: segment?.first ?? id, last: id, blocks: (segment?.blocks.first ?? block)..<block + 1)
            for hash in grams.hashes {
                set(hash)
                set(hash >> 16)
            }
            if grams.matchesAll { filter = Array(repeating: 0xFF, count: filterOctets) }
            count.lines += 1
            if count.bits >= bitsSetMost || count.lines >= linesMost { endSegment() }
        }

        mutating func set(_ bit: UInt32) {
            count.bits += Int(~filter[place(bit)] >> (bit & 7) & 1)
            filter[place(bit)] |= 1 << (bit & 7)
        }

        mutating func endSegment() {
            guard let segment else { return }
            append(segment.first.high, segment.first.low, segment.last.high, segment.last.low)
            append(UInt32(segment.blocks.lowerBound), UInt32(segment.blocks.upperBound - 1))
            file += filter
            self = Builder(file: file)
        }

        mutating func append<Number: FixedWidthInteger>(_ numbers: Number...) {
            numbers.map { $0.littleEndian }.withUnsafeBytes { file += $0 }
        }
    }
}
