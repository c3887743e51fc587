package import MailValues
import SMTPProtocol

/// A check whose result changes while the node runs.
package enum PathCheck: Sendable {
    /// Whether the tenant may send to one more recipient, after `pending` that are not counted yet.
    case sending(tenant: String, pending: Int)
    case block(ReversePath, to: Mailbox)
    case suppression(Mailbox, sender: ReversePath, tenant: String?)
    case queueShare(RecipientPath)
}

/// What the running node contributes to the decision about a recipient. Event loops call it.
package protocol RecipientFacts {
    /// Nil if the check passes.
    func refusal(by check: PathCheck) -> Reply?
    /// Nil if the source must be asked first.
    func exists(_ mailbox: Mailbox, source: String) -> Bool?
}

/// What the decision about a recipient depends on, besides the policy, the client and the two addresses.
package struct RecipientContext {
    /// The owner of the sender. If it is nil, the policy determines it.
    package var sender: MailOwner?
    /// The sum of `Acceptance.counts` for the earlier recipients of the transaction.
    package var counts: [String: Int] = [:]
    package var srs: (rewriting: SenderRewriting, now: Timestamp)?
    /// Without them, only the checks of the policy's own directory apply.
    package var facts: (any RecipientFacts)?
    /// A source has not answered. An alias is then accepted if another of its targets exists.
    package var hasFailedLookup = false
    /// The message is declared transactional, or its header can still do that.
    package var mayBeTransactional = false
    /// A recipient on the sender's suppression list is accepted, and its path is stopped.
    package var dropsSuppressed = false

    package init() {}

    func refusal(by check: PathCheck, _ policy: RelayPolicy) -> Reply? {
        policy.refusal(by: check) ?? facts?.refusal(by: check)
    }
}

/// One RCPT command, and all that the decision about it depends on.
struct RecipientRequest {
    var command: RecipientCommand
    var sender: ReversePath
    let client: ClientIdentity
    let right: Right?
    let answers: [Mailbox: Bool]
    var context: RecipientContext

    func exists(_ mailbox: Mailbox, source: String) -> Bool? {
        answers[mailbox] ?? context.facts?.exists(mailbox, source: source)
    }
}
