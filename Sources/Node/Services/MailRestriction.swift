package import QueueEngine

/// Shared state that holds or drops queued mail. It changes the queue through the dispatcher, and the node tells it
/// whenever mail could escape a change.
package protocol MailRestriction: Sendable {
    /// Reads the stored state, before the node accepts mail.
    func load() async
    /// The mail of the last run is in the schedule now.
    func queueLoaded()
    /// After a start, a join or a freeze of a node with other members. No delivery begins until it returns.
    func catchUp() async
    /// The hold with which a message from a leaving member is stored. That member may have missed a change.
    func hold(forAdopted envelope: Envelope) -> Envelope.Hold?
    /// A message has come back into the schedule, or from another member.
    func handedOver(_ envelope: Envelope)
}

extension MailRestriction {
    package func load() async {}
    package func queueLoaded() {}
    package func catchUp() async {}
}
