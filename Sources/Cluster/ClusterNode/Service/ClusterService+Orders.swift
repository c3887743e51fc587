package import AdminProtocol
import ClusterSharing
import HostSystem
import MailValues
import Membership
import QueueEngine

extension ClusterService {
    /// Stores, publishes and applies a new order. Returns the number of queued messages that it affects.
    @discardableResult
    func keep(_ order: Order, isOurs: Bool, now: Timestamp) async -> Int {
        member?.driver.keep(.order(order))
        let failure = await store.order(order)
        if isOurs {
            publish(order, now: now)
        } else {
            // Stop publishing any older order about the same subject.
            member?.driver.withdraw(OrderFact.self, about: order.subject)
        }
        var fields: [(name: StaticString, value: String)] = [
            ("subject", order.subject.kind.word), ("number", "\(order.number)"), ("by", order.by),
            ("reason", order.reason), ("lifted", "\(order.isLifted)"),
            ("stored", failure.map(\.description) ?? "yes"),
        ]
        if let entry = order.entry { fields.append(("entry", entry.text)) }
        record("order", fields: fields)
        return await handle(orders: .received(order))
    }

    /// Returns the number of queued messages that the event affects.
    @discardableResult
    func handle(orders event: OrderEffects.Event) async -> Int {
        let admission = member.flatMap { $0.book.admission(of: $0.me)?.number } ?? 0
        var count = 0
        for action in member?.orderEffects.handle(event, admission: admission, now: WallClock.now()) ?? [] {
            switch action {
            case .evict(let node, let number):
                // Read first: the eviction removes the member's last report.
                count += await list().members.first { $0.node == node.hex }?.load?.queuedMessages ?? 0
                await evict(node, number: number)
            case .drain(let isOn, let order): host?.setDraining(isOn, by: order)
            case .leave(let isOn, let order): host?.setLeaving(isOn, by: order)
            case .updateOperators: await updateOperators()
            case .applyToMail(let orders): count += host?.obey(orders) ?? 0
            case .setRevoked(let revoked): member?.driver.setRevoked(revoked)
            }
        }
        return count
    }

    /// A removed key admits no more nodes, and its orders end unless the removal lists them.
    private func updateOperators() async {
        guard let removed = member?.orders.removedOperators else { return }
        member?.book.removedOperators = removed
        let dropped = member?.orders.takeDropped() ?? []
        await store.forget(dropped)
        for order in dropped {
            member?.driver.withdraw(OrderFact.self, about: order.subject)
            await handle(orders: .received(order.withdrawn(at: WallClock.now())))
        }
    }

    /// Why this node refuses unsigned orders; nil if it is in no cluster and accepts them.
    package func localOrderObstacle() -> AdminProblem? {
        do throws(AdminProblem) { try participation.checkCommand() } catch {
            return member == nil && !participation.isEvicted && !hasLeft ? nil : error
        }
        return AdminProblem(
            .refused, "this node is in a cluster, whose operator signs its orders",
            advice: "use `chappe` with --operator-key")
    }
}
