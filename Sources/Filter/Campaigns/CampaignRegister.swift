package import MailValues

/// The node's known campaigns, as the filter uses them. The methods only touch memory, from any thread.
package protocol CampaignRegister: Sendable {
    /// Whether a campaign or a revocation already covers a message with these fingerprints.
    func covers(_ fingerprints: [Fingerprint]) -> Bool

    /// Whether the campaign with exactly this fingerprint has neither expired nor been revoked.
    func isInForce(_ fingerprint: Fingerprint) -> Bool

    /// Records a campaign that this node has detected, and reports it to the other members.
    func observe(_ fact: CampaignFact, about fingerprint: Fingerprint, lifetime: Duration)
}
