import Convergence
import Filtering
import Intake
package import MailValues
import Synchronization

extension SharedKnowledge: CampaignRegister {
    package func covers(_ fingerprints: [Fingerprint]) -> Bool {
        let now = clock().wall
        return state.withLock {
            $0.opinion(of: fingerprints, now: now).decision != .none
                || $0.campaigns.revocation(ofAny: fingerprints, now: now) != nil
        }
    }
}
