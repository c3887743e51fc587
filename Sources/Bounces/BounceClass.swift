package import MailValues

/// Why a message could not be delivered. The raw values are in events and metrics.
package enum BounceClass: String, Sendable, CaseIterable {
    case invalidRecipient = "invalid-recipient"
    case inactiveMailbox = "inactive-mailbox"
    case mailboxFull = "mailbox-full"
    case badDomain = "bad-domain"
    case invalidSender = "invalid-sender"
    case authentication
    case spamBlock = "spam-block"
    case spamContent = "spam-content"
    case content, policy, routing, connection, expired, other

    /// Octets of a reply or an explanation that are searched.
    static let textOctetsLongest = 4096

    package init(_ reply: Reply) { self.init(status: reply.enhanced, text: reply.text) }

    /// The text counts more than the status, because many hosts use 5.1.1 or 5.7.1 for every refusal.
    ///
    /// In doubt the result is not a class that suppresses the recipient.
    package init(status: EnhancedStatus?, text: String) {
        let words = Words(text.utf8.prefix(Self.textOctetsLongest))
        let byStatus = status.flatMap(Self.init(status:))
        let byText = Self.first(of: Self.phrases, in: words)
        if byText == nil, Self.isUnknownAtMicrosoft(words) {
            self = .invalidRecipient
            return
        }
        self = byText ?? byStatus ?? .other
        guard isDeadAddress else { return }
        // With a status about security, the disabled account can be the one that the node has logged in with.
        let blamesOthers =
            byStatus == .invalidSender || byStatus == .authentication || byStatus == .expired
            || byStatus == .mailboxFull || byStatus == .policy && self == .inactiveMailbox
        self = Self.first(of: Self.doubts, in: words) ?? (blamesOthers ? byStatus : nil) ?? self
    }

    /// Further mail to the address would fail too, whoever sends it.
    package var isDeadAddress: Bool { self == .invalidRecipient || self == .inactiveMailbox }

    private static func first(of table: [(result: BounceClass, phrases: [Words])], in words: Words) -> Self? {
        table.first { words.contains(anyOf: $0.phrases) }?.result
    }

    /// Outlook.com and Exchange Online use general words for an unknown recipient, and add their own marks.
    private static func isUnknownAtMicrosoft(_ words: Words) -> Bool {
        microsoftReplies.contains { words.contains(anyOf: $0.text) && words.contains(anyOf: $0.marks) }
    }

    private static let microsoftReplies: [(text: [Words], marks: [Words])] = [
        ("mailbox unavailable", "S2017062302"),
        ("recipient address rejected: access denied", "AS(201806281)|aka.ms/EXOSmtpErrors"),
    ].map { (Words.list($0.0), Words.list($0.1)) }

    /// RFC 3463 §3, RFC 7372 §3 and RFC 7505 §4.
    private init?(status: EnhancedStatus) {
        switch (status.subject, status.detail) {
        case (1, 1), (1, 3), (1, 6): self = .invalidRecipient
        case (1, 2), (1, 10): self = .badDomain
        case (1, 7), (1, 8), (7, 27): self = .invalidSender
        case (2, 2): self = .mailboxFull
        case (2, 3), (3, 4), (6, _): self = .content
        case (4, 1), (4, 2): self = .connection
        case (4, 7): self = .expired
        case (4, _): self = .routing
        case (7, 20...26), (7, 509), (7, 515): self = .authentication
        case (7, _): self = .policy
        default: return nil
        }
    }

    /// These words overrule a class that suppresses. They are too general to overrule any other class.
    private static let doubts: [(result: BounceClass, phrases: [Words])] = [
        (
            BounceClass.invalidSender,
            "your account|your mailbox|your address|sending account|sender account|sender s|sending user"
                + "|sender is|sender not|return path|reverse path"
        ),
        (.authentication, "authentication|authenticate|authenticated|auth|login|log in"),
        (.mailboxFull, "storage|is full|disk full|disk space|pleine|voll|lleno|llena|piena|cheia"),
        (.expired, "retry timeout|queue too long"),
        (
            .policy,
            "service refused|service refuse|access denied|blocked|banned|not permitted|preferences|filtered by"
        ),
        (
            .other,
            "temporary|temporarily|later|until|lookup failure|lookup failed|lookup error|greylisted"
                + "|possible reason|possible reasons|possible cause|possible causes|following reasons"
                + "|may be|might|perhaps|either|server is down"
        ),
    ].map { ($0.0, Words.list($0.1)) }

    /// The first match counts, so the classes that suppress come after all that blame the sender or the message.
    private static let phrases: [(result: BounceClass, phrases: [Words])] = [
        (
            BounceClass.invalidSender,
            "sender address|sender verify|sender verification|sender domain|domain of sender|invalid sender"
                + "|unknown sender|sender unknown|sender rejected|from address"
        ),
        (.authentication, "dmarc|spf|dkim|unauthenticated|reverse dns|ptr record"),
        (
            .spamBlock,
            "blacklist|blacklisted|blocklist|blocklisted|block list|black list|dnsbl|rbl|spamhaus|spamcop"
                + "|reputation|blocked using|banned sending ip|your ip|client host"
        ),
        (.spamContent, "spam|unsolicited|phishing|junk mail"),
        (.content, "virus|malware|attachment|too large|too big|message size"),
        (.mailboxFull, "quota|overquota|mailbox full|mailbox is full|out of storage|insufficient storage"),
        (
            .routing,
            "relay access denied|relaying denied|relay not permitted|unable to relay|mail loop"
                + "|unrouteable address|unroutable address"
        ),
        (.badDomain, "domain not found|no such domain|host not found|name not found|null mx|nxdomain"),
        (.policy, "rate limit|receiving mail at a rate|too many|not authorized|not allowed|policy"),
        (
            .inactiveMailbox,
            "account is disabled|account disabled|account has been disabled|mailbox disabled|mailbox is disabled"
                + "|reach is disabled|reach is inactive|inactive mailbox|inactive user|account is inactive"
                + "|no longer active|deactivated|discontinued"
        ),
        (
            .invalidRecipient,
            "user unknown|unknown user|no such user|no such recipient|no such mailbox|no such address"
                + "|unknown recipient|recipient unknown|invalid recipient|invalid mailbox|recipient not found"
                + "|recipientnotfound|user not found|mailbox not found|address not found|no mailbox here"
                + "|user does not exist|mailbox does not exist|address does not exist|account does not exist"
                + "|reach does not exist|recipient does not exist|user doesn t exist|user doesn t have"
                + "|not a valid mailbox|unknown or illegal alias"
        ),
    ].map { ($0.0, Words.list($0.1)) }
}
