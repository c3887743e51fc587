import CZstd

/// Decompresses Zstandard, which the tables of the ledger have in store format 2.
enum ZstdBlock {
    /// The size of the result as a number, then one frame.
    static func decoded(_ octets: UnsafeRawBufferPointer) -> [UInt8]? {
        var reader = OctetReader(octets)
        guard let size = reader.size(), size <= LZ4Block.octetsLargest,
            let frame = reader.take(octets.count - reader.offset)
        else { return nil }
        var output = [UInt8](repeating: 0, count: size)
        return ZSTD_decompress(&output, size, frame.baseAddress, frame.count) == size ? output : nil
    }
}
