package import MailValues
package import SMTPProtocol

/// All stored data of a message except its content.
package struct Envelope: Sendable, Equatable {
    package var id: QueueID
    package var acceptedAt: Timestamp
    package var reversePath: ReversePath
    package var recipients: [Recipient]
    /// Octets of the message as it is stored and sent, head included.
    package var sizeOctets: Int
    package var head = Head()
    /// 0: the message is one stored value. n: it is stored as n chunks.
    package var chunkCount: UInt32 = 0
    /// SHA-256 over the octets after the head; only for a message in chunks.
    package var digest: [UInt8] = []
    package var body: MailCommand.Body?
    package var smtpUTF8 = false
    package var hasEightBit = false
    package var repairedLineEnds = false
    package var dsnReturn: MailCommand.Return?
    package var dsnEnvelopeID: String?
    /// How it came: listener, client, account.
    package var origin: Origin
    /// The pool of source addresses that was chosen at acceptance; nil means the default pool.
    package var pool: String?
    /// The sender route that was chosen at acceptance.
    package var route: String?
    /// The archive addresses for this message; see `addArchiveCopies`.
    package var archive: [Mailbox] = []
    /// The addresses of the whole transaction, for an archive's copy. If it is empty, the copy names those of this split.
    package var archivedRecipients: [Mailbox] = []
    /// Nil if the node has no customers and the message has no metadata.
    package var labels: Labels?
    /// See `keeper`. Nil if that is the owner whom the labels name.
    package var keptBy: MailOwner?
    package var mailing = Mailing()
    /// The domain in `From`. It is recorded for a tenant's mail that may leave with the provider's return path.
    package var authorDomain: Domain?
    /// Its recipients were on the suppression list when it was accepted. Delivery returns those that still are.
    package var wasSuppressed = false
    /// How often the message has moved to another node to reach a source address.
    package var moveCount: UInt8 = 0
    package var tls = TLSRequirement.standard
    /// If set, each recipient gets its own transaction, with a sender address that names it.
    package var verp: VERPDelimiters?
    /// Set if the sender may be forged; its reason says why. The sender gets no reports, and the message goes to
    /// quarantine if its delivery fails.
    package var quarantineOnFailure: QuarantineRecord?
    /// −9 … 9, higher first (RFC 6710 §3).
    package var priority: Int8 = 0
    /// The message is delivered only if this is empty. In the order in which an operator releases them.
    package var holds: [Hold] = []
    package var notBefore: Timestamp?
    /// Undelivered at this time, it is returned.
    package var deadline: Timestamp?
    /// The client wants no attempt after this time. After `deadline` alone, a last attempt is allowed.
    package var expiry: Timestamp?
    /// When the sender was last told of delay.
    package var delayNotifiedAt: Timestamp?
    /// What tells its campaign, where verdicts are asked for; the queue is indexed by them.
    package var fingerprints: [Fingerprint] = []
    /// Offered to another node by this one, which leaves: it is attempted here no more, whatever is heard or
    /// not, until that node has answered (`LeavingNode`).
    package var offered: Handover?
    /// Taken over from a node that left, in that leaving.
    package var adopted: Handover?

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
        self.id = id
        self.acceptedAt = acceptedAt
        self.reversePath = reversePath
        self.recipients = recipients
        self.sizeOctets = sizeOctets
        self.origin = origin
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

/// A message that is about to be committed to the queue.
package struct NewMessage: Sendable {
    package var envelope: Envelope
    /// Piece 0, head first: the whole message, or chunk 0 if that was reserved. Empty if chunk 0 is written already.
    package var content: [[UInt8]]
    /// How long the store may wait for other commits, so that they share one sync.
    package var patience: Duration
    /// `content` as a `PackingStore` has compressed it. Empty if that does not pay.
    package var packed: [UInt8]?

    package init(envelope: Envelope, content: [[UInt8]], patience: Duration = .zero) {
        self.envelope = envelope
        self.content = content
        self.patience = patience
    }
}

/// One line of a message's history: an event as `Telemetry` encodes it.
package struct LedgerLine: Sendable, Equatable {
    package var id: QueueID
    package var at: Timestamp
    package var line: [UInt8]
    /// Set on the way into the store, if the message can still be refused.
    var provisional: ProvisionalCommit?
    package init(id: QueueID, at: Timestamp, line: [UInt8]) {
        self.id = id
        self.at = at
        self.line = line
    }
}

/// A change of the queue. All changes of one `commit` become durable together, or none does.
package enum QueueChange: Sendable {
    /// Indirect, because a change is copied several times on its way, and an envelope is large.
    indirect case accept(NewMessage)
    /// Replaces the progress of single recipients, by index.
    case progress(QueueID, [(index: Int, progress: Recipient.Progress)])
    /// Replaces everything but recipients and content (hold, priority, times).
    indirect case amend(Envelope)
    /// The last recipient is done: envelope, progress and content go.
    case remove(QueueID, chunkCount: UInt32, recipientCount: Int)
    case ledger(LedgerLine)
    /// Puts a small value beside the queue, or with nil removes it.
    case note(key: [UInt8], value: [UInt8]?)
    /// As a note, for the many short-lived records about copies. See `CopyStore`.
    case copyRecord(key: [UInt8], value: [UInt8]?)
    /// The content of a copy, which has no envelope here. With chunks, `pieces` is empty and all are written already.
    /// `packed` follows the pieces, and needs a store with a `packer`.
    case copyContent(slot: QueueID, chunkCount: UInt32, pieces: [[UInt8]], packed: [UInt8] = [])
    case removeCopyContent(slot: QueueID, chunkCount: UInt32)
}

/// A store that can keep copies of other nodes' messages.
package protocol CopyStore: QueueStore {
    /// Nil if the store's format has no packed content.
    var packer: (any PackingStore)? { get }
    /// The records whose keys begin so, from `start` on, in order of key. Reads on the caller's thread.
    func copyRecords(
        under prefix: [UInt8], from start: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool
    ) throws(StoreError)
}

extension QueueID {
    /// The key of a copy's content. No message has such an id, because its time would be after the year 10,000.
    package init(slot life: UInt64, _ number: UInt64) { self.init(high: 0xFF << 56 | life, low: number) }

    package var isSlot: Bool { high >> 56 == 0xFF }
}

package enum StoreError: Error, Sendable, Equatable {
    /// No space for more mail; what is queued goes on. 452 4.3.1.
    case full
    /// The store cannot write. 451 4.3.0; `detail` is for the log.
    case sick(detail: String)
    /// A stored value is damaged or of an unknown version.
    case damaged(detail: String)

    /// Waiting does not help.
    package var isDamage: Bool { if case .damaged = self { true } else { false } }

    /// What a client hears.
    package var reply: Reply {
        switch self {
        case .full: Reply(452, EnhancedStatus(4, 3, 1), "Insufficient system storage")
        case .sick, .damaged: Reply(451, EnhancedStatus(4, 3, 0), "Queue not available, try again later")
        }
    }
}

extension StoreError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .full: "the disk is full"
        case .sick(let detail): "the store cannot write: \(detail)"
        case .damaged(let detail): "damaged: \(detail)"
        }
    }
}

package typealias StoreCompletion = @Sendable (Result<Void, StoreError>) -> Void

/// The durable queue. All calls may come from any thread; none but `scan`, `envelope`, `contentPiece`,
/// `ledger` and `notes` touches the disk on the caller's.
package protocol QueueStore: AnyObject, Sendable {
    /// Whether new mail may be taken at this moment; cheap, asked at every MAIL. nil: yes.
    var intakeRefusal: StoreError? { get }
    /// Whether attempts may be made: one that could not be recorded would be made twice. nil: yes.
    var deliveryRefusal: StoreError? { get }

    /// Whether what is read now is what a start would find: not so from a failed write on, until the store has looked
    /// what became of it.
    var isCertain: Bool { get }

    /// Writes and syncs all changes in one batch, then runs `completion` on `lane`. `accept` is refused with
    /// `full` while intake is stopped. Commits take effect in the order they are given, but that new mail may
    /// overtake others: an id that was removed is not accepted anew before the removal is complete.
    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion)

    /// Takes back the commit that accepts `id`, if it has only waited so far: its completion then runs with
    /// `sick`, and nothing of it is ever stored. What is being written goes on, and is answered when it is
    /// done.
    func withdraw(_ id: QueueID)

    /// Writes one chunk of a large message ahead of its envelope, unsynced. Chunks without an envelope are
    /// swept at start. Chunks are written and completed in the order of the calls.
    ///
    /// Chunk 0 comes first. If its `octets` is `[]`, it is only reserved, and `NewMessage.content` supplies it.
    func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion)
    /// Drops chunks whose transaction was given up.
    func dropChunks(_ id: QueueID, count: UInt32)

    func envelope(_ id: QueueID) throws(StoreError) -> Envelope?
    /// Piece `number` of the content: the only one (0) of unchunked content, or a chunk.
    /// Piece 0 contains the head and the whole header section.
    func contentPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8]?
    /// All envelopes as of the call, in order of id, progress merged; `body` returns false to stop.
    func scan(_ body: (Envelope) -> Bool) throws(StoreError)
    func ledger(_ id: QueueID) throws(StoreError) -> [LedgerLine]
    /// All notes whose keys begin so, in order of key; `body` returns false to stop.
    func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) throws(StoreError)
}

/// Is notified of each new message right after its commit, on any thread.
package protocol MessageFeed: AnyObject, Sendable {
    /// `content` is what was stored, if it is still in memory: the first attempt need not read it back. `lane`
    /// is where the caller runs: whoever is woken there is woken cheapest.
    func arrived(_ envelope: Envelope, content: [[UInt8]], on lane: (any Lane)?)
}
