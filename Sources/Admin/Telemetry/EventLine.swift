/// Looks into an encoded event without parsing it.
package enum EventLine {
    /// Every line starts with `{"at":"2026-01-31T08:00:00.000+00:00","kind":"`.
    @inlinable package static var timeOffset: Int { 7 }
    @inlinable package static var timeOctets: Int { 29 }
    @inlinable package static var kindOffset: Int { 46 }

    @inlinable
    package static func has(kind: StaticString, _ line: UnsafeRawBufferPointer) -> Bool {
        let end = kindOffset + kind.utf8CodeUnitCount
        return line.count > end && line[end] == 0x22
            && kind.withUTF8Buffer { line[kindOffset..<end].elementsEqual($0) }
    }

    package static func kind(of line: [UInt8]) -> EventKind? {
        EventKind(
            rawValue: String(decoding: line.dropFirst(kindOffset).prefix { $0 != 0x22 }, as: UTF8.self))
    }

    /// The time in UTC, as the line has it.
    package static func timeText(of line: [UInt8]) -> String {
        String(decoding: line.dropFirst(timeOffset).prefix(timeOctets), as: UTF8.self)
    }

    package static func has(field name: StaticString, _ line: UnsafeRawBufferPointer) -> Bool {
        rest(after: name, in: line) != nil
    }

    /// The value of a field that is a text, a number or a flag. A text ends at its first quotation mark.
    package static func value(_ name: StaticString, in line: [UInt8]) -> String? {
        line.withUnsafeBytes { value(name, in: $0) }
    }

    package static func value(_ name: StaticString, in line: UnsafeRawBufferPointer) -> String? {
        guard let rest = rest(after: name, in: line) else { return nil }
        let value =
            rest.first == 0x22
            ? rest.dropFirst().prefix { $0 != 0x22 } : rest.prefix { $0 != 0x2C && $0 != 0x7D }
        return String(decoding: UnsafeRawBufferPointer(rebasing: value), as: UTF8.self)
    }

    /// The whole text of a field, without its escapes. Of a list, the first text.
    package static func text(_ name: StaticString, in line: [UInt8]) -> String? {
        line.withUnsafeBytes { line in
            guard var rest = rest(after: name, in: line)?.drop(while: { $0 == 0x5B }), rest.popFirst() == 0x22
            else { return nil }
            if let end = rest.firstIndex(where: { $0 == 0x22 || $0 == 0x5C }), rest[end] == 0x22 {
                return String(decoding: UnsafeRawBufferPointer(rebasing: rest[..<end]), as: UTF8.self)
            }
            var octets: [UInt8] = []
            while let octet = rest.popFirst(), octet != 0x22 {
                guard octet == 0x5C, let mark = rest.popFirst() else {
                    octets.append(octet)
                    continue
                }
                switch mark {
                case 0x6E: octets.append(0x0A)
                case 0x72: octets.append(0x0D)
                case 0x74: octets.append(0x09)
                case 0x75:
                    octets.append(UInt8(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16) ?? 0x3F)
                    rest = rest.dropFirst(4)
                default: octets.append(mark)
                }
            }
            return String(decoding: octets, as: UTF8.self)
        }
    }

    /// The number of texts in a field that is a list.
    package static func count(of name: StaticString, in line: [UInt8]) -> Int {
        line.withUnsafeBytes { line in
            var (marks, isEscaped) = (0, false)
            for octet in rest(after: name, in: line) ?? line[..<0] {
                if octet == 0x5D, marks.isMultiple(of: 2) { break }
                if octet == 0x22, !isEscaped { marks += 1 }
                isEscaped = octet == 0x5C && !isEscaped
            }
            return marks / 2
        }
    }

    private static func rest(
        after name: StaticString, in line: UnsafeRawBufferPointer
    ) -> Slice<UnsafeRawBufferPointer>? {
        let (mark, length) = (name.utf8Start, name.utf8CodeUnitCount)
        // A text cannot contain `,"`, because its quotation marks are escaped.
        let start = 0x222C | UInt32(mark[0]) << 16
        let end = line.count - length - 4
        var index = 0
        while index < end {
            index = skip(from: index, toCommaBefore: mark[0], in: line)
            guard index < end else { break }
            defer { index += 1 }
            let next = UInt32(littleEndian: line.loadUnaligned(fromByteOffset: index, as: UInt32.self))
            guard next & 0xFF_FFFF == start, line[index + length + 2] == 0x22,
                line[index + length + 3] == 0x3A,
                (0..<length).allSatisfy({ line[index + 2 + $0] == mark[$0] })
            else { continue }
            return line[(index + length + 4)...]
        }
        return nil
    }

    /// Passes eight octets at a time, up to a comma that has `first` two octets later, or nearly to the end.
    private static func skip(
        from start: Int, toCommaBefore first: UInt8, in line: UnsafeRawBufferPointer
    ) -> Int {
        func word(_ index: Int) -> UInt64 {
            UInt64(littleEndian: line.loadUnaligned(fromByteOffset: index, as: UInt64.self))
        }
        let ones: UInt64 = 0x0101_0101_0101_0101
        let (commas, firsts, last) = (ones &* 0x2C, ones &* UInt64(first), line.count - 10)
        var index = start
        while index <= last {
            let difference: UInt64 = (word(index) ^ commas) | (word(index &+ 2) ^ firsts)
            // The lowest bit that remains is in the first octet that is zero.
            let zeros: UInt64 = (difference &- ones) & ~difference & (ones << 7)
            if zeros != 0 { return index + zeros.trailingZeroBitCount / 8 }
            index &+= 8
        }
        return index
    }

    /// Whether a reception is that of a message from one of our own clients.
    package static func isFromOwnClient(_ line: [UInt8]) -> Bool {
        guard let right = value("right", in: line) else { return false }
        return ["account ", "network ", "certificate ", "shared "].contains(where: right.hasPrefix)
    }
}
