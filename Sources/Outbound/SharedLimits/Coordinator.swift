package import AdminProtocol
package import ClusterSharing
package import Delivery
package import EtcdService
import FilterValues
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
    /// It also runs with fixed shares, so that the operator can set etcd up before the nodes use it.
    package let ownEtcd: EtcdService

    /// - Parameter usesEtcd: False for fixed shares.
    package init(
        etcd: EtcdSettings, usesEtcd: Bool, dataDirectory: String, clusterPort: UInt16, _ seams: Seams
    ) {
        let usesOwn = usesEtcd && etcd.endpoints.isEmpty
        ownEtcd = EtcdService(
            etcd, isInUse: usesOwn, dataDirectory: dataDirectory, clusterPort: clusterPort, seams.forEtcd)
        shares = ShareKeeper(seams)
        grants = usesEtcd ? GrantKeeper(etcd, own: usesOwn ? ownEtcd : nil, seams) : nil
    }

    /// Call it after the cluster has started, and before delivery does. Cancel the task after delivery has ended.
    package func start() -> Task<Void, Never> {
        let book = shares.start()
        return Task {
            // etcd stops last, because the grants are given back to it.
            let serving = Task { await ownEtcd.run() }
            async let granting: Void? = grants?.run()
            await shares.run(book)
            await granting
            serving.cancel()
            await serving.value
        }
    }

    package var problems: [NodeStatus.Problem] {
        shares.problems + [grants?.problem].compactMap { $0 } + ownEtcd.problems
    }
}

extension Coordinator.Seams {
    fileprivate var forEtcd: EtcdService.Seams {
        var seams = EtcdService.Seams(cluster: cluster, now: { clock.now }, wallTime: { clock.wallTime })
        seams.membership = {
            let roster = cluster.currentRoster
            return roster.place.map {
                .init(cluster: $0.cluster, node: roster.own.id, address: $0.address, members: roster.admitted)
            }
        }
        seams.isConfirmed = { !dispatcher.isOnHold }
        seams.log = { log($0, detail: $1) }
        return seams
    }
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
