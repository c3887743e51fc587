package import MailValues
package import MessageFormat

/// Reads the mail for report addresses, and keeps the suppression list. It is called on the event loop.
package protocol BounceHandler: MailResponder {
    /// If false, intake skips the other calls.
    var isOn: Bool { get }

    /// Whether suppressed recipients are accepted and dropped, unless the account or the tenant decides.
    var dropsSuppressed: Bool { get }

    /// One of the `SuppressionReplies` for a suppressed recipient of outgoing mail, a temporary failure, or nil.
    func refusal(of recipient: Mailbox, sender: ReversePath, tenant: String?) -> Reply?
    /// So many recipients were refused or dropped. An entry alone does not decide that.
    func countSuppressed(_ count: Int)

    /// The header fields by which a report about this outgoing message is recognized.
    ///
    /// - Parameters:
    ///   - hidesTargets: an alias of another owner leads to a recipient.
    ///   - signedAuthor: the domain in From, if the node signs the message and it has no CFBL fields yet.
    func fields(
        for id: QueueID, sender: ReversePath, tenant: String?, soleRecipient: Mailbox?, hidesTargets: Bool,
        signedAuthor: () -> Domain?
    ) -> [AddedField]
}
