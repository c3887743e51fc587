/// Makes the octets of a message fit for DATA (RFC 5321 §4.5.2): a dot at the beginning of a line is doubled,
/// and no CR or LF stands alone.
///
/// The content is in that shape already, but for the dots. Were it not, two servers could see different ends
/// in it: so the encoder does not believe it, and mends what would break.
struct DataEncoder: Sendable {
    /// The octet before the next piece; the content begins like a line.
    private var previous: UInt8 = 0x0A

    /// The piece itself wherever nothing in it has to change, which is nearly always.
    mutating func encode(_ piece: [UInt8]) -> [UInt8] {
        guard let last = piece.last else { return piece }
        let isFit = piece.withUnsafeBytes { LineEnds.areClean($0, after: previous) }
        let encoded = isFit ? piece : mended(piece)
        previous = last
        return encoded
    }

    /// What ends the message: a line with one dot, begun where a line begins.
    func ending() -> [UInt8] {
        switch previous {
        case 0x0A: Self.finalDot
        case 0x0D: Self.finalDotAfterCR
        default: Self.finalDotAfterText
        }
    }

    private static let finalDot: [UInt8] = [0x2E, 0x0D, 0x0A]
    private static let finalDotAfterCR: [UInt8] = [0x0A, 0x2E, 0x0D, 0x0A]
    private static let finalDotAfterText: [UInt8] = [0x0D, 0x0A, 0x2E, 0x0D, 0x0A]

    private func mended(_ piece: [UInt8]) -> [UInt8] {
        var encoded: [UInt8] = []
        encoded.reserveCapacity(piece.count + piece.count / 32 + 16)
        var before = previous
        // Most of a piece is clean, also if some lines begin with a dot. `areClean` is fastest for 1 + 16 n octets.
        let blockOctets = 257
        piece.withUnsafeBytes { octets in
            for start in stride(from: 0, to: octets.count, by: blockOctets) {
                let block = UnsafeRawBufferPointer(
                    rebasing: octets[start..<min(start + blockOctets, octets.count)])
                if LineEnds.areClean(block, after: before) {
                    encoded.append(contentsOf: block.assumingMemoryBound(to: UInt8.self))
                    before = block[block.count - 1]
                    continue
                }
                for octet in block {
                    if octet == 0x0A {
                        if before != 0x0D { encoded.append(0x0D) }
                    } else if before == 0x0D {
                        encoded.append(0x0A)
                        if octet == 0x2E { encoded.append(0x2E) }
                    } else if octet == 0x2E && before == 0x0A {
                        encoded.append(0x2E)
                    }
                    encoded.append(octet)
                    before = octet
                }
            }
        }
        return encoded
    }
}
