import Convergence
import Filtering
import Intake
package import MailValues
import Synchronization

extension SharedKnowledge {
    /// The opinion of this campaign alone, without those that have a similar text.
    func opinion(ofCampaign fingerprint: Fingerprint) -> CampaignOpinion {
        let now = clock().wall
        return state.withLock { $0.opinion(of: fingerprint, among: [], $0.revoked(now: now), now: now) }
    }
}

extension SharedKnowledge: CampaignRegister {
    package func isInForce(_ fingerprint: Fingerprint) -> Bool {
        opinion(ofCampaign: fingerprint).decision != .none
    }

    package func covers(_ fingerprints: [Fingerprint]) -> Bool {
        let now = clock().wall
        return state.withLock {
            $0.opinion(of: fingerprints, now: now).decision != .none
                || $0.campaigns.revocation(ofAny: fingerprints, now: now) != nil
        }
    }
}
