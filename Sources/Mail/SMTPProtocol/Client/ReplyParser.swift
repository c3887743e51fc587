package import MailValues

/// What a peer may make us hold of one reply.
package struct ReplyLimits: Sendable, Equatable {
    /// Octets kept of a line; RFC 5321 §4.5.3.1.5 allows 512, but peers explain at length. What comes beyond
    /// is dropped.
    package var lineOctetsKept = 2_048
    /// Octets of one reply, kept or not, after which we hang up. It is generous, because a host whose acceptance
    /// is not read to its end gets the message again.
    package var replyOctets = 1_048_576
    /// Octets of text kept of one reply, all lines together.
    package var textOctets = 8_192
    package init() {}
}

/// Why something is no SMTP reply. The session cannot go on: what answers which command is no longer known.
package enum ReplyError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The last line bears a code that SMTP does not know: not from 200 to 599.
    case malformed
    case tooLong

    package var description: String { detail }

    /// For the log.
    package var detail: String {
        switch self {
        case .malformed: "the peer sent something that is not an SMTP reply"
        case .tooLong: "a reply does not end"
        }
    }
}

/// Reads replies out of octets that come in any cut.
///
/// Replies that break the rules are read as Postfix reads them: the code of the last line counts, whatever the lines
/// before it bear (RFC 5321 §4.2.1 wants one code), and a line without a code is text. A host that has taken a message
/// and words its reply badly would otherwise get the message again at every retry.
///
/// CRLF ends a line (RFC 5321 §2.3.8), and so does LF alone: some hosts send nothing else, and Postfix and Exim accept it.
/// A peer that repeats an address of ours cannot be led into two replies by that: `EnvelopeCommands` sends none that holds
/// an LF.
package struct ReplyParser: Sendable {
    private let limits: ReplyLimits
    /// The kept part of a line that is still arriving.
    private var line: [UInt8] = []
    /// Octets of that line so far, dropped ones included.
    private var lineOctets = 0
    private var lastWasCR = false
    private var lineCount = 0
    private var replyOctets = 0
    private var isComplete = false

    /// The code of the reply that `consume` has just found whole.
    package private(set) var code: UInt16 = 0
    /// Its lines without code, printable, divided by LF; an enhanced status still stands in them.
    package private(set) var text: [UInt8] = []
    /// The first line of the reply bears no code.
    package private(set) var beginsWithoutCode = false

    package init(limits: ReplyLimits = ReplyLimits()) { self.limits = limits }

    /// Nothing of a reply has arrived.
    package var isEmpty: Bool { lineOctets == 0 && (isComplete || lineCount == 0) }

    /// Takes octets from `offset` up to the end of the next reply; true when it is whole, false when all
    /// octets are taken and more must come.
    package mutating func consume(
        _ octets: UnsafeRawBufferPointer, from offset: inout Int
    ) throws(ReplyError) -> Bool {
        if isComplete {
            isComplete = false
            lineCount = 0
            replyOctets = 0
            beginsWithoutCode = false
            text.removeAll(keepingCapacity: true)
        }
        var start = offset
        var index = offset
        while index < octets.count {
            let octet = octets[index]
            index += 1
            guard octet == 0x0A else {
                lastWasCR = octet == 0x0D
                continue
            }
            let ending = lastWasCR ? 2 : 1
            lastWasCR = false
            try count(index - start)
            try take(UnsafeRawBufferPointer(rebasing: octets[start..<index]), ending: ending)
            start = index
            offset = index
            if isComplete { return true }
        }
        try count(octets.count - start)
        keep(UnsafeRawBufferPointer(rebasing: octets[start...]))
        offset = octets.count
        return false
    }

    /// The rest of a line.
    ///
    /// - Parameter ending: octets of its end: 2 for CRLF, 1 for LF alone.
    private mutating func take(_ rest: UnsafeRawBufferPointer, ending: Int) throws(ReplyError) {
        if lineOctets == 0 && rest.count <= limits.lineOctetsKept {
            try finish(UnsafeRawBufferPointer(rebasing: rest.dropLast(ending)))
            return
        }
        keep(rest)
        var whole: [UInt8] = []
        swap(&whole, &line)
        // The line's end is among what was kept, or was dropped with the end of an overlong line, in whole or in
        // half.
        let count = min(whole.count, lineOctets - ending)
        lineOctets = 0
        try whole.withUnsafeBufferPointer { (all) throws(ReplyError) in
            try finish(UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(all)[..<count]))
        }
        whole.removeAll(keepingCapacity: true)
        swap(&whole, &line)
    }

    private mutating func count(_ octets: Int) throws(ReplyError) {
        replyOctets += octets
        guard replyOctets <= limits.replyOctets else { throw .tooLong }
    }

    private mutating func keep(_ octets: UnsafeRawBufferPointer) {
        lineOctets += octets.count
        line.append(contentsOf: octets.prefix(limits.lineOctetsKept - line.count))
    }

    private mutating func finish(_ line: UnsafeRawBufferPointer) throws(ReplyError) {
        lineCount += 1
        if lineCount > 1 && text.count < limits.textOctets { text.append(0x0A) }
        guard let code = Self.code(of: line) else {
            if lineCount == 1 { beginsWithoutCode = true }
            keepText(line[...])
            return
        }
        // A code alone is a reply (RFC 5321 §4.2).
        isComplete = line.count == 3 || line[3] != 0x2D
        guard !isComplete || (200...599).contains(code) else { throw .malformed }
        self.code = code
        keepText(line.dropFirst(4))
    }

    /// The three digits that begin a line, if a space, a tab, a hyphen or nothing follows them.
    private static func code(of line: UnsafeRawBufferPointer) -> UInt16? {
        guard line.count >= 3, line[..<3].allSatisfy({ (0x30...0x39).contains($0) }),
            line.count == 3 || [0x20, 0x09, 0x2D].contains(line[3])
        else { return nil }
        return line[..<3].reduce(0) { $0 * 10 + UInt16($1 - 0x30) }
    }

    private mutating func keepText(_ words: Slice<UnsafeRawBufferPointer>) {
        let room = limits.textOctets - text.count
        guard room > 0 else { return }
        let kept = words.prefix(room)
        text.append(atMost: kept.count) { writer in
            for octet in kept { writer.put(octet >= 0x20 && octet < 0x7F ? octet : 0x3F) }
        }
    }
}

extension ReplyParser {
    /// The whole reply as a value. Made only where somebody wants to read it: most replies are just their
    /// code.
    package var reply: Reply {
        var enhanced: EnhancedStatus?
        let plain = text.withUnsafeBufferPointer { text in
            String(atMost: text.count) { writer in
                var rest = text[...]
                while true {
                    let line = rest.prefix { $0 != 0x0A }
                    writer.put(UnsafeBufferPointer(rebasing: words(of: line, status: &enhanced)))
                    guard line.endIndex < rest.endIndex else { return }
                    writer.put(0x0A)
                    rest = rest[(line.endIndex + 1)...]
                }
            }
        }
        return Reply(code, enhanced, plain)
    }

    private typealias Line = Slice<UnsafeBufferPointer<UInt8>>

    /// RFC 2034 §4: the status is on every line, and its class is that of the code. Some hosts put it only on the last line.
    private func words(of line: Line, status enhanced: inout EnhancedStatus?) -> Line {
        let (status, rest) = Self.enhancedStatus(in: line)
        guard let status, UInt16(status.statusClass) == code / 100, status == enhanced ?? status else {
            return line
        }
        enhanced = status
        return rest
    }

    /// `class.subject.detail` at the beginning of a line, and what follows the space behind it (RFC 3463 §2).
    private static func enhancedStatus(in line: Line) -> (EnhancedStatus?, Line) {
        let word = line.prefix { $0 != 0x20 }
        guard (5...9).contains(word.count), let first = word.first, [0x32, 0x34, 0x35].contains(first) else {
            return (nil, line)
        }
        let rest = word[(word.startIndex + 2)...]
        guard word[word.startIndex + 1] == 0x2E, let dot = rest.firstIndex(of: 0x2E),
            let subject = number(rest[..<dot]), let detail = number(rest[(dot + 1)...])
        else {
            return (nil, line)
        }
        return (EnhancedStatus(first - 0x30, subject, detail), line[word.endIndex...].dropFirst())
    }

    private static func number(_ digits: Line) -> UInt16? {
        guard (1...3).contains(digits.count), digits.allSatisfy({ (0x30...0x39).contains($0) }) else {
            return nil
        }
        return digits.reduce(0) { $0 * 10 + UInt16($1 - 0x30) }
    }
}
