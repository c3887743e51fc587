package import MailValues

/// What the replies of other hosts mean: the operator's entries, and then those of the shipped `replies.yaml`.
///
/// In each table, the first entry that matches decides.
package struct ReplyCatalogue: Sendable, Equatable {
    package var blocks: [KnownReply] = []
    package var classes: [KnownReply] = []
    /// They overrule a class that suppresses, and no other.
    package var doubts: [KnownReply] = []
    /// Signs that a failure is not about the recipient, whatever its class is.
    package var otherCauses: [KnownReply] = []
    /// Replies of a smarthost about the account that the node sends with.
    package var logins: [KnownReply] = []
    /// The shipped names of providers, by suffix of the MX host name.
    package var providers: [String: String] = [:]

    package init() {}

    package var names: [String] { (blocks + classes + doubts + otherCauses + logins).map(\.name) }

    /// These entries, followed by those of `other` that are not `excluded`.
    package func followed(by other: ReplyCatalogue, without excluded: [String]) -> ReplyCatalogue {
        var all = self
        all.providers.merge(other.providers) { own, _ in own }
        let tables: [WritableKeyPath<Self, [KnownReply]>] = [
            \.blocks, \.classes, \.doubts, \.otherCauses, \.logins,
        ]
        for table in tables {
            all[keyPath: table] += other[keyPath: table].filter { !excluded.contains($0.name) }
        }
        return all
    }

    /// Whether the host refuses because of this source address. In doubt the answer is no.
    package func isBlock(_ reply: Reply, of source: IPAddress) -> Bool {
        reply.code >= 400 && isBlock(FailureText(reply.description), source: source)
    }

    /// The entry by which a smarthost refuses the node's account, and not the message.
    package func loginEntry(for reply: Reply, to command: String) -> KnownReply? {
        let (text, stage) = (FailureText(reply.description), KnownReply.Stage(command: command))
        return logins.first {
            ($0.stages.isEmpty || $0.stages.contains(stage)) && $0.matches(text, source: nil)
        }
    }

    package func bounceClass(of reply: Reply) -> BounceClass {
        cause(of: FailureText(reply.description), status: reply.enhanced).bounceClass
    }

    /// Some providers answer DATA with "unknown user" when the filter of an existing user refuses the sender. Others
    /// check the recipient only then.
    package func countsAfterData(_ reply: Reply) -> Bool {
        cause(of: FailureText(reply.description), status: reply.enhanced).isCertain
    }

    /// Whether a permanent reply shows that the recipient's address is dead.
    package func provesDead(_ recipient: Mailbox, by reply: Reply) -> Bool {
        let text = FailureText(reply.description)
        let cause = cause(of: text, status: reply.enhanced)
        return cause.bounceClass.isDeadAddress && !hasOtherCause(text, isCertain: cause.isCertain)
            && !text.namesOthers(than: ListAddress(recipient))
    }

    /// The text counts more than the status, because many hosts use 5.1.1 or 5.7.1 for every refusal.
    ///
    /// In doubt the result is not a class that suppresses the recipient.
    func cause(of text: FailureText, status: EnhancedStatus?) -> (bounceClass: BounceClass, isCertain: Bool) {
        let entry = classes.first { $0.matches(text, source: nil) }
        if let entry, entry.isCertain { return (entry.bounceClass, true) }
        let byStatus = status.flatMap(BounceClass.init(status:))
        let found = entry?.bounceClass ?? byStatus ?? .other
        if found != .authentication, found != .invalidSender, isBlock(text, source: nil) {
            return (.spamBlock, false)
        }
        guard found.isDeadAddress else { return (found, false) }
        // With a status about security, the disabled account can be the one that the node has logged in with.
        let blamesOthers =
            byStatus == .invalidSender || byStatus == .authentication || byStatus == .expired
            || byStatus == .mailboxFull || byStatus == .policy && found == .inactiveMailbox
        let doubt = doubts.first { $0.matches(text, source: nil) }?.bounceClass
        return (doubt ?? (blamesOthers ? byStatus : nil) ?? found, false)
    }

    /// The failure was temporary, or about the sender, or about a forwarding target.
    func hasOtherCause(_ text: FailureText, isCertain: Bool) -> Bool {
        text.isTemporary || text.isAfterMail || text.hasEmptyAddress || text.hasOtherCode && !isCertain
            || otherCauses.contains { $0.matches(text, source: nil) }
    }

    private func isBlock(_ text: FailureText, source: IPAddress?) -> Bool {
        blocks.first { $0.matches(text, source: source) }?.isBlock ?? false
    }
}
