package import AdminProtocol
package import ClusterSharing
package import Delivery
package import MailValues
package import Pacing
import QueueEngine
import Telemetry

/// Gives delivery its part of the limits that several nodes share: fixed shares, or grants from etcd.
package final class Coordinator: Sendable {
    package struct Seams: Sendable {
        /// This node's host name.
        let name: String
        let dispatcher: Dispatcher
        let cluster: SharedCluster
        let store: any QueueStore
        let lane: any Lane
        let events: any EventSink
        let clock: any DeliveryClock

        package init(
            name: String, dispatcher: Dispatcher, delivery: DeliverySeams, cluster: SharedCluster,
            lane: any Lane
        ) {
            (self.name, self.dispatcher, self.cluster, self.lane) = (name, dispatcher, cluster, lane)
            (store, events, clock) = (delivery.store, delivery.events, delivery.clock)
        }

        func log(_ state: String, detail: String? = nil) {
            var event = Event(.pace, at: clock.wallTime)
            event.add("state", state)
            if let detail { event.add("detail", detail) }
            events.write(event.encoded())
        }
    }

    /// It also runs beside etcd, so that its book is current if the operator changes the coordinator.
    private let shares: ShareKeeper
    private let grants: GrantKeeper?

    /// - Parameter etcd: Nil for fixed shares.
    package init(etcd: EtcdSettings?, _ seams: Seams) {
        shares = ShareKeeper(seams)
        grants = etcd.map { GrantKeeper($0, seams) }
    }

    /// Call it after the cluster has started, and before delivery does. Cancel the task after delivery has ended.
    package func start() -> Task<Void, Never> {
        let book = shares.start()
        return Task {
            async let granting: Void? = grants?.run()
            await shares.run(book)
            await granting
        }
    }

    package var problems: [NodeStatus.Problem] { shares.problems + [grants?.problem].compactMap { $0 } }
}

extension QueueStore {
    func note(_ key: [UInt8]) throws(StoreError) -> [UInt8]? {
        var found: [UInt8]?
        try notes(under: key) { name, value in
            if name == key { found = value }
            return false
        }
        return found
    }
}
