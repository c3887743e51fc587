import MailValues

/// One transaction as the client sees it, from MAIL (or the RSET before it) to the last reply.
///
/// Replies come in the order of commands and are matched by counting alone (RFC 2920 §3.1); `phase` names the
/// command whose reply is next.
///
/// The content always follows DATA, also if the peer offers CHUNKING. Only the 354 proves that the count is right: with
/// BDAT, one 250 too many would be read as the acceptance of the message.
struct ClientTransaction: Sendable {
    enum Phase: Sendable, Equatable {
        case reset
        case mail
        case recipients
        /// DATA is sent, 354 expected.
        case data
        /// Content goes out after 354; no reply is owed.
        case content
        /// The final dot is sent.
        case ending
        /// 354 came though nobody is left to send to.
        case loneDot
        /// DATA seems refused for good, and RSET is sent. A 354 would show that the refusal was that of one recipient.
        case confirming
    }

    /// What became of the transaction with one event.
    enum Step: Sendable, Equatable {
        case going
        /// `isClear`: the next MAIL needs no RSET before it.
        case finished(isClear: Bool)
        /// The peer said 421: it is about to close (RFC 5321 §3.8).
        case dismissed
        case broken(detail: String)
    }

    private enum RecipientState: UInt8, Sendable { case withheld, asked, accepted, settled }

    private let peer: PeerCapabilities
    private let commands: EnvelopeCommands
    private let isLMTP: Bool
    private let envelope: OutboundTransaction

    private(set) var phase = Phase.mail
    private var recipientStates: [RecipientState]
    private var outcomes: [TransactionOutcome.RecipientOutcome]
    private var acceptedCount = 0
    /// The recipient whose reply, or whose RCPT without pipelining, is next.
    private var cursor = 0

    /// Pieces that are not sent yet.
    private var held: [[UInt8]]
    private var isWhole: Bool
    private var encoder = DataEncoder()
    /// The connection was kept, and the peer has not replied in this transaction yet.
    private var mayBeDropped: Bool
    /// The final dot has been handed to the shell: the peer may have the message.
    private(set) var isEndSent = false

    init(
        _ envelope: OutboundTransaction, content: [[UInt8]], isWhole: Bool, peer: PeerCapabilities,
        language: DialTarget.Language
    ) {
        self.envelope = envelope
        var peer = peer
        // A pipelined group would end with DATA.
        if envelope.endsAfterRecipients { peer.pipelining = false }
        self.peer = peer
        self.isWhole = isWhole
        held = content
        mayBeDropped = envelope.isOnKeptConnection
        commands = EnvelopeCommands(peer: peer)
        isLMTP = language == .lmtp
        recipientStates = envelope.recipients.indices.map { _ in .asked }
        outcomes = envelope.recipients.indices.map { _ in .lost(detail: "not asked", afterDot: false) }
    }

    var outcome: [TransactionOutcome.RecipientOutcome] { outcomes }

    /// How long the next reply may take.
    func timeout(_ timeouts: ClientTimeouts) -> Duration {
        mayBeDropped ? min(timeouts.keptConnection, timeouts.command) : phase.timeout(timeouts)
    }

    // MARK: The envelope

    /// Sends RSET if the one before went wrong, MAIL, and what may follow without waiting.
    mutating func begin(afterReset: Bool, owed: inout Int, into actions: inout [ClientAction]) -> Step {
        var octets: [UInt8] = []
        octets.reserveCapacity(192 + 64 * envelope.recipients.count)
        if afterReset && peer.pipelining { octets.append("RSET\r\n") }
        guard commands.appendMail(envelope, to: &octets) else {
            refuseAll(Self.unsendableSender, "MAIL")
            return .finished(isClear: !afterReset)
        }
        withholdBeyondLimit()
        if afterReset { phase = .reset }
        guard peer.pipelining else {
            owed += 1
            actions.append(.send(afterReset ? Self.resetCommand : octets))
            return .going
        }
        var count = afterReset ? 2 : 1
        let countBefore = count
        for index in recipientStates.indices where recipientStates[index] == .asked {
            if appendRecipient(index, to: &octets) { count += 1 }
        }
        guard count > countBefore else { return .finished(isClear: !afterReset) }
        octets.append("DATA\r\n")  // RFC 2920 §3.1
        owed += count + 1
        actions.append(.send(octets))
        return .going
    }

    /// RFC 9422 §4.2: a peer that states its limit will not take more; who stands beyond it is told to try
    /// again.
    private mutating func withholdBeyondLimit() {
        guard let limit = peer.recipientMaximum, limit < recipientStates.count else { return }
        for index in limit..<recipientStates.count {
            recipientStates[index] = .withheld
            outcomes[index] = .refused(Self.tooManyRecipients, command: "RCPT")
        }
    }

    private mutating func appendRecipient(_ index: Int, to octets: inout [UInt8]) -> Bool {
        let recipient = envelope.recipients[index]
        if commands.appendRecipient(recipient, smtpUTF8: envelope.smtpUTF8, to: &octets) { return true }
        recipientStates[index] = .withheld
        outcomes[index] = .refused(Self.unsendableRecipient, command: "RCPT")
        return false
    }

    // MARK: Replies

    mutating func take(_ parser: ReplyParser, owed: inout Int, into actions: inout [ClientAction]) -> Step {
        let code = parser.code
        mayBeDropped = false
        if code == 421 { return dismiss(parser.reply) }
        switch phase {
        case .reset:
            guard code / 100 == 2 else { return .broken(detail: "RSET was refused: \(parser.reply)") }
            phase = .mail
            if !peer.pipelining { sendMail(owed: &owed, into: &actions) }
            return .going
        case .mail: return takeMail(parser, owed: &owed, into: &actions)
        case .recipients: return takeRecipient(parser, owed: &owed, into: &actions)
        case .data: return takeData(parser, owed: &owed, into: &actions)
        case .content: return takeEarly(parser)
        case .ending: return takeEnd(parser, owed: owed)
        case .confirming: return code / 100 == 3 ? miscounted(parser, "RSET") : .finished(isClear: false)
        case .loneDot: return .finished(isClear: false)
        }
    }

    private mutating func sendMail(owed: inout Int, into actions: inout [ClientAction]) {
        var octets: [UInt8] = []
        _ = commands.appendMail(envelope, to: &octets)
        owed += 1
        actions.append(.send(octets))
    }

    private mutating func takeMail(
        _ parser: ReplyParser, owed: inout Int, into actions: inout [ClientAction]
    ) -> Step {
        switch parser.code / 100 {
        case 2: break
        case 4, 5:
            refuseAll(parser.reply, "MAIL")
            if !peer.pipelining { return .finished(isClear: false) }
        default: return unexpected(parser, "MAIL")
        }
        phase = .recipients
        moveCursor()
        return peer.pipelining ? .going : sendNextRecipient(owed: &owed, into: &actions)
    }

    /// Without pipelining: the next RCPT, or what follows the last one.
    private mutating func sendNextRecipient(owed: inout Int, into actions: inout [ClientAction]) -> Step {
        var octets: [UInt8] = []
        while cursor < recipientStates.count {
            if appendRecipient(cursor, to: &octets) {
                owed += 1
                actions.append(.send(octets))
                return .going
            }
            cursor += 1
            moveCursor()
        }
        return endEnvelope(owed: &owed, into: &actions)
    }

    private mutating func takeRecipient(
        _ parser: ReplyParser, owed: inout Int, into actions: inout [ClientAction]
    ) -> Step {
        precondition(cursor < recipientStates.count, "a reply was owed to a recipient")
        if recipientStates[cursor] == .asked {
            switch parser.code / 100 {
            case 2 where envelope.endsAfterRecipients: settle(cursor, .delivered(parser.reply))
            case 2:
                recipientStates[cursor] = .accepted
                acceptedCount += 1
            case 4, 5: settle(cursor, .refused(parser.reply, command: "RCPT"))
            default: return unexpected(parser, "RCPT")
            }
        }
        cursor += 1
        moveCursor()
        if !peer.pipelining { return sendNextRecipient(owed: &owed, into: &actions) }
        return cursor < recipientStates.count ? .going : endEnvelope(owed: &owed, into: &actions)
    }

    private mutating func moveCursor() {
        while cursor < recipientStates.count && recipientStates[cursor] == .withheld { cursor += 1 }
    }

    /// All recipients are answered.
    private mutating func endEnvelope(owed: inout Int, into actions: inout [ClientAction]) -> Step {
        guard peer.pipelining || acceptedCount > 0 else { return .finished(isClear: false) }
        phase = .data
        if !peer.pipelining {
            owed += 1
            actions.append(.send(Self.dataCommand))
        }
        return .going
    }

    private mutating func takeData(
        _ parser: ReplyParser, owed: inout Int, into actions: inout [ClientAction]
    ) -> Step {
        switch parser.code / 100 {
        case 3:
            if acceptedCount > 0 {
                phase = .content
                sendContent(owed: &owed, into: &actions)
                return .going
            }
            // RFC 2920 §3.1. LMTP would owe no reply to the dot, and so never be in step again (RFC 2033
            // §4.2).
            if isLMTP { return .broken(detail: "354 without a recipient") }
            phase = .loneDot
            owed += 1
            actions.append(.send(Self.dotLine))
            return .going
        case 4, 5:
            let isDoubtful = parser.code >= 500 && acceptedCount > 0 && recipientStates.count > 1
            refuseAll(parser.reply, "DATA")
            guard isDoubtful else { return .finished(isClear: false) }
            phase = .confirming
            owed += 1
            actions.append(.send(Self.resetCommand))
            return .going
        default: return miscounted(parser, "DATA")
        }
    }

    /// After one reply too many, a refusal may have been matched with the wrong recipient, so none counts.
    private mutating func miscounted(_ parser: ReplyParser, _ command: String) -> Step {
        recipientStates = recipientStates.map { $0 == .settled ? .asked : $0 }
        return unexpected(parser, command)
    }

    /// A reply before the final dot: some peers say why before they hang up. Nothing has been taken.
    private mutating func takeEarly(_ parser: ReplyParser) -> Step {
        guard parser.code >= 400 else { return unexpected(parser, "content") }
        refuseAll(parser.reply, "content")
        return .broken(detail: "refused in the middle of the content")
    }

    private mutating func takeEnd(_ parser: ReplyParser, owed: Int) -> Step {
        let isPositive = parser.code / 100 == 2
        guard isPositive || parser.code >= 400 else { return unexpected(parser, "end of data") }
        guard acceptedCount > 0 else { return .finished(isClear: false) }
        let reply = parser.reply
        let outcome: TransactionOutcome.RecipientOutcome =
            isPositive ? .delivered(reply) : .refused(reply, command: "end of data")
        guard isLMTP else {
            for index in recipientStates.indices where recipientStates[index] == .accepted {
                settle(index, outcome)
            }
            return .finished(isClear: isPositive)
        }
        // RFC 2033 §4.2: one reply for each accepted recipient, in order.
        if let index = recipientStates.firstIndex(of: .accepted) { settle(index, outcome) }
        return owed == 0 ? .finished(isClear: true) : .going
    }

    // MARK: The content

    /// More of what the shell was asked for; `isLast`: nothing follows.
    mutating func supply(
        _ pieces: [[UInt8]], isLast: Bool, owed: inout Int, into actions: inout [ClientAction]
    ) {
        guard phase == .content else { return }
        held = pieces
        isWhole = isLast
        sendContent(owed: &owed, into: &actions)
    }

    private mutating func sendContent(owed: inout Int, into actions: inout [ClientAction]) {
        for piece in held where !piece.isEmpty { actions.append(.send(encoder.encode(piece))) }
        held = []
        guard isWhole else {
            actions.append(.needContent)
            return
        }
        actions.append(.send(encoder.ending()))
        isEndSent = true
        owed += isLMTP ? acceptedCount : 1
        phase = .ending
    }

    // MARK: Outcomes

    /// Nothing more will be heard: whoever has no answer yet is lost.
    mutating func lose(detail: String) {
        for index in recipientStates.indices
        where recipientStates[index] == .asked || recipientStates[index] == .accepted {
            settle(index, .lost(detail: detail, afterDot: isEndSent))
        }
    }

    private mutating func settle(_ index: Int, _ outcome: TransactionOutcome.RecipientOutcome) {
        recipientStates[index] = .settled
        outcomes[index] = outcome
    }

    private mutating func refuseAll(_ reply: Reply, _ command: String) {
        for index in recipientStates.indices
        where recipientStates[index] == .asked || recipientStates[index] == .accepted {
            settle(index, .refused(reply, command: command))
        }
        acceptedCount = 0
    }

    private mutating func dismiss(_ reply: Reply) -> Step {
        // Of several LMTP replies this one concerns one recipient; what became of the others is not known.
        if isLMTP && phase == .ending {
            if let index = recipientStates.firstIndex(of: .accepted) {
                settle(index, .refused(reply, command: "end of data"))
            }
            lose(detail: "the peer said 421")
        } else {
            refuseAll(reply, phase.command)
        }
        return .dismissed
    }

    private func unexpected(_ parser: ReplyParser, _ command: String) -> Step {
        .broken(detail: "unexpected reply to \(command): \(parser.reply)")
    }

    private static let resetCommand = Array("RSET\r\n".utf8)
    private static let dataCommand = Array("DATA\r\n".utf8)
    private static let dotLine = Array(".\r\n".utf8)
    private static let unsendableSender = Reply(553, EnhancedStatus(5, 1, 7), "Sender address cannot be sent")
    private static let unsendableRecipient = Reply(
        553, EnhancedStatus(5, 1, 3), "Recipient address cannot be sent")
    private static let tooManyRecipients = Reply(
        452, EnhancedStatus(4, 5, 3), "More recipients than the host accepts at once")
}

extension ClientTransaction.Phase {
    /// What the next reply answers, as logs and outcomes name it.
    var command: String {
        switch self {
        case .reset, .confirming: "RSET"
        case .mail: "MAIL"
        case .recipients: "RCPT"
        case .data: "DATA"
        case .content: "content"
        case .ending, .loneDot: "end of data"
        }
    }

    func timeout(_ timeouts: ClientTimeouts) -> Duration {
        switch self {
        case .reset, .mail, .recipients, .confirming: timeouts.command
        case .data: timeouts.dataStart
        case .content: timeouts.dataBlock
        case .ending, .loneDot: timeouts.dataEnd
        }
    }
}
