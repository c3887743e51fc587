import MailValues

/// UTF-8 as a string of JSON. It is valid only as long as its octets.
struct JSONText {
    private let octets: UnsafeBufferPointer<UInt8>
    /// With escapes and quotation marks.
    let octetCount: Int

    init(_ octets: UnsafeBufferPointer<UInt8>) {
        self.octets = octets
        octetCount = 2 + (Self.isPlain(octets) ? octets.count : octets.reduce(0) { $0 + Self.width(of: $1) })
    }

    func write(to writer: inout OctetWriter) {
        writer.put(0x22)
        if octetCount == octets.count + 2 {
            writer.put(octets)
        } else {
            for octet in octets { Self.write(octet, to: &writer) }
        }
        writer.put(0x22)
    }

    /// RFC 8259 §7. DEL needs no escape there, but terminals treat it as a control character.
    private static func isSpecial(_ octet: UInt8) -> Bool {
        octet < 0x20 || octet == 0x22 || octet == 0x5C || octet == 0x7F
    }

    private static func shortEscape(of octet: UInt8) -> UInt8? {
        switch octet {
        case 0x22, 0x5C: octet
        case 0x0A: 0x6E
        case 0x0D: 0x72
        case 0x09: 0x74
        default: nil
        }
    }

    private static func width(of octet: UInt8) -> Int {
        !isSpecial(octet) ? 1 : shortEscape(of: octet) != nil ? 2 : 6
    }

    private static func write(_ octet: UInt8, to writer: inout OctetWriter) {
        guard isSpecial(octet) else { return writer.put(octet) }
        writer.put(0x5C)
        if let letter = shortEscape(of: octet) { return writer.put(letter) }
        writer.put("u00")
        writer.put(0x30 + octet >> 4)
        writer.put(octet & 15 < 10 ? 0x30 + octet & 15 : 0x57 + octet & 15)
    }

    private static func isPlain(_ octets: UnsafeBufferPointer<UInt8>) -> Bool {
        guard octets.count >= 8 else { return !octets.contains(where: isSpecial) }
        let raw = UnsafeRawBufferPointer(octets)
        // The last eight overlap the ones before, so that no octet is tested alone.
        let last = octets.count &- 8
        var found = holdsSpecial(raw.loadUnaligned(fromByteOffset: last, as: UInt64.self))
        var index = 0
        while index < last {
            found = found || holdsSpecial(raw.loadUnaligned(fromByteOffset: index, as: UInt64.self))
            index &+= 8
        }
        return !found
    }

    /// Whether one of eight octets is special. A borrow can mark the wrong octet, but never changes the answer.
    @inline(__always)
    private static func holdsSpecial(_ eight: UInt64) -> Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        @inline(__always)
        func zeros(_ x: UInt64) -> UInt64 { (x &- ones) & ~x }
        let controls = (eight &- (ones &* 0x20)) & ~eight
        return
            (controls | zeros(eight ^ (ones &* 0x22)) | zeros(eight ^ (ones &* 0x5C))
            | zeros(eight ^ (ones &* 0x7F)))
            & (ones &* 0x80) != 0
    }
}
