package import MailValues
package import SMTPProtocol

/// All stored data of a message except its content.
package struct Envelope: Sendable, Equatable {
    /// Each field needs a property in `Envelope+Properties.swift`.
    struct Fields: Sendable, Equatable {
        var id: QueueID
        var acceptedAt: Timestamp
        var reversePath: ReversePath
        var recipients: [Recipient]
        /// Octets of the message as it is stored and sent, head included.
        var sizeOctets: Int
        var head = Head()
        /// 0: the message is one stored value. n: it is stored as n chunks.
        var chunkCount: UInt32 = 0
        /// SHA-256 over the octets after the head; only for a message in chunks.
        var digest: [UInt8] = []
        var body: MailCommand.Body?
        var smtpUTF8 = false
        var hasEightBit = false
        var repairedLineEnds = false
        var dsnReturn: MailCommand.Return?
        var dsnEnvelopeID: String?
        /// How it came: listener, client, account.
        var origin: Origin
        /// The pool of source addresses that was chosen at acceptance; nil means the default pool.
        var pool: String?
        /// The sender route that was chosen at acceptance.
        var route: String?
        /// The archive addresses for this message; see `addArchiveCopies`.
        var archive: [Mailbox] = []
        /// The addresses of the whole transaction, for an archive's copy. If it is empty, the copy names those of this split.
        var archivedRecipients: [Mailbox] = []
        /// Nil if the node has no customers and the message has no metadata.
        var labels: Labels?
        /// See `keeper`. Nil if that is the owner whom the labels name.
        var keptBy: MailOwner?
        var mailing = Mailing()
        /// The domain in `From`. It is recorded for a tenant's mail that may leave with the provider's return path.
        var authorDomain: Domain?
        /// Its recipients were on the suppression list when it was accepted. Delivery returns those that still are.
        var wasSuppressed = false
        /// How often the message has moved to another node to reach a source address.
        var moveCount: UInt8 = 0
        var tls = TLSRequirement.standard
        /// If set, each recipient gets its own transaction, with a sender address that names it.
        var verp: VERPDelimiters?
        /// Set if the sender may be forged; its reason says why. The sender gets no reports, and the message goes to
        /// quarantine if its delivery fails.
        var quarantineOnFailure: QuarantineRecord?
        /// −9 … 9, higher first (RFC 6710 §3).
        var priority: Int8 = 0
        /// The message is delivered only if this is empty. In the order in which an operator releases them.
        var holds: [Hold] = []
        var notBefore: Timestamp?
        /// Undelivered at this time, it is returned.
        var deadline: Timestamp?
        /// The client wants no attempt after this time. After `deadline` alone, a last attempt is allowed.
        var expiry: Timestamp?
        /// When the sender was last told of delay.
        var delayNotifiedAt: Timestamp?
        /// What tells its campaign, where verdicts are asked for; the queue is indexed by them.
        var fingerprints: [Fingerprint] = []
        /// Offered to another node by this one, which leaves: it is attempted here no more, whatever is heard or
        /// not, until that node has answered (`LeavingNode`).
        var offered: Handover?
        /// Taken over from a node that left, in that leaving.
        var adopted: Handover?
    }

    var shared: CopyOnWrite<Fields>

    /// The other node of a handover, and the epoch of the leave.
    package struct Handover: Sendable, Hashable {
        package var node: NodeID
        package var epoch: UInt64
        package init(_ node: NodeID, epoch: UInt64) {
            self.node = node
            self.epoch = epoch
        }
    }

    package struct Origin: Sendable, Equatable {
        package var listener: String
        package var client: IPAddress?
        package var account: String?
        package init(listener: String, client: IPAddress? = nil, account: String? = nil) {
            self.listener = listener
            self.client = client
            self.account = account
        }
    }

    package init(
        id: QueueID, acceptedAt: Timestamp, reversePath: ReversePath, recipients: [Recipient],
        sizeOctets: Int, origin: Origin
    ) {
        shared = CopyOnWrite(
            Fields(
                id: id, acceptedAt: acceptedAt, reversePath: reversePath, recipients: recipients,
                sizeOctets: sizeOctets, origin: origin))
    }
}

package struct Recipient: Sendable, Equatable {
    package var mailbox: Mailbox
    package var notify: DSNNotify?
    package var originalRecipient: String?
    package var progress: Progress
    /// Nil if an earlier release stored the message, or the node wrote it. Read `Envelope.path(of:)` instead.
    package var approach: Approach?
    /// The number of owners, from the first on, who know it under the same address as an earlier recipient of the
    /// transaction. They neither count nor see it again, so an alias does not show how many targets it has.
    package var repeatedLegs: UInt8 = 0

    package init(
        mailbox: Mailbox, notify: DSNNotify? = nil, originalRecipient: String? = nil,
        progress: Progress = Progress()
    ) {
        self.mailbox = mailbox
        self.notify = notify
        self.originalRecipient = originalRecipient
        self.progress = progress
    }

    /// What was tried for one recipient, durable after each attempt.
    package struct Progress: Sendable, Equatable {
        package enum State: UInt8, Sendable { case waiting, delivered, bounced, deleted }
        package var state: State = .waiting
        package var attempts: UInt32 = 0
        package var nextAttempt: Timestamp?
        /// The last reply or failure, and the host that gave it, as `explain` and reports show them.
        package var lastReply: Reply?
        package var lastHost: String?
        package var lastAttempt: Timestamp?
        package init() {}
    }
}
