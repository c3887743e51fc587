/// A text as lower-case words between single spaces, so that line breaks and punctuation do not hide a phrase.
///
/// Words with an `@` are left out: an address such as spam@example.org says nothing about the cause.
struct Words: Sendable, Equatable {
    private var octets: [UInt8] = [0x20]

    init(_ text: some Collection<UInt8>) {
        for word in text.split(whereSeparator: { $0 <= 0x20 }) where !word.contains(0x40) {
            for octet in word {
                if (0x61...0x7A).contains(octet | 0x20) || (0x30...0x39).contains(octet) {
                    octets.append(octet | 0x20)
                } else if octets.last != 0x20 {
                    octets.append(0x20)
                }
            }
            if octets.last != 0x20 { octets.append(0x20) }
        }
    }

    /// Phrases that are separated by `|`.
    static func list(_ phrases: String) -> [Words] { phrases.split(separator: "|").map { Words($0.utf8) } }

    var isEmpty: Bool { octets.count == 1 }

    func contains(anyOf phrases: [Words]) -> Bool {
        phrases.contains { octets[...].index(of: $0.octets) != nil }
    }
}

extension ArraySlice<UInt8> {
    /// Where `pattern` first occurs. The pattern must be short and not empty.
    func index(of pattern: [UInt8]) -> Int? {
        var start = startIndex
        while start + pattern.count <= endIndex {
            if self[start] == pattern[0], self[start...].starts(with: pattern) { return start }
            start += 1
        }
        return nil
    }
}
