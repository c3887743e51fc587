internal import CZlib
internal import CZstd
import MailValues
import MilterAndSpamdProtocols

/// Unpacks a message that a client has compressed. Only the pages of the buffer that get filled use memory.
enum Decompression {
    static func zlib(_ octets: [UInt8], octetsMost: Int) throws(NeighbourFailure) -> [UInt8] {
        try unpacked(octetsMost) { buffer in
            var count = uLongf(buffer.count)
            return uncompress(buffer.baseAddress, &count, octets, uLong(octets.count)) == Z_OK
                ? Int(count) : nil
        }
    }

    static func zstd(_ octets: [UInt8], octetsMost: Int) throws(NeighbourFailure) -> [UInt8] {
        try unpacked(octetsMost) { buffer in
            let count = ZSTD_decompress(buffer.baseAddress, buffer.count, octets, octets.count)
            return ZSTD_isError(count) == 0 ? count : nil
        }
    }

    private static func unpacked(
        _ octetsMost: Int, by unpack: (UnsafeMutableBufferPointer<UInt8>) -> Int?
    ) throws(NeighbourFailure) -> [UInt8] {
        let buffer = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: octetsMost)
        defer { buffer.deallocate() }
        guard let count = unpack(buffer) else {
            throw NeighbourFailure("the compressed message is damaged, or larger than \(octetsMost) bytes")
        }
        return Array(buffer[..<count])
    }
}
