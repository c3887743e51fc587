package import HandoverProtocol
package import MailValues

/// The progress of a leave, for `chappe leave` and `chappe status`.
package struct LeavingProgress: Sendable, Equatable {
    package var phase: LeavingNode.Phase = .staying
    /// Messages that no receiver has stored yet, as far as the queue has been read. Includes marks of an
    /// earlier leave.
    package var messagesLeft = 0
    /// Of those, the marked ones, which this node does not try to deliver.
    package var offered = 0
    /// Messages that a receiver has acknowledged.
    package var handedOver = 0
    /// Recipients delivered from this node since the leave began.
    package var delivered = 0
    /// Recipients bounced by this node since the leave began.
    package var bounced = 0
    package var receivers: [NodeID: HandoverSummary.Share] = [:]
    /// Messages taken back from evicted receivers, which may have delivered them.
    package var possibleDuplicates = 0
    /// Messages received from other nodes since the start.
    package var takenOver = 0
    /// What the leave needs from other members before it can continue.
    package var waitsFor: LeavingNode.Obstacle?
    /// A store error that blocks the leave, as text for the operator.
    package var obstacle: String?

    package init() {}

    /// A leave has started, and is neither complete nor cancelled.
    package var isUnderWay: Bool { phase != .staying && phase != .left }
}
