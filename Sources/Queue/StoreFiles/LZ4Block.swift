/// Decompresses LZ4, which RocksDB uses for the tables of the ledger.
enum LZ4Block {
    /// A block of ours is at most 256 KiB, or one value more; what claims to be larger is not believed.
    static let octetsLargest = 16 << 20

    /// The size of the result as a number, then sequences: literals, and a distance back to what is repeated.
    static func decoded(_ octets: UnsafeRawBufferPointer) -> [UInt8]? {
        var reader = OctetReader(octets)
        guard let size = reader.size(), size <= octetsLargest else { return nil }
        var output = [UInt8](repeating: 0, count: size)
        return output.withUnsafeMutableBytes { decode(&reader, into: $0) } ? output : nil
    }

    private static func decode(
        _ reader: inout OctetReader, into output: UnsafeMutableRawBufferPointer
    ) -> Bool {
        var count = 0
        func append(_ octets: UnsafeRawBufferPointer) {
            UnsafeMutableRawBufferPointer(rebasing: output[count...]).copyMemory(from: octets)
            count += octets.count
        }
        while let token = reader.octet() {
            guard let literals = length(Int(token >> 4), &reader), let text = reader.take(literals),
                count + literals <= output.count
            else { return false }
            append(text)
            // The last sequence has no match.
            if reader.isAtEnd { break }
            guard let low = reader.octet(), let high = reader.octet(),
                let match = length(Int(token & 15), &reader)
            else { return false }
            let (start, end) = (count - (Int(high) << 8 | Int(low)), count + match + 4)
            guard start >= 0, start < count, end <= output.count else { return false }
            // What is repeated may reach into its own repetition.
            while count < end { append(.init(rebasing: output[start..<min(count, start + end - count)])) }
        }
        return count == output.count
    }

    private static func length(_ first: Int, _ reader: inout OctetReader) -> Int? {
        guard first == 15 else { return first }
        var length = 15
        while let octet = reader.octet() {
            length += Int(octet)
            if octet < 255 { return length }
            if length > octetsLargest { return nil }
        }
        return nil
    }
}
