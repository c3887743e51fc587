import CZlib

/// The encodings of streams (ISO 32000 §7.4).
enum PDFFilters {
    /// After an error, zlib returns what it has unpacked so far.
    static func inflate(_ stream: ArraySlice<UInt8>, limit: Int) -> [UInt8] {
        // Deflate shrinks data at most 1,032 times.
        let capacity = max(1, min(limit, stream.count * 1032))
        // The result must not keep this capacity: the address space of a worker process is limited.
        return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: capacity) { buffer in
            var length = uLongf(capacity)
            _ = uncompress(buffer.baseAddress, &length, Array(stream), uLong(stream.count))
            return Array(buffer.prefix(Int(length)))
        }
    }

    /// §7.4.3
    static func fromBase85(_ text: [UInt8]) -> [UInt8] {
        var (octets, group, count) = ([UInt8](), UInt32(0), 0)
        func add(_ digit: UInt8) {
            (group, count) = (group &* 85 &+ UInt32(digit), count + 1)
            guard count == 5 else { return }
            withUnsafeBytes(of: group.bigEndian) { octets += $0 }
            (group, count) = (0, 0)
        }
        for octet in text {
            if octet == UInt8(ascii: "~") { break }
            if octet == UInt8(ascii: "z") { octets += [0, 0, 0, 0] }
            if octet &- 0x21 < 85 { add(octet - 0x21) }
        }
        let missing = (5 - count) % 5
        for _ in 0..<missing { add(84) }
        return octets.dropLast(missing)
    }

    /// §7.4.4.4: each row begins with the number of a PNG filter.
    static func unpredicted(_ rows: [UInt8], rowOctets: Int, pixelOctets: Int) -> [UInt8] {
        var octets: [UInt8] = []
        var above = [UInt8](repeating: 0, count: rowOctets)
        for start in stride(from: 0, to: rows.count - rowOctets, by: rowOctets + 1) {
            var (row, index) = (Array(rows[start + 1...start + rowOctets]), 0)
            while rows[start] != 0, index < rowOctets {
                let isFirst = index < pixelOctets
                let (left, up) = (isFirst ? 0 : Int(row[index - pixelOctets]), Int(above[index]))
                let guess =
                    switch rows[start] {
                    case 1: left
                    case 2: up
                    case 3: (left + up) / 2
                    default: paeth(left, up, isFirst ? 0 : Int(above[index - pixelOctets]))
                    }
                row[index] &+= UInt8(truncatingIfNeeded: guess)
                index += 1
            }
            octets += row
            above = row
        }
        return octets
    }

    private static func paeth(_ left: Int, _ up: Int, _ corner: Int) -> Int {
        let (toLeft, toUp, toCorner) = (abs(up - corner), abs(left - corner), abs(left + up - 2 * corner))
        return toLeft <= toUp && toLeft <= toCorner ? left : toUp <= toCorner ? up : corner
    }
}
