package import MailValues

/// What a change of queued mail must know about its second copies. The change does not count if a holder has taken the mail over.
package protocol MailOwnership: Sendable {
    /// After a start or a freeze, waits briefly until each holder has renewed its promise or reported its take-over.
    func awaitPromises() async

    /// The name of the message's holder, if that may have taken it over.
    func possibleNewOwner(of id: QueueID) -> String?

    /// Sends the changes that are waiting. Returns the names of the holders that have not stored them.
    func flush() async -> [String]
}
