import MailValues
import MessageFormat

/// How header fields and the body are normalised before they are hashed (RFC 6376 §3.4).
enum Canonicalization: String, Sendable {
    case simple, relaxed

    /// The canonical form of a header field. Input and output have no final CRLF.
    func field(_ octets: ArraySlice<UInt8>) -> [UInt8] {
        guard self == .relaxed, let colon = octets.firstIndex(of: 0x3A) else { return Array(octets) }
        return [UInt8](atMost: octets.count) { room in
            var count = 0
            func put(_ octet: UInt8) { (room[count], count) = (octet, count + 1) }
            for octet in octets[..<colon].trimmed { put(octet.loweredASCII) }
            put(0x3A)
            for octet in octets[(colon + 1)...].trimmed {
                if !octet.isFoldingSpace { put(octet) } else if room[count - 1] != 0x20 { put(0x20) }
            }
            return count
        }
    }
}

/// Canonicalises a body that arrives in pieces, in constant memory (RFC 6376 §3.4.3, §3.4.4).
struct BodyCanonicalizer {
    /// Octets that are collected before they are passed on.
    static let bufferOctets = 16 * 1024
    /// Unchanged text of this size is passed on without a copy.
    static let uncopiedOctetsFewest = 512

    private let isRelaxed: Bool
    private let output: (ArraySlice<UInt8>) -> Void
    private var buffer: [UInt8] = []
    private var hasText = false
    // Line ends and spaces are written only when text follows them.
    private var pendingLineEnds = 0
    private var hasPendingSpace = false
    private var hasPendingCR = false

    init(_ form: Canonicalization, output: @escaping (ArraySlice<UInt8>) -> Void) {
        isRelaxed = form == .relaxed
        self.output = output
    }

    mutating func update(_ piece: [UInt8]) {
        var position = 0
        while position < piece.count {
            let octet = piece[position]
            var end = position + 1
            if hasPendingCR && octet != 0x0A { write([0x0D]) }
            if hasPendingCR && octet == 0x0A {
                pendingLineEnds += 1
                hasPendingSpace = false
            } else if isRelaxed && octet.isBlank {
                hasPendingSpace = true
            } else if octet != 0x0D {
                if octet > 0x20 { end = endOfUnchanged(piece, from: position) }
                write(piece[position..<end])
            }
            hasPendingCR = octet == 0x0D
            position = end
        }
    }

    /// An empty body is one CRLF in the simple form and empty in the relaxed form.
    mutating func finish() {
        if hasPendingCR { write([0x0D]) }
        if hasText || !isRelaxed { buffer += [0x0D, 0x0A] }
        output(buffer[...])
    }

    /// The end of the text that is canonical already, often many lines. It starts and ends with a visible octet.
    private func endOfUnchanged(_ piece: [UInt8], from start: Int) -> Int {
        var end =
            isRelaxed ? piece.withUnsafeBytes { Self.firstIrregularSpace(in: $0, from: start) } : piece.count
        while piece[end - 1] <= 0x20 { end -= 1 }
        return end
    }

    /// The first tab, or space without a visible octet after it. The end if there is none before the last octet.
    private static func firstIrregularSpace(in octets: UnsafeRawBufferPointer, from start: Int) -> Int {
        var index = start
        // Eight octets at a time, of which the first is the lowest.
        while index + 8 < octets.count {
            let word = octets.loadUnaligned(fromByteOffset: index, as: UInt64.self).littleEndian
            let next = octets.loadUnaligned(fromByteOffset: index + 1, as: UInt64.self).littleEndian
            let found = word.marks(equalTo: 0x09) | (word.marks(equalTo: 0x20) & next.marks(upTo: 0x20))
            if found != 0 { return index + found.trailingZeroBitCount / 8 }
            index += 8
        }
        return (index..<octets.count - 1).first {
            octets[$0] == 0x09 || (octets[$0] == 0x20 && octets[$0 + 1] <= 0x20)
        } ?? octets.count
    }

    private mutating func write(_ text: ArraySlice<UInt8>) {
        while pendingLineEnds > 0 {
            buffer.append(0x0D)
            buffer.append(0x0A)
            pendingLineEnds -= 1
            flushIfFull()
        }
        if hasPendingSpace { buffer.append(0x20) }
        hasPendingSpace = false
        hasText = true
        if text.count >= Self.uncopiedOctetsFewest {
            flush()
            output(text)
        } else {
            buffer += text
            flushIfFull()
        }
    }

    private mutating func flushIfFull() {
        if buffer.count >= Self.bufferOctets { flush() }
    }

    private mutating func flush() {
        output(buffer[...])
        buffer.removeAll(keepingCapacity: true)
    }
}

/// Compares eight octets at once. The result has the highest bit of each octet that matches.
extension UInt64 {
    private static let ones: UInt64 = 0x0101_0101_0101_0101

    /// - Parameter limit: below 0x80.
    fileprivate func marks(upTo limit: UInt64) -> UInt64 {
        let carried = (self & (Self.ones &* 0x7F)) &+ Self.ones &* (0x7F - limit)
        return ~(carried | self) & (Self.ones &* 0x80)
    }

    fileprivate func marks(equalTo octet: UInt64) -> UInt64 { (self ^ (Self.ones &* octet)).marks(upTo: 0) }
}
