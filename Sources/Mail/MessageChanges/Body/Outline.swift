import FilterValues
import MessageFormat

/// Where the parts of a body lie. It uses the filter's parser, so that both see the same parts.
struct Outline: LeafTaker {
    struct Part {
        let facts: MIMEPart
        /// Offsets in the body. Empty for the message itself.
        let header: Range<Int>
        /// Only for a leaf.
        var content: Range<Int>

        /// False for an attached text file.
        var isText: Bool {
            facts.leafKind == .text && ["text/plain", "text/html"].contains(facts.type)
                && facts.parameters().fileNames.isEmpty
        }

        /// RFC 1847, RFC 8551.
        var isSignedOrEncrypted: Bool {
            facts.depth == 0 && isPKCS7 || facts.type == "multipart/signed"
                || facts.type == "multipart/encrypted"
        }

        /// RFC 8551 §3.10.
        private var isPKCS7: Bool {
            guard facts.type == "application/octet-stream" else { return facts.type.hasSuffix("pkcs7-mime") }
            return facts.parameters().fileNames.contains { $0.lowercased().hasSuffix(".p7m") }
        }
    }

    /// In the order of the message, without the parts of enclosed messages.
    private(set) var parts: [Part] = []
    private(set) var body: SplicedBody
    private(set) var exceedsLimits = false
    /// The line that the walk is reading.
    private var line = 0..<0
    private var headerStart = 0
    private var contentEnd = 0
    /// Set while the walk is in an enclosed message.
    private var enclosedDepth: Int?

    /// Nil if a piece cannot be read.
    init?(header: [UInt8], body octets: MessageOctets) {
        body = SplicedBody(octets)
        var (walk, isAtLineStart) = (MIMEWalk(), true)
        walk.take(header, &self)
        for number in 0..<octets.pieceCount {
            guard let piece = octets.piece(number) else { return nil }
            body.notePiece(sizeOctets: piece.count)
            // The walk reports no offsets, so it gets one line at a time.
            for range in piece.lines {
                line = (isAtLineStart ? line.upperBound : line.lowerBound)..<(line.upperBound + range.count)
                contentEnd = line.lowerBound - lineEnd.count  // RFC 2046 §5.1.1
                isAtLineStart = piece[range.upperBound - 1] == 0x0A
                piece[range].withUnsafeBytes { walk.take($0, &self) }
            }
        }
        if !isAtLineStart { walk.take(lineEnd, &self) }
        contentEnd = line.upperBound
        walk.finish(&self)
        exceedsLimits = walk.exceedsLimits
    }

    /// What a mail program shows as the message: the first text, in each of its alternatives. A signed or encrypted
    /// part stands for the texts in it.
    func mainParts(below index: Int = 0) -> [Part] {
        guard index < parts.count else { return [] }
        let facts = parts[index].facts
        if parts[index].isText || parts[index].isSignedOrEncrypted { return [parts[index]] }
        let inner = parts[(index + 1)...].prefix { $0.facts.depth > facts.depth }
        let found = inner.indices.filter { parts[$0].facts.depth == facts.depth + 1 }.map(mainParts)
        return facts.type == "multipart/alternative"
            ? found.flatMap { $0 } : found.first { !$0.isEmpty } ?? []
    }

    /// The further pieces of a main text. Apple Mail cuts the text at each file that the author has put into it.
    func continuations(of text: Part) -> [Part] {
        let depth = text.facts.depth
        guard let index = parts.lastIndex(where: { $0.header == text.header && $0.facts.depth == depth }),
            parts[..<index].last(where: { $0.facts.depth < depth })?.facts.type == "multipart/mixed"
        else { return [] }
        let siblings = parts[index...].prefix { $0.facts.depth >= depth }.filter { $0.facts.depth == depth }
        return zip(siblings, siblings.dropFirst()).compactMap { previous, part in
            !previous.isText && part.isText && part.facts.type == text.facts.type ? part : nil
        }
    }

    mutating func crossedDelimiter() { headerStart = line.upperBound }

    mutating func began(_ part: MIMEPart) {
        if let enclosedDepth, part.isTopOfMessage || part.depth > enclosedDepth { return }
        enclosedDepth = part.isMessage ? part.depth : nil
        let start = line.upperBound
        parts.append(Part(facts: part, header: headerStart..<start, content: start..<start))
    }

    func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {}

    mutating func ended(_ kind: MIMEWalk.LeafKind) {
        guard enclosedDepth == nil, let start = parts.last?.content.lowerBound else { return }
        parts[parts.count - 1].content = start..<max(start, contentEnd)
    }
}
