import MailValues

/// Takes a transfer encoding off octets that come in pieces (RFC 2045 §6), leniently: what is no code of it is passed
/// over in base64 (§6.8) and stands for itself in quoted-printable (§6.7).
struct TransferDecoder: Sendable {
    enum Encoding: Sendable, Equatable { case identity, base64, quotedPrintable }

    private enum Escape: Sendable {
        case none
        /// Behind `=`.
        case begun
        /// Behind `=` and this digit.
        case half(UInt8)
        /// Behind `=` and CR.
        case lineEnd
    }

    private let encoding: Encoding
    /// Letters of a group of base64 that is not whole yet.
    private var group: UInt32 = 0
    private var groupCount = 0
    private var escape = Escape.none
    private var room: [UInt8] = []
    private var count = 0

    private static let roomOctets = 3 * 1024

    init(_ encoding: Encoding) { self.encoding = encoding }

    /// Hands over what the octets stand for, in pieces of any size.
    mutating func decode(_ octets: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void) {
        guard encoding != .identity else { return take(octets) }
        if room.isEmpty { room = [UInt8](repeating: 0, count: Self.roomOctets) }
        var room: [UInt8] = []
        swap(&room, &self.room)
        room.withUnsafeMutableBytes { out in
            if encoding == .base64 {
                decodeBase64(octets, out, take)
            } else {
                decodeQuoted(octets, out, take)
            }
            flush(out, take)
        }
        swap(&room, &self.room)
    }

    /// What the end leaves over.
    mutating func finish(_ take: (UnsafeRawBufferPointer) -> Void) {
        guard encoding == .quotedPrintable else { return }
        if case .none = escape { return }
        decode(UnsafeRawBufferPointer(start: nil, count: 0)) { _ in }
        switch escape {
        case .none, .lineEnd: break
        case .begun: [UInt8(0x3D)].withUnsafeBytes(take)
        case .half(let digit): [0x3D, digit].withUnsafeBytes(take)
        }
        escape = .none
    }

    private mutating func flush(
        _ out: UnsafeMutableRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void
    ) {
        if count > 0 { take(UnsafeRawBufferPointer(rebasing: out[..<count])) }
        count = 0
    }

    // MARK: base64

    /// The value of each letter; 0xFF: no letter.
    private static let values: [UInt8] = {
        var values = [UInt8](repeating: 0xFF, count: 256)
        let letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
        for (value, letter) in letters.utf8.enumerated() { values[Int(letter)] = UInt8(value) }
        return values
    }()

    private mutating func decodeBase64(
        _ octets: UnsafeRawBufferPointer, _ out: UnsafeMutableRawBufferPointer,
        _ take: (UnsafeRawBufferPointer) -> Void
    ) {
        Self.values.withUnsafeBufferPointer { values in
            var index = 0
            while index < octets.count {
                if count &+ 3 > out.count { flush(out, take) }
                if groupCount == 0 {
                    let groups = Self.decodeGroups(
                        octets.part(index..<octets.count), values, .init(rebasing: out[count...]))
                    count += groups * 3
                    index += groups * 4
                    if index == octets.count || count + 3 > out.count { continue }
                }
                takeLetter(octets[index], values, out)
                index &+= 1
            }
        }
    }

    /// Decodes groups of four letters until another octet comes or `out` is full. Returns their number.
    @inline(never)
    private static func decodeGroups(
        _ octets: UnsafeRawBufferPointer, _ values: UnsafeBufferPointer<UInt8>,
        _ out: UnsafeMutableRawBufferPointer
    ) -> Int {
        // Each group is stored as four octets, and the next one overwrites the fourth.
        let groupsMost = min(octets.count / 4, (out.count - 1) / 3)
        for group in 0..<groupsMost {
            func value(_ offset: Int) -> Int32 {
                Int32(Int8(bitPattern: values[Int(octets[group &* 4 &+ offset])]))
            }
            let (high, low): (Int32, Int32) = (value(0) << 6 | value(1), value(2) << 6 | value(3))
            let bits = high << 12 | low
            guard bits >= 0 else { return group }
            out.storeBytes(of: (bits << 8).bigEndian, toByteOffset: group &* 3, as: Int32.self)
        }
        return groupsMost
    }

    private mutating func takeLetter(
        _ octet: UInt8, _ values: UnsafeBufferPointer<UInt8>, _ out: UnsafeMutableRawBufferPointer
    ) {
        let value = values[Int(octet)]
        guard value != 0xFF else {
            if octet == 0x3D { endGroup(out) }
            return
        }
        group = group << 6 | UInt32(value)
        groupCount += 1
        guard groupCount == 4 else { return }
        for shift: UInt32 in [16, 8, 0] { append(UInt8(truncatingIfNeeded: group >> shift), out) }
        (group, groupCount) = (0, 0)
    }

    /// `=` ends the last group, and often stands twice.
    private mutating func endGroup(_ out: UnsafeMutableRawBufferPointer) {
        if groupCount == 2 { append(UInt8(truncatingIfNeeded: group >> 4), out) }
        if groupCount == 3 {
            append(UInt8(truncatingIfNeeded: group >> 10), out)
            append(UInt8(truncatingIfNeeded: group >> 2), out)
        }
        (group, groupCount) = (0, 0)
    }

    private mutating func append(_ octet: UInt8, _ out: UnsafeMutableRawBufferPointer) {
        out[count] = octet
        count += 1
    }

    // MARK: Quoted-printable

    private mutating func decodeQuoted(
        _ octets: UnsafeRawBufferPointer, _ out: UnsafeMutableRawBufferPointer,
        _ take: (UnsafeRawBufferPointer) -> Void
    ) {
        var index = 0
        while index < octets.count {
            if count + 3 > out.count { flush(out, take) }
            if case .none = escape {
                let equals = OctetSearch.next(0x3D, in: octets, from: index)
                if equals > index {
                    let length = min(equals - index, out.count - count)
                    UnsafeMutableRawBufferPointer(rebasing: out[count..<count + length]).copyMemory(
                        from: octets.part(index..<index + length))
                    count += length
                    index += length
                    continue
                }
                if index + 2 < octets.count, let high = octets[index + 1].hexadecimalValue,
                    let low = octets[index + 2].hexadecimalValue
                {
                    append(high << 4 | low, out)
                    index += 3
                    continue
                }
                escape = .begun
                index += 1
                continue
            }
            if takeEscaped(octets[index], out) { index += 1 }
        }
    }

    /// False: the octet is no part of it, and stands for itself.
    private mutating func takeEscaped(_ octet: UInt8, _ out: UnsafeMutableRawBufferPointer) -> Bool {
        let before = escape
        escape = .none
        switch before {
        case .none: return false
        case .begun:
            if octet == 0x0A { return true }  // a soft line end, its CR gone
            if octet == 0x0D {
                escape = .lineEnd
                return true
            }
            if octet.hexadecimalValue != nil {
                escape = .half(octet)
                return true
            }
            append(0x3D, out)
            return false
        case .half(let high):
            if let first = high.hexadecimalValue, let second = octet.hexadecimalValue {
                append(first << 4 | second, out)
                return true
            }
            append(0x3D, out)
            append(high, out)
            return false
        case .lineEnd:
            return octet == 0x0A
        }
    }
}
