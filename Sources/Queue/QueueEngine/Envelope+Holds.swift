package import MailValues

extension Envelope {
    /// One owner's reason to keep a message in the queue. Each hold is released separately.
    package struct Hold: Sendable, Equatable {
        /// A campaign's name as an owner is this prefix and its fingerprint.
        package static let campaignPrefix = "verdict:"
        /// A restricted host or account has this prefix and its name.
        package static let senderPrefix = "host:"
        /// A milter that failed with `on-failure: hold` has this prefix and its name.
        package static let failedMilterPrefix = "milter-failure:"
        /// A domain that was removed from `relay.domains` has this prefix and its name.
        package static let removedDomainPrefix = "removed-domain:"
        /// The owner for a message that cannot be read from the store.
        package static let damageOwner = "store"

        /// The owner: `operator:0`, `listener:inside`, `restore`, `verdict:…`.
        package var by: String
        package var reason: String
        package var since: Timestamp

        package init(by: String, reason: String, since: Timestamp) {
            self.by = by
            self.reason = reason
            self.since = since
        }

        /// The node releases a campaign's hold when the campaign ends. All other holds wait for an operator.
        package var isByCampaign: Bool { by.hasPrefix(Self.campaignPrefix) }

        package var isBySender: Bool { by.hasPrefix(Self.senderPrefix) }

        package var campaign: Fingerprint? {
            isByCampaign ? Fingerprint(String(by.dropFirst(Self.campaignPrefix.count))) : nil
        }
    }

    /// The first hold; nil if the message is not held. Setting it leaves the other holds in place.
    package var hold: Hold? {
        get { holds.first }
        set { holds.replaceSubrange(0..<min(1, holds.count), with: newValue.map { [$0] } ?? []) }
    }

    package var campaignHold: Hold? { holds.first(where: \.isByCampaign) }

    /// Whether the message has a hold that only an operator can release.
    package var waitsForOperator: Bool { holds.contains { !$0.isByCampaign } }

    /// Adds a hold, unless its owner has one already.
    ///
    /// A campaign's hold stays last, so that an operator who ends a routine hold does not send suspected spam.
    package mutating func add(_ hold: Hold) {
        guard !holds.contains(where: { $0.by == hold.by }) else { return }
        holds.insert(hold, at: holds.firstIndex(where: \.isByCampaign) ?? holds.count)
    }
}
