/// Files between `begin 644 name` and `end` in plain text, as POSIX defines them for uuencode.
extension PackedFiles {
    static func hasUUEncoded(_ text: [UInt8]) -> Bool { nextHeading(in: text, from: 0) != nil }

    mutating func readUUEncoded(_ text: [UInt8]) {
        var index = 0
        while !isIncomplete, let name = Self.nextHeading(in: text, from: index) {
            var file = File(names: [String(decoding: name.trimmed, as: UTF8.self)])
            index = name.endIndex + 1
            while index < text.count, case let end = text.find("\n", from: index),
                Self.decode(line: text[index..<end], into: &file.content)
            {
                index = end + 1
            }
            if !file.content.isEmpty { add(file) }
        }
    }

    /// The name in the next line that begins a file.
    private static func nextHeading(in text: [UInt8], from start: Int) -> ArraySlice<UInt8>? {
        var index = start
        while index < text.count {
            let end = text.find("\n", from: index)
            if text.has("begin ", at: index), case let mode = text.skip(from: index + 6, while: \.isDigit),
                mode > index + 6, text.at(mode) == " "
            {
                return text[mode + 1..<end]
            }
            index = end + 1
        }
        return nil
    }

    /// The first character gives the number of octets. Mail servers may have removed the spaces at the end.
    private static func decode(line: ArraySlice<UInt8>, into content: inout [UInt8]) -> Bool {
        guard let first = line.trimmed.isEmpty ? nil : line.first, (0x20...0x60).contains(first) else {
            return line.trimmed.isEmpty
        }
        let length = Int((first - 0x20) & 63)
        let digits = line.dropFirst().prefix((length + 2) / 3 * 4).prefix { $0 != 0x0D }
        guard digits.allSatisfy({ (0x20...0x60).contains($0) }) else { return false }
        var (bits, bitCount, end) = (0, 0, content.count + length)
        for digit in digits {
            (bits, bitCount) = ((bits << 6 | Int((digit - 0x20) & 63)) & 0xFFFF, bitCount + 6)
            guard bitCount >= 8, content.count < end else { continue }
            bitCount -= 8
            content.append(UInt8(truncatingIfNeeded: bits >> bitCount))
        }
        // Padding must not make the file larger than its text.
        end = min(end, content.count + digits.count / 4)
        content += repeatElement(0, count: end - content.count)
        return true
    }
}
