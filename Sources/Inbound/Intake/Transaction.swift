import FilterValues
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The sender and recipients of one transaction, and the client's right to send to them.
struct Transaction: Sendable {
    var mail: MailCommand
    /// Who spoke at MAIL; AUTH and STARTTLS cannot come within a transaction.
    let clientIdentity: ClientIdentity
    /// By the client's rights at MAIL.
    let clientDirection: MailDirection
    var recipients: [Recipient] = []
    /// The owner whose outgoing mail this is. Nil if the client may not relay.
    var sender: MailOwner? {
        didSet {
            for index in recipients.indices { recipients[index].approach?.sender = sender }
            tenant = sender?.tenant
        }
    }
    /// That of the sender if the client may relay, and otherwise that of the recipients.
    var tenant: String?
    /// See `Envelope.Labels.owners`.
    var owners: [Domain: String] = [:]
    /// See `Envelope.authorDomain`.
    var authorDomain: Domain?
    var right: Right?
    var provisional: SharedRight?
    /// The recipients that must not get the message, by their index.
    var stops: [Int: PathStop] = [:]
    /// How many recipients the message adds to the usage of each tenant.
    var counts: [String: Int] = [:]
    /// The index of each recipient, once an alias has brought some. A target of several addresses gets one copy.
    var readers: [Reader: Int]?
    /// The sequences of owners on the paths, once there are two recipients and the node has tenants.
    var sequences: Set<[MailOwner]> = []
    /// An alias leads to an address that only SMTPUTF8 can name.
    var needsUTF8 = false
    /// Further written addresses that led to a recipient, by its index. A milter may delete only some of them.
    var otherNames: [Int: Set<Mailbox>] = [:]
    /// What aliases and rewriting did, for `chappe explain`.
    var steps: [String] = []
    /// See `Acceptance.stepsCrossOwners`.
    var stepsCrossOwners = false
    /// The first recipient that was refused because it does not exist.
    var firstUnknown: Mailbox?
    /// Set if the recipient is an address that the node serves itself.
    var responder: (any MailResponder)?
    var terms = MessageTerms()
    /// What applies if the message itself names no mailing or no kind.
    var accountRequest = DeliveryRequest()
    /// See `RecipientContext` for these two.
    var mayBeTransactional = false
    var dropsSuppressed = false
    /// A recipient was accepted only because the header could still declare the message transactional.
    var needsTransactional = false

    init(_ mail: MailCommand, clientIdentity: ClientIdentity, clientDirection: MailDirection) {
        (self.mail, self.clientIdentity, self.clientDirection) = (mail, clientIdentity, clientDirection)
    }

    /// One for each recipient.
    var paths: [RecipientPath] { recipients.map(\.path) }

    /// The written addresses that have led to some of the recipients, without being their own.
    func aliases(leadingTo some: [Recipient]) -> Set<Mailbox> {
        guard readers != nil || !steps.isEmpty else { return [] }
        let targets = Set(some.map(\.mailbox))
        let further = otherNames.flatMap { index, names -> [Mailbox] in
            let target = recipients[index].mailbox
            return targets.contains(target) ? names.filter { $0.folded != target.folded } : []
        }
        return Set(some.filter { $0.written != $0.mailbox }.map(\.written)).union(further)
    }

    /// The accepted addresses as the client wrote them, each once.
    var writtenAddresses: [Mailbox] {
        var seen: Set<Mailbox> = []
        return (recipients.map(\.written) + otherNames.values.joined()).filter { seen.insert($0).inserted }
    }
}

extension Recipient {
    /// Each recipient of a transaction has a path of its own. For a stored one, use `Envelope.path(of:)`.
    var path: RecipientPath { (approach ?? Approach(sender: nil, receiver: nil)).path(to: mailbox) }
}
