import MailValues

/// Reads the octets of one message: finds its end, takes away added dots, repairs ends of lines, counts.
///
/// Whole runs are copied once; what the peer sends as one piece leaves as one piece. Where the octets are cut
/// does not matter: what the reader must remember of the last ones is its `position`.
struct ContentReader: Sendable, Equatable {
    enum Framing: UInt8, Sendable {
        /// DATA: ends at CRLF.CRLF, dots at the beginning of lines are doubled (RFC 5321 §4.5.2).
        case dots
        /// DATA of a client that ends its lines with LF alone: LF.LF ends it too.
        case dotsAndLineFeeds
        /// BDAT: ends where the count does.
        case counted
    }

    /// Why the message cannot be taken; the rest of it is read and dropped.
    enum Failure: Error, Sendable, CustomStringConvertible {
        case messageTooLarge, headerTooLarge, lineTooLong, bareLineEnd

        var description: String { reply.text }

        var reply: Reply {
            switch self {
            case .messageTooLarge: .messageTooLarge
            case .headerTooLarge: .headerTooLarge
            case .lineTooLong: .textLineTooLong
            case .bareLineEnd: .bareLineEnd
            }
        }
    }

    private enum Position: UInt8, Sendable {
        case lineStart, dot, dotCR, middle, carriageReturn
        /// In DATA, behind a bare LF, and behind a dot that follows one. The message cannot end there.
        case lineFeed, lineFeedDot
    }

    private var framing = Framing.dots
    private var position = Position.lineStart
    private var piece: [UInt8] = []
    private var expectedOctets = 0
    private var lineOctets = 0
    /// Octets of the header line in hand up to its last bare CR.
    private var bareReturnOffset = 0
    private var headerOctets = 0
    private var isInHeader = true
    private var seen: UInt64 = 0
    private(set) var failure: Failure?
    /// Octets handed on, or about to be.
    private(set) var sizeOctets = 0
    private var repaired = false
    /// A bare CR stands between the last text and the line in hand.
    ///
    /// Whoever sent `<CR><CR><LF>.<CR><LF>` may see no end there, and what follows as text of the message: where this
    /// is set at the end, nothing behind it may be read as a command. A bare LF is no such doubt: old scripts end their
    /// text with one, and then send the end as it should be.
    private(set) var followsBareReturn = false

    /// Room made for a message of unknown size: most fit, and it is given back within milliseconds.
    private static let roomOctets = 8 * 1024

    /// The body is checked in blocks of so many octets. A block with a doubled dot is read line by line.
    private static let blockOctets = 1024

    init() {}

    /// For a new message; `expectedOctets` is what SIZE declared, or 0.
    init(_ framing: Framing, expectedOctets: Int) {
        self.framing = framing
        self.expectedOctets = expectedOctets
    }

    var facts: MessageFacts {
        MessageFacts(
            sizeOctets: sizeOctets, repairedLineEnds: repaired, hasEightBit: LineEnds.hasEightBit(seen))
    }

    /// Takes octets up to the end of the message, which only `dots` can see; returns how many, and whether it
    /// ended.
    mutating func read(
        _ octets: Octets, _ settings: SessionSettings, into actions: inout [ServerAction]
    ) -> (count: Int, ended: Bool) {
        let end = octets.count
        var index = 0
        var run = 0
        var uncleanEnd = 0
        // Read once: the settings are shared, and each look at them counts a reference.
        let (longestLine, longestHeader) = (settings.limits.textLineOctets, settings.limits.headerOctets)
        while index < end {
            switch position {
            case .lineStart where index >= uncleanEnd && !isInHeader && !followsBareReturn:
                let block = octets.part(index..<min(end, index + min(longestLine, Self.blockOctets)))
                let count = cleanOctets(in: block)
                if count == 0 { uncleanEnd = index + block.count } else { index += count }
            case .lineStart:
                if framing != .counted, octets[index] == 0x2E {
                    keep(octets, run..<index, settings, &actions)
                    index += 1
                    run = index
                    position = .dot
                } else {
                    position = .middle
                }
            case .dot:
                if octets[index] == 0x0D {
                    index += 1
                    run = index
                    position = .dotCR
                } else if framing == .dotsAndLineFeeds, octets[index] == 0x0A {
                    flush(into: &actions)
                    return (index + 1, true)
                } else {
                    position = .middle
                }
            case .dotCR:
                if octets[index] == 0x0A {
                    // RFC 5321 §4.1.1.4: CRLF.CRLF and nothing like it.
                    flush(into: &actions)
                    return (index + 1, true)
                }
                repairReturn(before: octets[index], settings, &actions)
            case .lineFeed:
                position = .middle
                if octets[index] == 0x2E {
                    index += 1
                    run = index
                    position = .lineFeedDot
                }
            case .lineFeedDot:
                // Clients such as Python's smtplib double a dot behind LF too. A single dot is text.
                if octets[index] != 0x2E { keepText(0x2E, settings, &actions) }
                position = .middle
            case .carriageReturn:
                if octets[index] == 0x0A {
                    index += 1
                    run = index
                    keepLineEnd(settings, &actions)
                    endLine(settings)
                    position = .lineStart
                } else {
                    repairReturn(before: octets[index], settings, &actions)
                }
            case .middle:
                let found = LineEnds.next(in: octets, from: index, seen: &seen)
                lineOctets += found - index
                if lineOctets > longestLine || isInHeader && headerOctets + lineOctets > longestHeader {
                    failLine(endingAt: found, unkept: run, settings)
                }
                if found == end {
                    index = end
                } else if octets[found] == 0x0D, found + 1 == end {
                    keep(octets, run..<found, settings, &actions)
                    index = end
                    run = end
                    position = .carriageReturn
                } else if octets[found] == 0x0D, octets[found + 1] == 0x0A {
                    index = found + 2
                    endLine(settings, unkept: index - run)
                    position = .lineStart
                } else {
                    // A bare CR or LF. What follows is not the start of a line as the sender sees it, so a
                    // dot there ends no message.
                    keep(octets, run..<found, settings, &actions)
                    index = found + 1
                    run = index
                    if octets[found] == 0x0A {
                        repairLineEnd(settings, &actions)
                        followsBareReturn = false
                        position = framing == .dots ? .lineFeed : .lineStart
                    } else {
                        repairReturn(before: octets[index], settings, &actions)
                    }
                }
            }
        }
        keep(octets, run..<end, settings, &actions)
        return (end, false)
    }

    /// The length of the block's whole lines if they need no change, and otherwise 0.
    private mutating func cleanOctets(in block: Octets) -> Int {
        var count = block.lastIndex(of: 0x0A).map { $0 + 1 } ?? 0
        if count >= 3, block[count - 3] == 0x2E {
            // This line may be the end of the message.
            count = block[..<(count - 3)].lastIndex(of: 0x0A).map { $0 + 1 } ?? 0
        }
        return count > 0 && LineEnds.areClean(block.part(0..<count), after: 0x0A, seen: &seen) ? count : 0
    }

    /// The last chunk is in: closes an open line, hands over what is left.
    mutating func finish(_ settings: SessionSettings, into actions: inout [ServerAction]) {
        if position == .carriageReturn {
            repairLineEnd(settings, &actions)
        } else if lineOctets > 0 {
            keepLineEnd(settings, &actions)
        }
        flush(into: &actions)
    }

    /// In the header a bare CR ends no line (RFC 5322 §2.2): it would add a field, or turn Bcc into text of the
    /// body. It becomes a space, as in Postfix. Before another CR it is dropped, so CR CR LF is one line end.
    private mutating func repairReturn(
        before next: UInt8, _ settings: SessionSettings, _ actions: inout [ServerAction]
    ) {
        guard isInHeader else { return repairLineEnd(settings, &actions) }
        if settings.options.lineEnds == .refuse { fail(.bareLineEnd) }
        repaired = true
        if next != 0x0D { keepText(0x20, settings, &actions) }
        bareReturnOffset = lineOctets
        position = .middle
        followsBareReturn = true
    }

    private mutating func keepText(
        _ octet: UInt8, _ settings: SessionSettings, _ actions: inout [ServerAction]
    ) {
        withUnsafeBytes(of: octet) { keep($0, 0..<1, settings, &actions) }
        lineOctets += 1
    }

    private mutating func repairLineEnd(_ settings: SessionSettings, _ actions: inout [ServerAction]) {
        if settings.options.lineEnds == .refuse { fail(.bareLineEnd) }
        repaired = true
        keepLineEnd(settings, &actions)
        endLine(settings)
        position = .middle
        followsBareReturn = true
    }

    private mutating func keepLineEnd(_ settings: SessionSettings, _ actions: inout [ServerAction]) {
        withUnsafeBytes(of: (UInt8(0x0D), UInt8(0x0A))) { keep($0, 0..<2, settings, &actions) }
    }

    /// `unkept`: octets up to this line's end that are not in `sizeOctets` yet.
    private mutating func endLine(_ settings: SessionSettings, unkept: Int = 0) {
        if isInHeader {
            headerOctets += lineOctets + 2
            if lineOctets == 0 { isInHeader = false }
            if headerOctets > settings.limits.headerOctets {
                let isTooLarge = sizeOctets + unkept > settings.limits.messageOctets
                fail(isTooLarge ? .messageTooLarge : .headerTooLarge)
            }
        }
        if lineOctets > bareReturnOffset { followsBareReturn = false }
        bareReturnOffset = 0
        lineOctets = 0
    }

    /// The line that reaches `end` passes a limit. Several may be passed within one read; the one whose octet came
    /// first is named, so that the answer does not hang on where the octets were cut.
    private mutating func failLine(endingAt end: Int, unkept run: Int, _ settings: SessionSettings) {
        let start = end - lineOctets
        let longest = settings.limits.textLineOctets
        let headerLeft = isInHeader ? settings.limits.headerOctets - headerOctets : .max
        let passing = start + min(longest, headerLeft)
        if sizeOctets + (passing - run) > settings.limits.messageOctets {
            fail(.messageTooLarge)
        } else {
            fail(headerLeft < longest ? .headerTooLarge : .lineTooLong)
        }
    }

    private mutating func fail(_ failure: Failure) {
        guard self.failure == nil else { return }
        self.failure = failure
        piece = []
    }

    private mutating func keep(
        _ octets: Octets, _ range: Range<Int>, _ settings: SessionSettings, _ actions: inout [ServerAction]
    ) {
        guard !range.isEmpty, failure == nil else { return }
        guard range.count <= settings.limits.messageOctets - sizeOctets else { return fail(.messageTooLarge) }
        let limit = settings.limits.contentPieceOctets
        var rest = range
        while !rest.isEmpty {
            if piece.isEmpty {
                let known = expectedOctets - sizeOctets
                piece.reserveCapacity(min(limit, max(known > 0 ? known : Self.roomOctets, rest.count)))
            }
            let count = min(rest.count, limit - piece.count)
            piece.append(contentsOf: octets.part(rest.lowerBound..<rest.lowerBound + count))
            sizeOctets += count
            rest = rest.lowerBound + count..<rest.upperBound
            if piece.count == limit { flush(into: &actions) }
        }
    }

    private mutating func flush(into actions: inout [ServerAction]) {
        guard !piece.isEmpty else { return }
        actions.append(.content(piece))
        piece = []
    }
}
