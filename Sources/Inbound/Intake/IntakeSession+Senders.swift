import MailValues
import RoutingPolicy
import SMTPProtocol

/// Sender addresses that the node changes on the way out: VERP and SRS.
extension IntakeSession {
    static let srsForged = Reply(550, EnhancedStatus(5, 1, 1), "This SRS address is not valid")
    private static let srsExpired = Reply(550, EnhancedStatus(5, 1, 1), "This SRS address has expired")
    private static let verpDenied = Reply(
        555, EnhancedStatus(5, 5, 4), "XVERP is only for clients that may relay")
    private static let verpNeedsSender = Reply(503, EnhancedStatus(5, 5, 4), "XVERP needs a sender address")

    /// A stranger must not cause one transaction and one bounce for each recipient.
    func refusal(ofVERP command: MailCommand) -> Reply? {
        guard command.verp != nil else { return nil }
        guard policy.relay.right(of: clientIdentity) != nil else { return Self.verpDenied }
        return command.reversePath == .null ? Self.verpNeedsSender : nil
    }

    func verp(of transaction: Transaction) -> VERPDelimiters? {
        guard transaction.mail.verp == nil, !policy.verpSenders.isEmpty,
            policy.verpSenders.contains(transaction.mail.reversePath.description.lowercased()),
            policy.relay.right(of: transaction.clientIdentity) != nil
        else { return transaction.mail.verp }
        return .standard
    }

    /// Nil if the usual relay policy decides.
    func decision(aboutSRS command: RecipientCommand, _ answers: [Mailbox: Bool]) -> RecipientDecision? {
        guard let rewriting = policy.senderRewriting, !AddressTrick.hasControls(command.rawPath) else {
            return nil
        }
        switch rewriting.reversed(command.mailbox, now: flow.clock()) {
        case .notRewritten:
            return command.mailbox.domain == rewriting.domain ? decision(aboutRole: command, answers) : nil
        case .original(let sender):
            guard policy.relay.isRelayDomain(sender.domain) else {
                return .accept(.rewrittenSender, mailbox: sender)
            }
            // The hash does not cover where the domain ends, so it is no reason to skip the recipient list.
            return decision(about: command, as: sender, answers)
        case .expired: return .refuse(Self.srsExpired)
        case .forged:
            // A server behind the node may use the domain for its own SRS addresses.
            return policy.relay.isRelayDomain(command.mailbox.domain) ? nil : .refuse(Self.srsForged)
        }
    }

    /// The node is the MX host of the SRS domain, so its postmaster must be reachable (RFC 5321 §4.5.1).
    private func decision(
        aboutRole command: RecipientCommand, _ answers: [Mailbox: Bool]
    ) -> RecipientDecision? {
        guard ["postmaster", "abuse"].contains(command.mailbox.localPart.lowercased()),
            !policy.relay.isRelayDomain(command.mailbox.domain)
        else { return nil }
        return decision(
            about: command, as: Mailbox(localPart: command.mailbox.localPart, domain: policy.hostname),
            answers)
    }

    private func decision(
        about command: RecipientCommand, as mailbox: Mailbox, _ answers: [Mailbox: Bool]
    ) -> RecipientDecision {
        var changed = command
        changed.mailbox = mailbox
        return policy.relay.recipientDecision(
            changed, sender: .null, client: clientIdentity, answers: answers)
    }
}
