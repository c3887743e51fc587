package import QueueEngine

/// State that holds or drops mail. The node asks it about new and adopted mail. It changes queued mail itself, with
/// `Dispatcher.carryOut`.
///
/// Mail that a person releases from quarantine or recovers does not pass it.
package protocol MailRestriction: AnyObject, Sendable {
    /// Reads the stored state, before the node accepts mail.
    func load() async
    /// The mail of the last run is in the schedule now.
    func queueLoaded()
    /// After a start, a join or a freeze of a node with other members. No delivery begins until it returns.
    func catchUp() async
    /// The node has fetched the operator's orders that it missed. No delivery begins until it returns.
    func ordersArrived()
    /// The hold with which intake stores a message. It is called on the event loop.
    func hold(forNew envelope: Envelope) -> Envelope.Hold?
    /// The hold with which a message from another member is stored. That member may have missed a change.
    func hold(forAdopted envelope: Envelope) -> Envelope.Hold?
    /// A message has come back into the schedule, or from another member.
    func handedOver(_ envelope: Envelope)
}

extension MailRestriction {
    package func load() async {}
    package func queueLoaded() {}
    package func catchUp() async {}
    package func ordersArrived() {}
    package func hold(forNew envelope: Envelope) -> Envelope.Hold? { nil }
    package func hold(forAdopted envelope: Envelope) -> Envelope.Hold? { nil }
    package func handedOver(_ envelope: Envelope) {}
}
