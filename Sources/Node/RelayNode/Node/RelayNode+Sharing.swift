package import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import FilterValues

extension RelayNode {
    package func entries(in name: String) async throws(AdminProblem) -> EntryList {
        guard let table = OrderedTable(name: name) else {
            let names = OrderedTable.allCases.map(\.name).joined(separator: ", ")
            throw AdminProblem(.notFound, "there is no such table", advice: "the tables are \(names)")
        }
        return EntryList(cluster.sharing.ordered.rows(in: table))
    }

    package func records(about subject: String, skipping names: Set<String>) async -> MemberRecords? {
        await cluster.sharing.records(about: subject, skipping: names)
    }
}
