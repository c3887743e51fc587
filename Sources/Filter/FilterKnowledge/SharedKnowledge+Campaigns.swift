import Campaigns
import Intake
package import MailValues
import Membership
import ReplicatedFacts
import Synchronization

extension SharedKnowledge {
    /// The opinion of this campaign alone, without those that have a similar text.
    func opinion(ofCampaign fingerprint: Fingerprint) -> CampaignOpinion {
        let now = clock().wall
        return state.withLock { $0.opinion(of: fingerprint, among: [], $0.revoked(now: now), now: now) }
    }

    package var campaignsInForce: Int { campaigns().count { $0.decision != .none } }

    /// Whether a message with these fingerprints belongs to a campaign. Unlike an opinion, it builds no text.
    package func isAnyInForce(_ fingerprints: [Fingerprint]) -> Bool {
        let now = clock().wall
        return state.withLock { state in
            let revoked = state.revoked(now: now)
            return fingerprints.flatMap(state.campaigns.matching).contains {
                (state.campaigns.reports[$0] != nil || state.campaigns.orders[$0] != nil)
                    && state.campaigns.decision(
                        $0, at: state.node, without: revoked, overlapping: fingerprints, now: now) != .none
            }
        }
    }

    /// Whether a revocation of the campaign, of a similar one or of one of its reporters is in force.
    func isRevoked(_ fingerprint: Fingerprint) -> Bool {
        let now = clock().wall
        return state.withLock {
            $0.campaigns.revocation(ofAny: [fingerprint], now: now) != nil
                || !$0.revoked(now: now).isDisjoint(with: ($0.campaigns.reports[fingerprint] ?? [:]).keys)
        }
    }

    /// When the campaign, a similar one or one of its reporters was last revoked, also if a newer order overrides that.
    func lastRevocation(ofCampaign fingerprint: Fingerprint) -> Timestamp? {
        let orders = state.withLock { state in
            state.campaigns.matching(fingerprint).compactMap { state.campaigns.revocations[$0] }
                + (state.campaigns.reports[fingerprint] ?? [:]).keys.compactMap { state.revokedOrigins[$0] }
        }
        // The number of an order is the time at which it was signed.
        return orders.map(\.number).max().map { Timestamp(milliseconds: Int64(clamping: $0)) }
    }

    /// The number of the order that puts a campaign in force; 0 if only reports do, and nil if nothing does.
    func basis(ofCampaign fingerprint: Fingerprint) -> UInt64? {
        guard isInForce(fingerprint) else { return nil }
        let now = clock().wall
        return state.withLock { $0.campaigns.order(fingerprint, now: now).order?.number ?? 0 }
    }
}

extension SharedKnowledge: CampaignRegister {
    package func isInForce(_ fingerprint: Fingerprint) -> Bool {
        opinion(ofCampaign: fingerprint).decision != .none
    }

    package func covers(_ fingerprints: [Fingerprint]) -> Bool {
        if state.withLock({ $0.campaigns.isEmpty && $0.campaigns.revocations.isEmpty }) { return false }
        let now = clock().wall
        return state.withLock {
            $0.opinion(of: fingerprints, now: now).decision != .none
                || $0.campaigns.revocation(ofAny: fingerprints, now: now) != nil
        }
    }
}
