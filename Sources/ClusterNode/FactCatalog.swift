import Convergence
import Filtering
import Membership
import Reputation

/// The kinds of facts that a node sends and receives, one line for each.
enum FactCatalog {
    static let table: FactTable = {
        let table = FactTable([
            OrderFact.description,
            MemberLoad.description,
            AdmissionFact.description,
            MemberFact.description,
            ReputationFact.description,
            BlockFact.description,
            CampaignFact.description,
        ])
        guard let table else { preconditionFailure("two kinds of facts share a number") }
        return table
    }()
}
