/// What one check saw in a message.
package struct Finding: Sendable, Equatable {
    /// A reason that decides the action whatever the score is. No allow entry overrides it.
    package enum HardReason: String, Sendable, CaseIterable {
        case virus
        case forgedOwnDomain = "forged-own-domain"
        case criminalNetwork = "criminal-network"
        case openRelay = "open-relay"
        /// An attachment that the recipient's computer would run.
        case program
        /// The GTUBE test text.
        case test
    }

    /// Lower case, with the group first: `spf.fail`, `link.free-hosting`. The configuration refers to it.
    package var name: String
    /// Of all findings with one cause, only the strongest counts.
    package var cause: String
    /// Points towards spam. Signs of good mail are negative.
    package var weight: Double
    /// One line for the postmaster. It may quote the sender, so whatever prints it must escape it.
    package var evidence: String
    /// The finding does not count if one of these applies to the message.
    package var silencedBy: Circumstances
    package var hardReason: HardReason?
    /// The finding is shown and changes nothing.
    package var isWatched: Bool

    /// - Parameter cause: nil gives the finding a cause of its own.
    package init(
        _ name: String, weight: Double, evidence: String, cause: String? = nil,
        silencedBy: Circumstances = [], hardReason: HardReason? = nil, isWatched: Bool = false
    ) {
        self.name = name
        self.cause = cause ?? name
        self.weight = weight
        self.evidence = evidence
        self.silencedBy = silencedBy
        self.hardReason = hardReason
        self.isWatched = isWatched
    }
}

/// A finding that a check can report, for listing and for checking the names in the configuration.
package struct FindingKind: Sendable, Equatable {
    package var name: String
    /// The default. For a finding of varying weight, such as the model's, the highest value.
    package var weight: Double
    package var cause: String
    package var summary: String

    package init(_ name: String, weight: Double, cause: String? = nil, summary: String) {
        self.name = name
        self.weight = weight
        self.cause = cause ?? name
        self.summary = summary
    }
}
