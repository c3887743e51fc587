import Bounces
import MailValues
import SMTPProtocol

/// What a transaction's outcome means for each recipient, and for what comes next.
struct OutcomeReading: Equatable {
    enum Next: Equatable {
        /// The connection may serve again, or may not; these recipients are settled.
        case settled
        /// An old connection had gone stale: the rest goes over a new one, to the same host.
        case newConnection
        /// This host will not have the rest now: the next one is asked. If all say so, the site or the tenant rests.
        case nextHost(HostFailure)
        /// This host takes mail, but has no space for this message now: the next one is asked, within
        /// `DeliverySettings.hostsPerAttempt`.
        case otherHost(HostFailure)
    }

    struct LoginRefusal: Equatable {
        var reply: Reply
        var cause: RefusedLogin.Cause
        /// The refused recipient.
        var index: Int
        /// The reply cannot be about one sender or recipient.
        var isCertain: Bool
    }

    var results: [RecipientResult] = []
    /// Not tried for lack of space in the transaction: they go in another one at once (RFC 5321 §4.5.3.1.10).
    var again: [Int] = []
    /// Not settled: they go where `next` says.
    var unsettled: [Int] = []
    var next = Next.settled
    /// A 421 has left recipients unsettled.
    var isClosedByHost = false
    /// The final dot may have arrived and no reply came: a further attempt may be a duplicate.
    var possibleDuplicates = 0
    /// The host has accepted nothing, and its reply points to this node's login.
    var loginRefusal: LoginRefusal?

    /// Whether the session was encrypted. A host that demands that refuses what was sent in clear, and would take it
    /// otherwise.
    enum Encryption: Equatable {
        case on
        case off
        /// STARTTLS or the handshake failed, so the host was asked in clear.
        case failed(detail: String)

        /// What keeps the message from this host, if it is no more than the missing encryption.
        fileprivate func failure(_ reply: Reply, host: String) -> HostFailure? {
            guard reply.isPermanent else { return nil }
            switch self {
            case .on: return nil
            case .off:
                return reply.demandsEncryption
                    ? HostFailure(reply: reply, host: host, isLocalReply: false) : nil
            case .failed(let detail):
                guard reply.code == 530 || reply.demandsEncryption || reply.mentionsEncryption else {
                    return nil
                }
                let words =
                    "TLS failed (\(detail.printable(limit: 200))), and without TLS the host replied: \(reply)"
                return HostFailure(
                    reply: Reply(451, EnhancedStatus(4, 7, 5), words.printable(limit: 500)), host: host,
                    isLocalReply: true)
            }
        }
    }

    /// - Parameters:
    ///   - indices: the recipients' places in the envelope, in the order of the transaction.
    ///   - isReused: the connection was used or idle before.
    ///   - hasCredentials: the route has us log in, so that "authentication required" is our own fault.
    ///   - blamingSender: refusals that are about the sender's domain or a link, and not about the host.
    ///   - loginEntry: looks up a refusal and its command in `ReplyCatalogue.logins`.
    init(
        _ outcome: TransactionOutcome, indices: [Int], host: String, isReused: Bool, hasCredentials: Bool,
        encryption: Encryption = .on, peerReports: Bool, blamingSender: Set<Reply> = [],
        loginEntry: (Reply, String) -> KnownReply? = { _, _ in nil }
    ) {
        precondition(
            outcome.recipients.count == indices.count, "a transaction answers for each of its recipients")
        let someoneWasAccepted = outcome.recipients.contains(where: \.wasAccepted)
        let someoneWasTaken = outcome.recipients.contains {
            !$0.isTooMany(besideAccepted: someoneWasAccepted)
        }
        for (index, recipient) in zip(indices, outcome.recipients) {
            if case .refused(let reply, let command) = recipient, let entry = loginEntry(reply, command) {
                results.append(RecipientResult(index: index, kind: .deferred, reply: reply, host: host))
                loginRefusal = LoginRefusal(
                    reply: reply, cause: .account(entry: entry.name), index: index,
                    isCertain: entry.pausesRoute)
                continue
            }
            switch recipient {
            case .delivered(let reply):
                results.append(
                    RecipientResult(
                        index: index, kind: .delivered, reply: reply, host: host, peerReports: peerReports))
            case .refused(let reply, _) where reply.isTransient && blamingSender.contains(reply):
                // The other hosts would reply the same, and then the site would rest for all senders.
                results.append(RecipientResult(index: index, kind: .deferred, reply: reply, host: host))
            case .refused(let reply, _) where reply.code == 421:
                // RFC 5321 §3.8: the host closes. Over an old connection that is how some end it; a new one
                // may do. At once on a new one, the host is not there for us, and another of its rank may be.
                isClosedByHost = true
                unsettled.append(index)
                next =
                    isReused
                    ? .newConnection : .nextHost(HostFailure(reply: reply, host: host, isLocalReply: false))
            case .refused(let reply, _) where isReused && reply.namesSessionLimit:
                unsettled.append(index)
                next = .newConnection
            case .refused where recipient.isTooMany(besideAccepted: someoneWasAccepted) && someoneWasTaken:
                again.append(index)
            case .refused(let reply, _) where recipient.isAboutHost:
                unsettled.append(index)
                next = .otherHost(HostFailure(reply: reply, host: host, isLocalReply: false))
            case .refused(let reply, _):
                if let failure = encryption.failure(reply, host: host) {
                    unsettled.append(index)
                    next = .otherHost(failure)
                    continue
                }
                // Any other 4yz is an answer about this message or recipient (greylisting, full mailbox): the
                // other hosts would say the same, and asking them all at once is what floods look like.
                let isOurFault = hasCredentials && [530, 534, 535, 538].contains(reply.code)
                // On a kept connection, the login may only have expired.
                if isOurFault, isReused, !someoneWasAccepted {
                    unsettled.append(index)
                    next = .newConnection
                    continue
                }
                if isOurFault {
                    loginRefusal = LoginRefusal(reply: reply, cause: .password, index: index, isCertain: true)
                }
                let isPermanent =
                    reply.isPermanent && !recipient.isTooMany(besideAccepted: someoneWasAccepted)
                    && !isOurFault
                results.append(
                    RecipientResult(
                        index: index, kind: isPermanent ? .bounced : .deferred, reply: reply, host: host))
            case .lost(let detail, let afterDot):
                let reply = Reply(
                    451, EnhancedStatus(4, 4, 2), "Connection lost: \(detail.printable(limit: 200))")
                if afterDot {
                    // RFC 1047: the peer may have it. Another host at once would make the duplicate certain;
                    // later, this one may know.
                    possibleDuplicates += 1
                    results.append(
                        RecipientResult(
                            index: index, kind: .deferred, reply: reply, host: host, isLocalReply: true))
                } else {
                    unsettled.append(index)
                    next =
                        isReused
                        ? .newConnection
                        : .nextHost(HostFailure(reply: reply, host: host, isLocalReply: true))
                }
            }
        }
        if loginRefusal != nil, hasDelivery { loginRefusal = nil }
    }

    var hasDelivery: Bool { results.contains { $0.kind == .delivered } }
}

extension TransactionOutcome.RecipientOutcome {
    /// The host accepted the recipient, whatever became of the message.
    fileprivate var wasAccepted: Bool {
        switch self {
        case .delivered, .lost: true
        case .refused(_, let command): !["MAIL", "RCPT"].contains(command.uppercased().prefix(4))
        }
    }

    /// "Too many recipients": 452, or from old servers 552, to RCPT (RFC 5321 §4.5.3.1.10).
    ///
    /// 552 alone means a full mailbox. It means too many recipients only where the host says so by the enhanced code
    /// X.5.3, or says nothing by it and has accepted others.
    fileprivate func isTooMany(besideAccepted: Bool) -> Bool {
        guard case .refused(let reply, let command) = self, !isAboutHost,
            command.uppercased().hasPrefix("RCPT")
        else { return false }
        // X.0.0 and X.5.0 name no cause.
        let saysSo = reply.enhanced.flatMap { status -> Bool? in
            status.detail == 0 && [0, 5].contains(status.subject)
                ? nil : status.subject == 5 && status.detail == 3
        }
        switch reply.code {
        case 452: return saysSo ?? true
        case 552: return saysSo ?? besideAccepted
        default: return false
        }
    }

    /// A 4yz by which the host speaks of itself, so that another one may take the message (RFC 5321 §5.1):
    /// X.3.z, the status of the mail system (RFC 3463 §3.4), but for 4.3.4, which is about the message; of
    /// those without an enhanced status 452, "insufficient system storage" (RFC 5321 §4.2.3), other than to
    /// RCPT, where it means too many recipients. A bare 451 is said by greylisting as often as by a host in
    /// trouble, so it is not believed to be about the host.
    fileprivate var isAboutHost: Bool {
        guard case .refused(let reply, let command) = self, (400...499).contains(reply.code) else {
            return false
        }
        guard let status = reply.enhanced else {
            return reply.code == 452 && !command.uppercased().hasPrefix("RCPT")
        }
        return status.statusClass == 4 && status.subject == 3 && status.detail != 4
    }
}

extension DialError {
    /// Why no session came about, as a reply of our own, or the peer's.
    var reply: Reply {
        switch self {
        case .notConnected(let detail), .proxyRefusedLogin(let detail):
            Reply(451, EnhancedStatus(4, 4, 1), "No connection: \(detail.printable(limit: 200))")
        case .refused(let reply, _): reply
        case .tlsNotOffered: Reply(451, EnhancedStatus(4, 7, 4), "Host offers no TLS, and TLS is required")
        case .tlsFailed(let detail), .certificateRefused(_, let detail):
            Reply(451, EnhancedStatus(4, 7, 5), "TLS failed: \(detail.printable(limit: 200))")
        case .broken(let detail):
            Reply(451, EnhancedStatus(4, 4, 2), "Session interrupted: \(detail.printable(limit: 200))")
        case .timedOut(let detail):
            Reply(451, EnhancedStatus(4, 4, 2), "Session timed out: \(detail.printable(limit: 200))")
        case .clearPasswordNotAllowed:
            Reply(
                451, EnhancedStatus(4, 7, 4),
                "Host accepts the password only without encryption: set `tls: require` for this route, "
                    + "or allow it with `allow-clear-credentials: true`")
        }
    }

    /// Why no encrypted session came about, if the same host may take mail in clear: the handshake failed, or the host
    /// closed the connection with 421 instead of beginning it (RFC 3207 §4 has 454 for that, after which the session goes
    /// on).
    var tlsObstacle: String? {
        switch self {
        case .tlsFailed(let detail): detail
        case .refused(let reply, "STARTTLS") where reply.code == 421:
            "the host answers STARTTLS with \(reply)"
        case .notConnected, .refused, .tlsNotOffered, .certificateRefused, .broken, .timedOut,
            .clearPasswordNotAllowed, .proxyRefusedLogin:
            nil
        }
    }

    /// The reply is the host's own.
    var isAnswer: Bool { if case .refused = self { true } else { false } }

    /// The host greeted us with the words that it takes no mail (RFC 7504 §3), or none from us.
    ///
    /// Both are said by mistake or for a while, most often because a list has us for some hours: only if all hosts go on
    /// saying so, the message is returned (`DeliverySettings.greetingPatience`). Any other 5yz is deferred as long as the
    /// message lives; Postfix waits too (smtp_skip_5xx_greeting).
    var refusesAllMail: Bool {
        guard case .refused(let reply, let command) = self else { return false }
        return [521, 554, 556].contains(reply.code) && !["AUTH", "STARTTLS"].contains(command)
    }
}

extension Reply {
    /// The host says by a code of the standards, or by the name of the command, that it wants encryption: RFC 3207 §4,
    /// RFC 4954 §6, RFC 5248 §2.4 and the list that it begins.
    fileprivate var demandsEncryption: Bool {
        if [523, 538].contains(code) { return true }
        if let enhanced, enhanced.subject == 7, [10, 11].contains(enhanced.detail) { return true }
        return text.uppercased().contains("STARTTLS")
    }

    /// The host accepts no more over this connection. No code is set aside for that, so the text decides.
    fileprivate var namesSessionLimit: Bool {
        let text = text.uppercased()
        return ["SESSION", "CONNECTION"].contains { text.contains($0) }
            && ["MESSAGES", "MAILS", "TRANSACTIONS", "MESSAGE LIMIT"].contains { text.contains($0) }
    }

    fileprivate var mentionsEncryption: Bool {
        let text = text.uppercased()
        return ["TLS", "SSL", "ENCRYPT"].contains { text.contains($0) }
    }
}
