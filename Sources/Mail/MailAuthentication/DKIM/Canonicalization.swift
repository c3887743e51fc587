import MessageFormat

/// How header fields and the body are normalised before they are hashed (RFC 6376 §3.4).
enum Canonicalization: String, Sendable {
    case simple, relaxed

    /// The canonical form of a header field. Input and output have no final CRLF.
    func field(_ octets: ArraySlice<UInt8>) -> [UInt8] {
        guard self == .relaxed, let colon = octets.firstIndex(of: 0x3A) else { return Array(octets) }
        var result = octets[..<colon].trimmed.map { $0.loweredASCII }
        result.reserveCapacity(octets.count)
        result.append(0x3A)
        for octet in octets[(colon + 1)...].trimmed {
            if !octet.isFoldingSpace {
                result.append(octet)
            } else if result.last != 0x20 {
                result.append(0x20)
            }
        }
        return result
    }
}

/// Canonicalises a body that arrives in pieces, in constant memory (RFC 6376 §3.4.3, §3.4.4).
struct BodyCanonicalizer {
    /// Octets that are collected before they are passed on.
    static let bufferOctets = 16 * 1024

    private let isRelaxed: Bool
    private let output: ([UInt8]) -> Void
    private var buffer: [UInt8] = []
    private var hasText = false
    // Line ends and spaces are written only when text follows them.
    private var pendingLineEnds = 0
    private var hasPendingSpace = false
    private var hasPendingCR = false

    init(_ form: Canonicalization, output: @escaping ([UInt8]) -> Void) {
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
                while end < piece.count, isUnchanged(piece, at: end) { end += 1 }
                write(piece[position..<end])
            }
            hasPendingCR = octet == 0x0D
            position = end
        }
    }

    /// An empty body is one CRLF in the simple form and empty in the relaxed form.
    mutating func finish() {
        if hasPendingCR { write([0x0D]) }
        output(hasText || !isRelaxed ? buffer + [0x0D, 0x0A] : [])
    }

    /// Includes a single space between words, so that most lines are copied at once.
    private func isUnchanged(_ piece: [UInt8], at index: Int) -> Bool {
        let octet = piece[index]
        if octet > 0x20 { return true }
        guard isRelaxed else { return octet != 0x0D }
        return octet == 0x20 && index + 1 < piece.count && piece[index + 1] > 0x20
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
        buffer += text
        flushIfFull()
    }

    private mutating func flushIfFull() {
        guard buffer.count >= Self.bufferOctets else { return }
        output(buffer)
        buffer.removeAll(keepingCapacity: true)
    }
}
