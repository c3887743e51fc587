/// Writes numbers with seven bits in each octet, the lowest first, and texts after their length.
struct FigureWriter {
    var octets: [UInt8] = []

    mutating func put(_ number: Int) {
        var rest = UInt(bitPattern: number)
        while rest >= 0x80 {
            octets.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        octets.append(UInt8(rest))
    }

    mutating func put(_ text: String) {
        put(text.utf8.count)
        octets += text.utf8
    }
}

/// Reads what a `FigureWriter` has written. Any input is safe.
struct FigureReader {
    /// Repairing invalid UTF-8 makes a text longer, so the limit applies afterwards.
    static let textOctetsLongest = 255

    var rest: ArraySlice<UInt8>

    /// It is never negative.
    mutating func number() -> Int? {
        var value = 0
        for shift in stride(from: 0, to: 63, by: 7) {
            guard let octet = rest.popFirst() else { return nil }
            value |= Int(octet & 0x7F) << shift
            if octet < 0x80 { return value }
        }
        return nil
    }

    mutating func text() -> String? {
        guard let count = number(), count <= rest.count else { return nil }
        let text = String(decoding: rest.prefix(count), as: UTF8.self)
        rest = rest.dropFirst(count)
        return text.utf8.count <= Self.textOctetsLongest ? text : nil
    }
}
