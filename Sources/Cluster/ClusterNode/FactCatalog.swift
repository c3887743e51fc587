import Campaigns
import ClusterInterface
import ClusterSharing
import FilterValues
import Membership
import ReplicatedFacts
import Reputation

/// The kinds of facts that a node sends and receives, one line for each.
enum FactCatalog {
    static let table: FactTable = {
        let kinds = [
            OrderFact.description,
            MemberLoad.description,
            AdmissionFact.description,
            MemberFact.description,
            ReputationFact.description,
            BlockFact.description,
            CampaignFact.description,
        ]
        let table = FactTable(kinds + SharedTable.allCases.map(\.factDescription))
        guard let table else { preconditionFailure("two kinds of facts share a number") }
        return table
    }()
}
