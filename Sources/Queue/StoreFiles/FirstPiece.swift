/// The stored form of piece 0 of a message or a copy.
///
/// It is either the octets themselves, or `mark`, a length, that many plain octets, and the rest as `PackedContent`.
/// Later pieces are always plain, because a sender chooses how they begin.
package struct FirstPiece {
    /// Neither a header section nor a line of the history begins so.
    package static let mark: [UInt8] = [0, 0xFF, 0x0A, 0x70, 0x61, 0x63, 0x6B, 1]

    package let plain: UnsafeRawBufferPointer
    package let packed: UnsafeRawBufferPointer

    /// The parts of the stored value.
    package static func stored(plain: [[UInt8]], packed: [UInt8]) -> [[UInt8]] {
        guard !packed.isEmpty || plain.joined().starts(with: mark) else { return plain }
        let length = UInt64(plain.reduce(0) { $0 + $1.count })
        return [withUnsafeBytes(of: length.littleEndian) { mark + $0 }] + plain + [packed]
    }

    /// It points into `stored`. Nil if that is damaged.
    package init?(_ stored: UnsafeRawBufferPointer) {
        guard stored.starts(with: Self.mark) else {
            (plain, packed) = (stored, UnsafeRawBufferPointer(start: nil, count: 0))
            return
        }
        var reader = OctetReader(stored, at: Self.mark.count)
        guard let length = reader.fixed64(), let start = reader.take(Int(clamping: length)) else {
            return nil
        }
        (plain, packed) = (start, UnsafeRawBufferPointer(rebasing: stored[reader.offset...]))
    }

    /// Nil if the packed part is damaged.
    package var octets: [UInt8]? {
        guard !packed.isEmpty else { return [UInt8](plain) }
        return PackedContent.unpack(packed).map { plain.isEmpty ? $0 : [UInt8](plain) + $0 }
    }
}
