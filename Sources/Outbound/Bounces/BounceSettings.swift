package import MailValues

/// What the node does about bounces and complaints. By default it does nothing.
package struct BounceSettings: Sendable, Equatable {
    /// What the node does with a recipient on the suppression list.
    package enum SuppressedAction: String, Sendable, CaseIterable { case refuse, drop }

    package var suppresses = false
    /// For tenants and accounts that do not set it, and for the provider's own mail.
    package var suppressedAction = SuppressedAction.refuse
    /// Domain patterns of the envelope senders whose mail is checked and gets a `FeedbackID`. Empty means all.
    package var senders: [String] = []
    package var addresses: [Mailbox] = []
    package var domains: [Domain] = []
    package var feedbackAddresses: [Mailbox] = []
    package var secretFile: String?
    /// The lines of `secretFile`. The first one signs.
    package var secrets: [[UInt8]] = []
    /// Nil means forever.
    package var bounceLifetime: Duration? = .seconds(180 * 86_400)
    package var complaintLifetime: Duration?
    package var entriesMost = 10_000_000
    package var replies = ReplyCatalogue()

    package init() {}

    package var readsReports: Bool { !(addresses.isEmpty && domains.isEmpty && feedbackAddresses.isEmpty) }

    /// Bounces have no sender, and are never covered.
    package func covers(_ sender: ReversePath) -> Bool {
        guard let name = sender.mailbox?.domain.name else { return false }
        return senders.isEmpty || senders.contains { $0.first == "." ? name.hasSuffix($0) : name == $0 }
    }

    /// Whether the node reads the mail for this address itself. That includes its VERP forms.
    package func isReportAddress(_ mailbox: Mailbox) -> Bool {
        func local() -> Substring { mailbox.localPart.lowercased().drop { $0 == "\"" } }
        func matches(_ own: Mailbox) -> Bool {
            guard own.domain == mailbox.domain, local().hasPrefix(own.localPart.lowercased()) else {
                return false
            }
            let tag = local().dropFirst(own.localPart.count)
            return tag.isEmpty || tag.first == "+" || tag.first == "-" && tag.contains("=")
        }
        // RFC 5321 §4.5.1: a person reads these.
        return domains.contains(mailbox.domain) && !["postmaster", "abuse"].contains(local())
            || addresses.contains(where: matches) || feedbackAddresses.contains(where: matches)
    }

    /// RFC 9477 §3.1: one signature is enough only for an address in the author's domain or below it.
    package func feedbackAddress(for author: Domain) -> Mailbox? {
        feedbackAddresses.first { $0.domain == author }
            ?? feedbackAddresses.first { $0.domain.name.hasSuffix("." + author.name) }
    }
}
