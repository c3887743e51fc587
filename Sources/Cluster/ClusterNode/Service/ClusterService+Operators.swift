package import AdminProtocol
import Cryptography
import HostSystem
import MailValues
import Membership

/// The cluster's operator keys.
extension ClusterService {
    package func operators() throws(AdminProblem) -> OperatorList {
        guard let member, !participation.isOut else {
            throw AdminProblem(
                .refused, "this node is in no cluster, so it has no operator keys",
                advice: "`chappe init` creates a cluster, `chappe join` joins one")
        }
        let now = WallClock.now()
        let first = member.book.operatorKey
        var orders: [[UInt8]: Order] = [:]
        for order in member.orders.all(now: now) where order.subject.kind == .operatorKey {
            orders[order.subject.octets] = order
        }
        let keys = [first] + orders.keys.filter { $0 != first }.sorted { $0.lexicographicallyPrecedes($1) }
        let rows = keys.map { key in
            let order = orders[key]
            return OperatorList.Row(
                key: NodeID(octets: key)?.hex ?? "", isFirst: key == first, isObeyed: order?.isLifted != true,
                reason: order?.reason, by: order?.by,
                grants: order?.isLifted == false ? Self.text(order?.payload ?? []) : nil,
                signatures: Self.text(
                    OperatorSignatures.marks(
                        by: key, orders: member.orders, admissions: member.book, now: now)))
        }
        return OperatorList(
            keys: rows, behind: member.orderChecks.outdated(includingUnknown: true).map(name).sorted())
    }

    private static func text(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(octets), as: UTF8.self)
    }
}
