import Cryptography
import MailAuthentication
import MailValues
import SMTPProtocol

/// A message from its first octet to the reply: it is received, judged and committed.
///
/// A message that fits one chunk stays in memory. The body of a larger one goes to the store as chunks 1, 2, …
/// while it arrives. Its header section stays in memory, and is committed as chunk 0 with the head and the envelope.
final class IncomingMessage: @unchecked Sendable {
    // @unchecked: used only on the session's lane.
    enum Phase {
        /// Collects octets up to the size of a chunk, which must contain the whole header section.
        case buffering
        /// The header section is accepted, and the body goes to the store.
        case streaming
        /// Refused before the end of data. The remaining octets are dropped.
        case discarding(Refusal)
        /// The data has ended, and the store is still writing chunks.
        case flushing(EndOfData, Refusal?)
        case judging(Task<Void, Never>, judge: String)
        /// The store has the envelope, so only the store can decide the reply.
        case committing
        /// Refused or aborted. Its chunks are deleted as soon as none is being written.
        case dropped
    }

    /// The client's open question at the end of data.
    struct EndOfData {
        var facts: MessageFacts
        let ticket: Ticket
        let asker: any AnswerTaker
    }

    /// The part of a large message that is written ahead of its envelope.
    final class Chunks: @unchecked Sendable {
        // @unchecked: used by one task until it hands it to the lane.

        /// Includes the reserved chunk 0.
        var count: UInt32 = 1
        var inFlight = 0
        var sizeOctets = 0
        var digest = SHA256()
    }

    /// It changes only with an `EditedContent`.
    var id: QueueID
    let startedAt: Timestamp
    var phase = Phase.buffering
    /// Received, and not yet moved to `firstPiece` or to the store.
    var buffer: [[UInt8]] = []
    var bufferOctets = 0
    /// What is committed with the envelope. Element 0 is the head.
    var firstPiece: [[UInt8]] = []
    /// `firstPiece` as the client sent it. Only kept for a `MessageJudge`.
    var original: [[UInt8]] = []
    /// Chosen when the header section is read.
    var judge: (any MessageJudge)?
    var pool: String?
    /// Nil unless the node obeys such fields of this message.
    var controlFields: ControlFields?
    var acting: ActingSender?
    var loop: ForwardingLoop?
    /// What rewriting and the archive did, for `chappe explain`.
    var addressSteps: [String] = []
    var waivesTLS = false
    var signingKeys: [DKIMSigningKey] = []
    var chunks: Chunks?
    /// Octets counted in the `OctetBudget`.
    var budgeted = 0
    /// The sender's Message-ID, or the one that the node added.
    var messageID: String?
    /// Only if the policy records subjects.
    var subject: String?
    /// The From field, under the same condition.
    var author: String?
    /// Nil if the listener ignores campaigns.
    var fingerprints: FingerprintReader?

    init(id: QueueID, at startedAt: Timestamp) {
        self.id = id
        self.startedAt = startedAt
    }

    var chunksInFlight: Int { chunks?.inFlight ?? 0 }

    var refusal: Refusal? {
        switch phase {
        case .discarding(let refusal): refusal
        case .flushing(_, let refusal): refusal
        case .buffering, .streaming, .judging, .committing, .dropped: nil
        }
    }

    /// Releases the octets in memory. The caller returns the result to the budget.
    func releaseOctets() -> Int {
        defer { budgeted = 0 }
        buffer = []
        bufferOctets = 0
        firstPiece = []
        original = []
        fingerprints = nil
        return budgeted
    }
}
