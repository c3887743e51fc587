package import MailValues
package import QueueEngine

/// What a handover needs of the copies, so that a holder can take a message over without receiving it again.
///
/// Calls come from any thread. Those that are not `async` may read the disk.
package protocol HandoverCopies: Sendable {
    /// Gets the messages that a receiver claims, and their mark. Returns those that were taken back, or nil for "ask again".
    typealias ClaimAnswer = @Sendable ([QueueID], Envelope.Handover) async -> Set<QueueID>?

    /// The node's store without copying: a change that is committed here does not reach the holder.
    var localStore: any QueueStore { get }

    /// The holder of one of this node's messages. `isCurrent`: it has confirmed the copy, and no change waits for it.
    func holder(of id: QueueID) -> (node: NodeID, isCurrent: Bool)?

    /// Tells the states of a message apart. It ignores the mark.
    func digest(of envelope: Envelope) -> UInt64

    /// This node's copy of another member's message. Nil if it is missing, unreadable or in another state.
    func copy(of id: QueueID, owner: NodeID, digest: UInt64) -> CopiedMessage?

    /// One piece of such a copy, as its owner has stored it.
    func piece(_ number: UInt32, of id: QueueID, owner: NodeID) -> [UInt8]?

    /// Commits the changes that adopt these messages, and deletes their copies in the same write.
    ///
    /// † A copy that remained would be delivered again if the owner died. It throws without a write if a take-over has
    /// come first.
    func commit(_ changes: [QueueChange], replacingCopies ids: [QueueID], of owner: NodeID) async throws

    /// Calls `completion` when the holders of these messages have stored them, or have failed.
    func awaitCopies(of ids: [QueueID], completion: @escaping @Sendable () -> Void)

    /// Tells the giver that these messages are stored here. What it does not confirm at once is claimed later.
    func claim(_ receipts: [Receipt], from giver: NodeID) async

    /// † These stored messages are not delivered until the giver confirms them, or is down. Those that it has taken back
    /// are dropped.
    func claimLater(_ receipts: [Receipt], from giver: NodeID)

    func answerClaims(_ answer: @escaping ClaimAnswer)

    /// The messages that a member has taken over from the receiver. Nil while that can still change, or without a majority.
    func takenOver(of pass: LeavingNode.StrandedPass) async -> Set<QueueID>?
}

/// The parts of an offer that a holder reads from its copy.
package struct CopiedMessage: Sendable {
    package var envelope: Envelope
    package var firstPiece: [UInt8]
    package var history: [[UInt8]]

    package init(envelope: Envelope, firstPiece: [UInt8], history: [[UInt8]]) {
        (self.envelope, self.firstPiece, self.history) = (envelope, firstPiece, history)
    }
}
