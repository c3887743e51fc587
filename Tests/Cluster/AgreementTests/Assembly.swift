import ClusterInterface
import MailValues
import Synchronization
import TestSupport

@testable import Agreement

final class FakeEtcd: EtcdRegisters {
    let isExternal = true
    /// Nil while it does not answer.
    private let stored = Mutex<[String: [UInt8]]?>([:])

    var values: [String: [UInt8]]? {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }

    func update(_ key: String, _ change: @escaping @Sendable ([UInt8]?) -> [UInt8]) -> [UInt8]? {
        stored.withLock { values in
            let new = change(values?[key])
            values?[key] = new
            return values?[key]
        }
    }
}

/// Members with an agreement each.
final class Assembly: Sendable {
    let cluster: FakeCluster
    let stores: [MemoryQueue]
    private let nodes = Mutex<[Int: Agreement]>([:])
    private let departed = Mutex<Set<NodeID>>([])

    init(_ count: Int, etcd: FakeEtcd? = nil, isFounded: Bool = true) async throws {
        (cluster, stores) = (FakeCluster(members: count), (0..<count).map { _ in MemoryQueue() })
        for index in 0..<count { try start(index, etcd: etcd) }
        if isFounded { await self[0].step() }
    }

    subscript(index: Int) -> Agreement { nodes.withLock { $0[index]! } }

    func id(_ index: Int) -> NodeID { cluster[index].ownMember.id }

    func start(
        _ index: Int, etcd: FakeEtcd? = nil, on store: MemoryQueue? = nil, restore: UInt64 = 0,
        backOff: @escaping @Sendable () -> Void = {}
    ) throws {
        cluster.clock.advance(by: .seconds(1))
        var seams = Agreement.Seams(uptime: { self.cluster.clock.now }, clock: { self.cluster.clock.now })
        seams.etcd = { etcd }
        seams.restore = { restore }
        seams.backOff = { _ in backOff() }
        seams.membership = { [self] in
            .init(
                cluster: "test", own: id(index), members: cluster[index].voters,
                departed: departed.withLock { $0 })
        }
        let node = try Agreement(store: store ?? stores[index], cluster: cluster[index], seams)
        nodes.withLock { $0[index] = node }
    }

    /// Only these members answer from now on.
    func connect(_ living: Int...) {
        for index in stores.indices { cluster.setAlive(living.contains(index), member: index) }
    }

    func evict(_ index: Int) { departed.withLock { _ = $0.insert(id(index)) } }

    /// Returns the member that has "x" after this one has asked for it, or nil without a decision.
    func take(by index: Int) async -> UInt8? {
        try? await self[index].replace("x", epoch: 0, with: [UInt8(index)]).value.first
    }
}
