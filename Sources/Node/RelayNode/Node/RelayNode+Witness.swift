import AdminProtocol
import ClusterInterface
import ClusterNode
import ClusterSharing
import CustomerObjects

extension RelayNode {
    /// The first parts of the routes that show the data of the whole cluster.
    private static let pathsWithoutWitness = Set(
        ObjectKind.allCases.map(\.outline.path) + ["usage", "figures", "quarantine"])

    /// An empty list from a witness would look like an empty cluster, for example in a nightly export.
    func witnessObstacle(to route: RouteOutline) -> AdminProblem? {
        guard cluster.sharing.ownMember.isWitness,
            Self.pathsWithoutWitness.contains(String(route.path.prefix { $0 != "/" }))
        else { return nil }
        return AdminProblem(
            .refused, "this node is a witness, which has neither customers nor mail",
            advice: "use another member")
    }
}
