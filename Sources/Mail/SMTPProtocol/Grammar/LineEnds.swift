/// Finds and checks the ends of lines, many octets at a time.
enum LineEnds {
    private static let ones: UInt64 = 0x0101_0101_0101_0101
    private static let highs: UInt64 = 0x8080_8080_8080_8080

    /// The first CR or LF at or after `start`, or the end. Octets passed on the way are or-ed into `seen`.
    @inline(__always)
    static func next(in octets: Octets, from start: Int, seen: inout UInt64) -> Int {
        var index = start
        let end = octets.count
        while index &+ 8 <= end {
            let word = UInt64(littleEndian: octets.loadUnaligned(fromByteOffset: index, as: UInt64.self))
            // The high bit of each octet below 14; exact for the lowest one found, which is the one looked
            // at.
            let low = (word &- ones &* 14) & ~word & highs
            if low == 0 {
                seen |= word
                index &+= 8
                continue
            }
            let offset = low.trailingZeroBitCount >> 3
            seen |= word & ((1 << UInt64(offset << 3)) &- 1)
            index &+= offset
            let octet = octets[index]
            if octet == 0x0A || octet == 0x0D { return index }
            index &+= 1
        }
        while index < end {
            let octet = octets[index]
            if octet == 0x0A || octet == 0x0D { return index }
            seen |= UInt64(octet)
            index &+= 1
        }
        return end
    }

    /// Whether every LF follows a CR, every CR but a last one precedes an LF, and no dot follows an LF.
    static func areClean(_ octets: Octets, after previous: UInt8) -> Bool {
        var seen: UInt64 = 0
        return areClean(octets, after: previous, seen: &seen)
    }

    /// If they are clean and have an octet above 127, `seen` notes that.
    ///
    /// The loop uses only comparisons and masks of a concrete type. Other vector operations become plain loops if the
    /// optimiser takes them for rarely used code.
    static func areClean(_ octets: Octets, after previous: UInt8, seen: inout UInt64) -> Bool {
        guard let first = octets.first else { return true }
        if breaksLine(first, after: previous) { return false }
        let (lineFeed, carriageReturn) = (Block(repeating: 0x0A), Block(repeating: 0x0D))
        let (dot, lastASCII) = (Block(repeating: 0x2E), Block(repeating: 0x7F))
        var (faults, eightBit) = (Mask(repeating: false), Mask(repeating: false))
        var index = 1
        while index &+ Block.scalarCount <= octets.count {
            let here = octets.loadUnaligned(fromByteOffset: index, as: Block.self)
            let before = octets.loadUnaligned(fromByteOffset: index &- 1, as: Block.self)
            faults .|= (here .== lineFeed) .^ (before .== carriageReturn)
            faults .|= (here .== dot) .& (before .== lineFeed)
            eightBit .|= here .> lastASCII
            index &+= Block.scalarCount
        }
        if hasAny(faults) { return false }
        var bits = hasAny(eightBit) ? 0x80 : first
        for index in index..<octets.count {
            if breaksLine(octets[index], after: octets[index - 1]) { return false }
            bits |= octets[index]
        }
        seen |= UInt64(bits)
        return true
    }

    private typealias Block = SIMD16<UInt8>
    private typealias Mask = SIMDMask<SIMD16<Int8>>

    private static func hasAny(_ mask: Mask) -> Bool { unsafeBitCast(mask, to: UInt128.self) != 0 }

    private static func breaksLine(_ octet: UInt8, after before: UInt8) -> Bool {
        (octet == 0x0A) != (before == 0x0D) || (octet == 0x2E && before == 0x0A)
    }

    /// Whether what was or-ed together holds an octet above 127.
    @inline(__always)
    static func hasEightBit(_ seen: UInt64) -> Bool { seen & highs != 0 }

    /// The first LF at or after `start`, or nil.
    static func lineFeed(in octets: Octets, from start: Int) -> Int? {
        var seen: UInt64 = 0
        var index = start
        while index < octets.count {
            index = next(in: octets, from: index, seen: &seen)
            guard index < octets.count else { return nil }
            if octets[index] == 0x0A { return index }
            index &+= 1
        }
        return nil
    }
}
