package import MailValues

/// A message that is about to be committed to the queue.
package struct NewMessage: Sendable {
    package var envelope: Envelope
    /// Piece 0, head first: the whole message, or chunk 0 if that was reserved. Empty if chunk 0 is written already.
    package var content: [[UInt8]]
    /// How long the store may wait for other commits, so that they share one sync.
    package var patience: Duration
    /// The part of `patience` during which the cores have other work. Its copy and removals may wait as long.
    package var slack: Duration
    /// `content` as a `PackingStore` has compressed it. Empty if that does not pay.
    package var packed: [UInt8]?

    package init(envelope: Envelope, content: [[UInt8]], patience: Duration = .zero, slack: Duration = .zero)
    {
        self.envelope = envelope
        self.content = content
        self.patience = patience
        self.slack = slack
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
    case accept(NewMessage)
    /// Replaces the progress of single recipients, by index.
    case progress(QueueID, [(index: Int, progress: Recipient.Progress)])
    /// Replaces everything but recipients and content (hold, priority, times).
    case amend(Envelope)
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
    /// Later batches may be written before `completion` runs.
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
