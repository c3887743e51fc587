import CZstd
import Synchronization

/// Compresses the content of a message into one Zstandard frame, and back.
package enum PackedContent {
    /// Smaller content saves too little. Larger content would keep an event loop busy for milliseconds.
    package static let sizes = (16 << 10)...(512 << 10)
    private static let sampleOctets = 4 << 10

    /// One thread at a time uses it.
    private final class Compressor: @unchecked Sendable {
        private let raw = ZSTD_createCCtx()

        deinit { ZSTD_freeCCtx(raw) }

        /// Nil unless it saves a sixteenth.
        func frame(of octets: [UInt8], level: Int32) -> [UInt8]? {
            guard let raw else { return nil }
            let room = octets.count - octets.count / 16
            return withUnsafeTemporaryAllocation(byteCount: room, alignment: 1) { buffer in
                let size = ZSTD_compressCCtx(raw, buffer.baseAddress, room, octets, octets.count, level)
                return ZSTD_isError(size) == 0
                    ? [UInt8](UnsafeRawBufferPointer(rebasing: buffer[..<size])) : nil
            }
        }
    }

    /// At most one for each thread that packs.
    private static let idle = Mutex<[Compressor]>([])

    /// Nil if packing does not pay.
    package static func pack(_ pieces: [[UInt8]]) -> [UInt8]? {
        let size = pieces.reduce(0) { $0 + $1.count }
        guard sizes.contains(size) else { return nil }
        let compressor = idle.withLock { $0.popLast() } ?? Compressor()
        defer { idle.withLock { $0.append(compressor) } }
        // A negative level only looks for repetitions, so an attachment in Base64 fails quickly.
        let sample = octets(size / 2..<size / 2 + sampleOctets, of: pieces)
        guard compressor.frame(of: sample, level: -1) != nil else { return nil }
        return compressor.frame(of: octets(0..<size, of: pieces), level: 1)
    }

    /// Nil if the frame is damaged, or its content is larger than `sizes` allows.
    package static func unpack(_ frame: UnsafeRawBufferPointer) -> [UInt8]? {
        // The library's error values are above every size.
        let size = Int(clamping: ZSTD_getFrameContentSize(frame.baseAddress, frame.count))
        guard (1...sizes.upperBound).contains(size) else { return nil }
        var content = [UInt8](repeating: 0, count: size)
        return ZSTD_decompress(&content, size, frame.baseAddress, frame.count) == size ? content : nil
    }

    private static func octets(_ range: Range<Int>, of pieces: [[UInt8]]) -> [UInt8] {
        var (result, start) = ([UInt8](), 0)
        result.reserveCapacity(range.count)
        for piece in pieces {
            result += piece[(range.lowerBound - start..<range.upperBound - start).clamped(to: piece.indices)]
            start += piece.count
        }
        return result
    }
}
