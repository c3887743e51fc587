package import AdminProtocol
import ClusterInterface
package import ClusterSharing
package import Delivery
package import EtcdService
package import MailValues
package import Pacing
import QueueEngine
package import Services
import Synchronization
import Telemetry
import Threads

/// Gives delivery its part of the limits that several nodes share: fixed shares, or grants from etcd.
package final class Coordinator: Service {
    package struct Seams: Sendable {
        /// This node's host name.
        let name: String
        let dispatcher: Dispatcher
        let cluster: SharedCluster
        let context: ServiceContext
        let clock: any DeliveryClock
        let lane: any Lane

        package init(
            _ context: ServiceContext, name: String, dispatcher: Dispatcher, cluster: SharedCluster,
            clock: any DeliveryClock, lane: any Lane
        ) {
            (self.context, self.name, self.dispatcher) = (context, name, dispatcher)
            (self.cluster, self.clock, self.lane) = (cluster, clock, lane)
        }

        func log(_ state: String, detail: String? = nil) {
            var event = Event(.pace, at: clock.wallTime)
            event.add("state", state)
            if let detail { event.add("detail", detail) }
            context.events.write(event.encoded())
        }
    }

    /// It also runs beside etcd, so that its book is current when the cluster returns to fixed shares.
    private let shares: ShareKeeper
    private let startBook = Mutex<ShareBook?>(nil)
    private let grants: GrantKeeper
    private let absences: AbsenceKeeper
    /// The client of the last `update`. Its open connection saves a TLS handshake.
    private let idleClient = Mutex<EtcdClient?>(nil)
    private let kind: CoordinatorKind
    private let etcd: EtcdSettings
    /// It also runs with fixed shares, so that the operator can set etcd up before the nodes use it.
    package let ownEtcd: EtcdService

    package init(
        etcd: EtcdSettings, kind: CoordinatorKind, zone: String?, dataDirectory: String, clusterPort: UInt16,
        _ seams: Seams
    ) {
        var forEtcd = seams.forEtcd
        forEtcd.zone = zone
        ownEtcd = EtcdService(
            etcd, kind: kind, dataDirectory: dataDirectory, clusterPort: clusterPort, forEtcd)
        let own = kind == .etcd && !etcd.endpoints.isEmpty ? nil : ownEtcd
        let grants = GrantKeeper(etcd, own: own, insists: kind == .etcd, seams)
        let absences = AbsenceKeeper(grants, linger: etcd.linger, seams)
        let source = own.map {
            SourceKeeper($0, grants, absences, insists: kind == .etcd, linger: etcd.linger, seams)
        }
        (self.etcd, self.kind, self.grants, self.absences) = (etcd, kind, grants, absences)
        shares = ShareKeeper(seams, source: source, absences: absences)
    }

    /// The member's machine has refused a connection, so its process has ended.
    package func connectionRefused(by node: NodeID) { absences.connectionRefused(by: node) }

    /// Whether to ask etcd now who has what. Otherwise the members vote.
    package var decidesWithEtcd: Bool { kind == .etcd || ownEtcd.isReady }
    /// Whether the cluster has three members or more, and has chosen to run etcd by itself.
    package var hasAutomaticEtcd: Bool { ownEtcd.isAutomatic }

    /// Replaces a value in etcd, and returns what is there afterwards. Nil if etcd does not answer. It blocks.
    package func update(_ name: String, _ change: ([UInt8]?) -> [UInt8]) -> [UInt8]? {
        var client = takeClient()
        for _ in 0...client.settings.endpoints.count {
            guard case .records(let found, let revision) = client.send(.read([name])) else { continue }
            let old = found.first?.first?.value
            let new = change(old)
            if new == old ?? []
                || client.send(.write([GrantWrite(name, new, unchangedSince: revision)])) == .written([true])
            {
                idleClient.withLock { [client] in $0 = client }
                return new
            }
        }
        return nil
    }

    private func takeClient() -> EtcdClient {
        let idle = idleClient.withLock { $0.take() }
        guard etcd.endpoints.isEmpty else { return idle ?? EtcdClient(etcd) }
        let access = ownEtcd.access
        // After a failure it returns to this node's etcd, which is the first.
        if let idle, idle.settings == access.settings, idle.version == access.version, idle.failures.isEmpty {
            return idle
        }
        return EtcdClient(access.settings, version: access.version, first: 0)
    }

    /// Why `coordinator: etcd` would not work now with these settings, and the remedy.
    package func obstacle(toUsing etcd: EtcdSettings) async -> String? {
        guard !etcd.endpoints.isEmpty else { return ownEtcd.obstacle(toInsistingOn: etcd.program) }
        return await WorkerThread.run(name: "etcd-check") { () -> String? in
            var client = EtcdClient(etcd)
            let answers = etcd.endpoints.contains { _ in client.send(.read(["check"])) != .failed }
            let causes = client.failures.map { "\($0): \($1)" }.sorted().joined(separator: "; ")
            return answers ? nil : "etcd does not answer (\(causes)); check the section `etcd`"
        } ?? "the node cannot start a thread; try again"
    }

    package func prepare() { startBook.withLock { $0 = shares.start() } }

    /// Cancel it after delivery has ended.
    package func run() async {
        guard let book = startBook.withLock({ $0 }) else { return }
        // etcd stops last, because the grants are given back to it.
        let serving = Task { await ownEtcd.run() }
        async let granting: Void = grants.run()
        await shares.run(book)
        await granting
        await absences.finish()
        serving.cancel()
        await serving.value
    }

    package func handOver() async {
        // The claims of the closed connections end in the next rounds. Afterwards etcd refuses this node.
        if grants.isInUse { try? await Task.sleep(for: .milliseconds(500)) }
        await ownEtcd.depart()
    }

    package var operations: [AdminOperation] { ownEtcd.operations }

    package var problems: [NodeStatus.Problem] {
        shares.problems + [grants.problem].compactMap { $0 } + ownEtcd.problems
    }
}

extension Coordinator.Seams {
    fileprivate var forEtcd: EtcdService.Seams {
        var seams = EtcdService.Seams(cluster: cluster, now: { clock.now }, wallTime: { clock.wallTime })
        seams.membership = {
            let roster = cluster.currentRoster
            return roster.place.map {
                .init(
                    cluster: $0.cluster, node: roster.own.id, address: $0.address,
                    members: roster.admittedVoters)
            }
        }
        seams.isConfirmed = { !dispatcher.isOnHold }
        seams.needsGrants = { dispatcher.hasLimits && !dispatcher.hasShares }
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
