package import AdminProtocol
import Cryptography
import HostSystem
import MailValues
import Membership

/// Whose orders the cluster obeys.
extension ClusterService {
    package func operators() throws(AdminProblem) -> OperatorList {
        guard let member, !participation.isOut else {
            throw AdminProblem(
                .refused, "this node is in no cluster, so it obeys no operator",
                advice: "`chappe init` founds a cluster, `chappe join` enters one")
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
                    OperatorWords.marks(by: key, orders: member.orders, admissions: member.book, now: now)))
        }
        return OperatorList(keys: rows, behind: behind(includingUnheard: true).map(name).sorted())
    }

    private static func text(_ octets: [UInt8]) -> String {
        String(decoding: Base64.encode(octets), as: UTF8.self)
    }

    /// Members that would not understand another operator's key than the first: they run the first release.
    private func behind(includingUnheard: Bool) -> [NodeID] {
        guard let member else { return [] }
        return member.book.members.subtracting(member.gone).subtracting([member.me]).filter { node in
            member.abilities[node].map { !$0.contains(.operatorKeys) } ?? includingUnheard
        }
    }

    /// † A member of the first release refuses what another key than the first has signed, and would go on without the order.
    func checkUnderstanding(_ order: Order) throws(AdminProblem) {
        let grantsKey = order.subject.kind == .operatorKey && !order.isLifted
        guard grantsKey || order.isByGrantedKey else { return }
        // Who is evicted need not obey; who is to drain or to leave must.
        let subject = order.subject.kind == .eviction ? NodeID(octets: order.subject.octets) : nil
        let behind = behind(includingUnheard: grantsKey).filter { $0 != subject }
        guard !behind.isEmpty else { return }
        let names = behind.map(name).sorted().joined(separator: ", ")
        throw AdminProblem(
            .refused,
            "\(names) would not obey it: a member of version 0.1.0 knows the cluster's first key alone",
            advice:
                "upgrade \(names), or start what does not answer; a member that is gone for good goes by `chappe force-leave`"
        )
    }

    /// Keys that were removed let nobody in any more.
    func obeyOperators() {
        guard let removed = member?.orders.removedOperators else { return }
        member?.book.removedOperators = removed
    }
}
