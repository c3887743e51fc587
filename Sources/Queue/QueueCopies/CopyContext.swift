package import Agreement
package import ClusterInterface
package import HandoverProtocol
package import MailValues
package import QueueEngine
package import Telemetry

/// When the holders of a node's copies may take them over.
package struct TakeOverTerms: Sendable, Equatable {
    /// After this much silence. Nil means only after an eviction.
    package var patience: Duration?
    /// Whether `coordinator: etcd` is set. Version 0.3.0 then keeps its verdicts only there.
    package var usesEtcd: Bool

    package init(patience: Duration? = nil, usesEtcd: Bool = false) {
        (self.patience, self.usesEtcd) = (patience, usesEtcd)
    }
}

/// What the copies need of the rest of the node. Calls come from any thread.
package protocol CopyHost: AnyObject, Sendable {
    /// False until the members have confirmed that this node was neither evicted nor restored.
    var isConfirmed: Bool { get }
    /// Whether the schedule has all messages that the store had at the start.
    var isScheduled: Bool { get }
    /// Is asked only while this node's mail is not copied.
    var storedMessages: Int { get }
    /// The queued messages that wait for an operator, because their copies were doubtful.
    var heldAfterTakeOver: Int { get }
    /// They change while the node runs, such as when the cluster gets its third member.
    var takeOverTerms: TakeOverTerms { get }
    func newID() -> QueueID
    func policy(for envelope: Envelope) -> CopyPolicy
    /// The member to which a new message will probably move for its source address.
    func likelyMember(for envelope: Envelope) -> NodeID?
    /// Adds the holds that apply on this node to a message that it takes over.
    func restrict(_ envelope: inout Envelope)
    func schedule(_ envelope: Envelope, content: [[UInt8]])
    /// Takes messages out of the schedule. Returns those that are busy, and stay in it.
    func relinquish(_ ids: [QueueID]) -> [QueueID]
    func hold(_ ids: [QueueID], reason: String) async throws
    /// Whether this node has received the message in a handover from that one.
    func hasReceived(_ id: QueueID, from node: NodeID) throws(StoreError) -> Bool
    /// Asks the cluster how a term ends. Returns whether the holder has it.
    func decide(_ wish: TermVerdict, about other: NodeID, usesEtcd: Bool) async throws(Undecided) -> Bool
    /// Stores that this holder, as one of two, takes a term over without a verdict. Returns false if the term is void.
    func takeOverAlone(_ term: UInt64, from owner: NodeID) async throws(Undecided) -> Bool
}

/// What both sides of a node use: the owner of its own mail, and the holder of the others'.
package struct CopyContext: Sendable {
    let store: any CopyStore
    let cluster: any ClusterAccess
    let coding: any EnvelopeCoding
    let events: any EventSink
    /// It must go on while the process is frozen, and never jump.
    let uptime: @Sendable () -> Timestamp
    let clock: @Sendable () -> Timestamp
    package var origin = UptimeOrigin()
    package var zone: String?
    /// Whether this node's mail is copied. It holds the copies of others in any case.
    package var isOn = true
    /// Changes each time the store is restored or repaired.
    package var restore: UInt64 = 0
    /// Adds this node's name to a line of a message's history.
    package var named: @Sendable ([UInt8]) -> [UInt8] = { $0 }

    package init(
        store: any CopyStore, cluster: any ClusterAccess, coding: any EnvelopeCoding, events: any EventSink,
        uptime: @escaping @Sendable () -> Timestamp, clock: @escaping @Sendable () -> Timestamp
    ) {
        (self.store, self.cluster, self.coding, self.events) = (store, cluster, coding, events)
        (self.uptime, self.clock) = (uptime, clock)
    }

    func member(_ node: NodeID) -> MemberIdentity? { cluster.members.first { $0.id == node } }

    /// The members and witnesses besides this node and the other side of a term.
    func observers(besides other: NodeID) -> [MemberIdentity] {
        let own = cluster.ownMember.id
        return cluster.voters.filter { $0.id != own && $0.id != other }
    }

    func name(of node: NodeID) -> String { member(node)?.name ?? "\(node)" }

    func record(_ what: String, about node: NodeID, count: Int) {
        var event = Event(.cluster, at: clock())
        event.add("action", what)
        event.add("node", name(of: node))
        event.add("messages", .number(Int64(count)))
        events.write(event.encoded())
    }
}

/// The cluster's answer to the question of how a term ends.
enum Verdict: Sendable, Equatable {
    case takenOver
    case void
    /// Too few members answer. † The wish may still take effect.
    case undecided
    /// Owner and holder are the only members, so nobody can decide between them.
    case alone
}

extension CopyHost {
    package var heldAfterTakeOver: Int { 0 }

    package func likelyMember(for envelope: Envelope) -> NodeID? { nil }

    func verdict(on wish: TermVerdict, about other: NodeID, usesEtcd: Bool) async -> Verdict {
        do { return try await decide(wish, about: other, usesEtcd: usesEtcd) ? .takenOver : .void } catch {
            if case .alone = error, !usesEtcd { return .alone }
            return .undecided
        }
    }
}

extension Timestamp {
    static let longAgo = Timestamp(milliseconds: .min)
    static let forever = Timestamp(milliseconds: .max)
}
