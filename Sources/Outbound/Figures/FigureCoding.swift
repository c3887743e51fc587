import MailValues

/// Writes numbers as varints, and texts after their length.
struct FigureWriter {
    var octets: [UInt8] = []

    mutating func put(_ number: Int) { Varint.append(UInt64(truncatingIfNeeded: number), to: &octets) }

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
    mutating func number() -> Int? { Varint.take(from: &rest).flatMap { Int(exactly: $0) } }

    mutating func text() -> String? {
        guard let count = number(), count <= rest.count else { return nil }
        let text = String(decoding: rest.prefix(count), as: UTF8.self)
        rest = rest.dropFirst(count)
        return text.utf8.count <= Self.textOctetsLongest ? text : nil
    }
}
