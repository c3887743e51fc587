import MessageFormat

/// Takes a message as programs write it, with lines ended by LF or CRLF, and makes each line end with CRLF.
package struct MessageInput: Sendable {
    /// Octets of a message that are taken. The node's own limit is lower, and refuses by name.
    package static let octetLimit = 256 << 20
    /// Octets of a line without its end (RFC 5322 §2.1.1). Many hosts refuse longer ones.
    static let lineOctets = 998

    package private(set) var content: [UInt8] = []
    /// The message has ended before the input did: what follows is no part of it.
    package private(set) var isOver = false
    private let dotEnds: Bool
    private var lineStart = 0
    private var isInHeader = true
    private var hasField = false

    package init(dotEnds: Bool) { self.dotEnds = dotEnds }

    package var isTooLong: Bool { content.count > Self.octetLimit }

    package mutating func take(_ octets: ArraySlice<UInt8>) {
        var rest = octets
        while !isOver, let end = rest.firstIndex(of: 0x0A) {  // ends: the rest grows shorter
            content += rest[..<end]
            endLine()
            rest = rest[(end + 1)...]
        }
        if !isOver { content += rest }
    }

    /// The input has ended; a last line without an end is a line too.
    package mutating func finish() {
        if !isOver && content.count > lineStart { endLine() }
        isOver = true
    }

    private mutating func endLine() {
        // A byte order mark would turn the header into text and disclose Bcc.
        if lineStart == 0 && content.starts(with: [0xEF, 0xBB, 0xBF]) { content.removeFirst(3) }
        // Programs that turn LF into CRLF twice write CR CR LF. Left in, it would end the header and disclose Bcc.
        while content.count > lineStart && content.last == 0x0D { content.removeLast() }
        if dotEnds && content.count == lineStart + 1 && content[lineStart] == 0x2E {
            content.removeLast()
            isOver = true
            return
        }
        if isInHeader { repairHeaderLine() }
        if content.count - lineStart > Self.lineOctets { foldLine() }
        content.append(0x0D)
        content.append(0x0A)
        lineStart = content.count
    }

    /// Replaces each bare CR with a space, if the line belongs to the header (RFC 5322 §2.2).
    ///
    /// As a line end, the CR would add a field, or end the header before Bcc.
    private mutating func repairHeaderLine() {
        let line: [UInt8] = content[lineStart...].map { $0 == 0x0D ? 0x20 : $0 }
        let scan = HeaderScan(line)
        let isContinuation = hasField && (line.first == 0x20 || line.first == 0x09)
        let isMailboxLine = lineStart == 0 && scan.mailboxLineOctets > 0
        if !scan.fields.isEmpty { hasField = true }
        isInHeader = !scan.fields.isEmpty || isContinuation || isMailboxLine
        if isInHeader { content.replaceSubrange(lineStart..., with: line) }
    }

    /// Continues a long line on further lines that begin with a space. Words, addresses and UTF-8 characters stay whole
    /// where that is possible.
    private mutating func foldLine() {
        var rest = Array(content[lineStart...])[...]
        content.removeSubrange(lineStart...)
        while rest.count >= Self.lineOctets {
            let range = (rest.startIndex + Self.lineOctets / 2)..<(rest.startIndex + Self.lineOctets)
            let end =
                range.last { rest[$0] == 0x20 || rest[$0 - 1] == 0x2C } ?? range.last {
                    rest[$0] & 0xC0 != 0x80
                } ?? range.upperBound - 1
            content += rest[..<end]
            content += rest[end] == 0x20 ? [0x0D, 0x0A] : [0x0D, 0x0A, 0x20]
            rest = rest[end...]
        }
        content += rest
    }
}
