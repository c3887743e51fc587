package import MailValues

package enum RecipientDecision: Sendable, Equatable {
    case accept(Acceptance)
    /// The caller must ask the source whether the address exists, and call again with the answer.
    case lookUp(Mailbox, source: String)
    case refuse(Reply)
}

/// An accepted address, and where it leads.
package struct Acceptance: Sendable, Equatable {
    /// Nil if the right is provisional.
    package var right: Right?
    /// `SharedRight.proof` decides about the whole message.
    package var provisional: SharedRight?
    /// Never empty.
    package var paths: [RecipientPath]
    /// What aliases and rewriting did, for `chappe explain`.
    package var steps: [String] = []
    /// The steps name the targets of a later owner, which may be on none of the paths. No tenant may read them then.
    package var stepsCrossOwners = false
    /// The paths that the message must not take, by their index.
    package var stops: [Int: PathStop] = [:]
    /// How many recipients the other paths add to the usage of each tenant.
    package var counts: [String: Int] = [:]
    /// A path is open only for transactional mail.
    package var needsTransactional = false
}

/// Why a message must not take one of its paths.
package struct PathStop: Sendable, Hashable {
    package enum Cause: Sendable {
        case blocked, suppressed, suspended, overQuota
        /// The address that the sender has written is on its own suppression list.
        case suppressedRecipient
    }

    package let cause: Cause
    /// The owner that has the entry or the limit.
    package let owner: MailOwner

    /// For that owner and the provider. The client must not read it.
    package var reason: String {
        switch cause {
        case .blocked: "the recipient has blocked this sender"
        case .suppressed: "not sent on, because the target is on the suppression list"
        case .suppressedRecipient: "the recipient is on the suppression list"
        case .suspended: "not sent on, because sending is suspended for this customer"
        case .overQuota: "not sent on, because it exceeds this customer's daily quota"
        }
    }

    /// Whether the copy goes to the owner's quarantine. If not, only its history is stored.
    package var isQuarantined: Bool { cause != .suppressed && cause != .suppressedRecipient }
}
