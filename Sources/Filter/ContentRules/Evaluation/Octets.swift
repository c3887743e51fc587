import MailValues

extension UInt8 {
    var isDigit: Bool { self &- 0x30 < 10 }
    var isLowercase: Bool { self &- 0x61 < 26 }
    var isUppercase: Bool { self &- 0x41 < 26 }
    var isLetter: Bool { (self | 0x20).isLowercase }
    var isAlphanumeric: Bool { isLetter || isDigit }
    var isContinuation: Bool { self & 0xC0 == 0x80 }
    var lowercased: UInt8 { isUppercase ? self | 0x20 : self }
}

extension String {
    /// The most characters in one piece of evidence.
    static let excerptLongest = 100

    var isASCII: Bool { withOctets { $0.reduce(0, |) < 0x80 } }

    /// The start of the text, on one line.
    var excerpt: String {
        if utf8.count <= Self.excerptLongest, withOctets({ $0.allSatisfy { $0 >= 0x20 } }) { return self }
        return String(
            UnicodeScalarView(unicodeScalars.prefix(Self.excerptLongest).map { $0 < " " ? " " : $0 }))
    }

    /// Whether the text contains `part`, ignoring ASCII case.
    func includes(_ part: String) -> Bool { withOctets { $0.includes(part) } }
}

extension RandomAccessCollection<UInt8> where Index == Int {
    var text: String { String(decoding: self, as: UTF8.self) }

    /// Whether the octets contain `part`, ignoring ASCII case.
    func includes(_ part: String) -> Bool {
        part.withOctets { part in
            guard !part.isEmpty, count >= part.count else { return false }
            return (startIndex..<endIndex - part.count + 1).contains { start in
                part.indices.allSatisfy { self[start + $0].lowercased == part[$0].lowercased }
            }
        }
    }
}

extension ArraySlice<UInt8> {
    /// The text in `range`. For an empty range, the nearby text of the same line.
    func context(of range: Range<Int>) -> String {
        guard range.isEmpty else { return self[range].text }
        if count <= String.excerptLongest { return text }
        let before = self[..<range.lowerBound].suffix(50)
        let start = before.dropLast().lastIndex(of: 0x0A).map { $0 + 1 } ?? before.startIndex
        var end = self[range.upperBound...].prefix(25).prefix { $0 >= 0x20 }.endIndex
        while end < endIndex, self[end].isContinuation { end += 1 }
        return self[start..<end].drop(while: \.isContinuation).text
    }
}

extension [UInt8] {
    /// Appends UTF-8 text with one space for any white space, with plain apostrophes and without invisible
    /// characters, so that a phrase is found however it is wrapped. Returns the number of words.
    @discardableResult
    mutating func appendSearchable(_ text: [UInt8]) -> Int {
        let start = count
        self += text
        let (length, words) = withUnsafeMutableBytes { all in
            text.withUnsafeBytes { Self.copySearchable($0, to: .init(rebasing: all[start...])) }
        }
        removeLast(text.count - length)
        return words
    }

    /// `output` has the size of `text`.
    private static func copySearchable(
        _ text: UnsafeRawBufferPointer, to output: UnsafeMutableRawBufferPointer
    ) -> (length: Int, words: Int) {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let highBits = ones << 7
        var (read, write, spaceCount, wasSpace) = (0, 0, 0, 1)
        while read < text.count {
            // Printable ASCII with single spaces is copied eight octets at a time.
            if read &+ 8 <= text.count {
                let block = text.loadUnaligned(fromByteOffset: read, as: UInt64.self).littleEndian
                let spaces: UInt64 = ~(block &+ ones &* 0x5F) & highBits
                let afterSpace: UInt64 = spaces << 8 | UInt64(truncatingIfNeeded: wasSpace) << 7
                let unprintable: UInt64 = (block | (block &- ones << 5)) & highBits
                if unprintable | spaces & afterSpace == 0 {
                    output.storeBytes(of: block.littleEndian, toByteOffset: write, as: UInt64.self)
                    spaceCount &+= Int((spaces >> 7 &* ones) >> 56)
                    (read, write, wasSpace) = (read &+ 8, write &+ 8, Int(spaces >> 63))
                    continue
                }
            }
            let blockEnd = Swift.min(read &+ 8, text.count)
            while read < blockEnd {
                var octet = text[read]
                read &+= 1
                if octet >= 0xC2, let (plain, length) = replacement(text[(read - 1)...]) {
                    read &+= length - 1
                    guard let plain else { continue }
                    octet = plain
                }
                // No branch depends on the spaces, because the processor cannot predict them.
                let isSpace = octet <= 0x20 ? 1 : 0
                output[write] = Swift.max(octet, 0x20)
                write &+= 1 &- (isSpace & wasSpace)
                spaceCount &+= isSpace & ~wasSpace
                wasSpace = isSpace
            }
        }
        return (Swift.max(write - wasSpace, 0), spaceCount + 1 - wasSpace)
    }

    private static func replacement(_ rest: Slice<UnsafeRawBufferPointer>) -> (UInt8?, length: Int)? {
        switch rest.prefix(rest[rest.startIndex] < 0xE0 ? 2 : 3).reduce(0, { $0 << 8 | Int($1) }) {
        case 0xC2A0: (0x20, 2)
        case 0xC2AD, 0xCD8F: (nil, 2)
        case 0xE28080...0xE2808A, 0xE280AF: (0x20, 3)
        case 0xE2808B...0xE2808F, 0xE281A0...0xE281A4, 0xEFBBBF: (nil, 3)
        case 0xE28099: (0x27, 3)
        default: nil
        }
    }
}
