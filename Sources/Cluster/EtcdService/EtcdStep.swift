import AdminProtocol
import MailValues

/// A member of etcd, as etcd lists it.
struct EtcdMember: Sendable, Equatable {
    var id: UInt64
    /// Empty until it has started once.
    var name: String
    var peerURL: String
    var isLearner = false

    /// A node's name in etcd.
    static func name(of node: String) -> String { String(node.prefix(16)) }

    func belongs(to node: String, _ card: EtcdCard) -> Bool {
        name.isEmpty ? peerURL == card.peerURL : name == Self.name(of: node)
    }
}

/// What a coordinator knows at the start of a round.
struct EtcdSituation {
    var node: String
    var card: EtcdCard
    /// This node is the founder, and its wait is over. Its etcd has never answered, so no node has used it.
    var mayFound = false
    var hasData = false
    var isRunning = false
    /// Its etcd has failed several times in a row, and the data may be the cause.
    var isBroken = false
    /// Nil if no member with a quorum answers.
    var members: [EtcdMember]?
    /// The names of the voters whose node is up and whose etcd works.
    var working: Set<String> = []
    /// See `StrayWatch`.
    var stray: EtcdMember?

    /// A removal, if the voters that are left keep a quorum.
    fileprivate func removal(of member: EtcdMember) -> EtcdStep {
        let left = (members ?? []).filter { !$0.isLearner && $0 != member }
        return member.isLearner || 2 * left.count { working.contains($0.name) } > left.count
            ? .remove(member.id) : .wait
    }
}

/// The next thing that a coordinator does. Each step can be repeated, so a crash between two does no harm.
///
/// A new member starts as a learner, which has no vote. So a node that fails while it joins does not cost the quorum.
enum EtcdStep: Equatable {
    case wait
    /// Delete the data of an earlier attempt, and start an empty etcd.
    case found
    /// Start with the stored data, or join these members.
    case start(others: [EtcdMember])
    /// Stop, and delete the data.
    case erase
    case become(CoordinatorRole)
    case addLearner
    case promote(UInt64)
    /// Give this member the current address of this node.
    case move(UInt64)
    case remove(UInt64)

    init(_ situation: EtcdSituation) {
        guard let members = situation.members else {
            self = Self.stepWithoutQuorum(situation)
            return
        }
        let own = members.first { $0.belongs(to: situation.node, situation.card) }
        let others = members.filter { $0 != own }
        if situation.card.role == .leaving {
            // The other voter may have left at the same moment.
            self =
                own.map { others.allSatisfy(\.isLearner) ? .become(.voter) : situation.removal(of: $0) }
                ?? .become(.client)
        } else if let own {
            self = Self.step(as: own, beside: others, situation)
        } else if situation.card.role == .voter {
            self = .become(.joining)
        } else {
            self = situation.hasData || situation.isRunning || situation.isBroken ? .erase : .addLearner
        }
    }

    private static func stepWithoutQuorum(_ situation: EtcdSituation) -> Self {
        if situation.isRunning { return .wait }
        // † An etcd that was stopped in its first moments has a log without a member, and never elects a leader.
        if situation.mayFound { return .found }
        if situation.hasData { return .start(others: []) }
        // If no other node has data either, `Founding` then makes a new etcd.
        return situation.card.role == .voter ? .become(.joining) : .wait
    }

    private static func step(
        as own: EtcdMember, beside others: [EtcdMember], _ situation: EtcdSituation
    ) -> Self {
        // A member that has lost data has forgotten its votes, so it must come back as a new one.
        let hasLostData = !own.name.isEmpty && !situation.hasData
        if !situation.isRunning, hasLostData || situation.isBroken { return .remove(own.id) }
        // Before 3.5.31, etcd lists a learner with a changed address as a voter, although it has no vote.
        if own.peerURL != situation.card.peerURL { return own.isLearner ? .remove(own.id) : .move(own.id) }
        if !situation.isRunning { return .start(others: others) }
        if own.isLearner { return .promote(own.id) }
        if situation.card.role != .voter { return .become(.voter) }
        return situation.stray.map(situation.removal) ?? .wait
    }
}

/// Finds members of etcd that belong to no coordinator, and learners that make no progress.
struct StrayWatch {
    /// The card of a new member arrives within this time.
    static let unknownLongest = Duration.seconds(10)
    /// For a voter whose node has left or was replaced. It would count against the quorum.
    static let formerLongest = Duration.seconds(2)
    /// etcd allows one learner, so one that makes no progress keeps all other nodes out.
    static let learningLongest = Duration.seconds(60)

    private var since: [UInt64: Timestamp] = [:]

    /// - Parameter cards: Of all members of the cluster, this node included.
    mutating func stray(among members: [EtcdMember], cards: [String: EtcdCard], now: Timestamp) -> EtcdMember?
    {
        let suspects = members.compactMap { member -> (member: EtcdMember, patience: Duration)? in
            guard cards.contains(where: { $1.role != .client && member.belongs(to: $0, $1) }) else {
                let isFormer = !member.isLearner && !cards.contains { member.belongs(to: $0, $1) }
                return (member, isFormer ? Self.formerLongest : Self.unknownLongest)
            }
            return member.isLearner ? (member, Self.learningLongest) : nil
        }
        since = Dictionary(suspects.map { ($0.member.id, since[$0.member.id] ?? now) }) { $1 }
        return suspects.first { now - (since[$0.member.id] ?? now) >= $0.patience }?.member
    }
}
