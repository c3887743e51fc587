package import MailValues

/// What a change of queued mail must know about its second copies. The change does not count if a holder has taken the mail over.
package protocol MailOwnership: Sendable {
    /// Asks the holders of these messages, or of all, to renew their promises. Waits some seconds for a silent one.
    func awaitPromises(for ids: [QueueID]?) async

    /// The name of the message's holder, if that may have taken it over.
    func possibleNewOwner(of id: QueueID) -> String?

    /// Whether this node delivers the message as one of two, although its holder may take it over.
    func isAlone(with id: QueueID) -> Bool

    /// Sends the changes that are waiting. Returns the names of the holders that have not stored them.
    func flush() async -> [String]
}
