import AdminProtocol
import Pacing

/// The members and their cards at one moment, and what follows from them. Members with the same cards decide the same.
struct EtcdCensus {
    struct Member {
        var node: String
        var name: String
        var isAlive = true
        /// It has been down for `EtcdSteward.absenceLongest`.
        var isLongDown = false
        var isWitness = false
        /// Nil until it has sent one.
        var card: EtcdCard?

        var isAble: Bool { card?.traits.map { $0.obstacle == nil && $0.wish != false } ?? false }
    }

    /// The smallest number that survives the loss of one.
    static let coordinatorCount = 3

    /// This node and the witnesses are among them.
    var members: [Member]
    var generation: Int64
    var policy: EtcdPolicy?

    /// A member whose version or configuration rules out an automatic etcd.
    var objector: Member? {
        members.first { member in
            guard let traits = member.card?.traits else { return member.card != nil }
            return traits.declines || (traits.needsCommand == true && policy?.isCommanded != true)
        }
    }

    var insister: Member? { members.first { $0.card?.traits?.insists == true } }

    /// The cluster chooses its coordinators, and takes over the mail of a dead member without being told.
    var isAutomatic: Bool {
        policy?.isAutomatic == true && objector == nil && members.count >= Self.coordinatorCount
    }

    var voters: [Member] { members.filter { $0.card?.role == .voter && $0.card?.generation == generation } }
    var workingVoters: [Member] { voters.filter { $0.isAlive && $0.card?.problem == nil } }

    // MARK: Choice

    /// Whether enough members can run etcd. One that has not sent its card yet may be able to.
    var hasEnough: Bool {
        isAutomatic && members.count { $0.isAble || $0.card == nil } >= Self.coordinatorCount
    }

    /// An etcd of two fails with either of them, so a cluster does better without it.
    ///
    /// A voter of release 0.3.0 would not stop with the others, and would stay behind without a quorum.
    var isSuperfluous: Bool {
        policy?.isAutomatic == true && !hasEnough && insister == nil
            && !members.contains { $0.card?.traits?.wish == true }
            && voters.allSatisfy { $0.card?.traits != nil }
    }

    /// The nodes that should be coordinators; empty if too few can.
    ///
    /// The operator's choice comes first, then a new zone, and then a node that is a coordinator already.
    var chosen: Set<String> {
        var rest = members.filter(\.isAble)
        guard isAutomatic, rest.count >= Self.coordinatorCount else { return [] }
        var chosen = rest.filter { $0.card?.traits?.wish == true && !$0.isLongDown }
        func rank(_ member: Member) -> (Int, Int, Int, String) {
            let role = member.card?.role
            return (
                member.isLongDown || (!member.isAlive && role != .voter) ? 1 : 0,
                chosen.count { $0.card?.traits?.zone == member.card?.traits?.zone },
                role == .voter && isSeated(member) ? 0 : role == .voter || role == .joining ? 1 : 2,
                member.node
            )
        }
        while chosen.count < Self.coordinatorCount {
            rest.removeAll { other in chosen.contains { $0.node == other.node } }
            chosen += rest.sorted { rank($0) < rank($1) }.prefix(1)
        }
        return Set(chosen.map(\.node))
    }

    /// A voter that was replaced while it was down still calls itself one.
    private func isSeated(_ member: Member) -> Bool {
        let lists = workingVoters.filter { $0.node != member.node }.compactMap { $0.card?.seats }
        return lists.isEmpty || lists.contains { $0[EtcdMember.name(of: member.node)] != nil }
    }

    /// The voters that others have replaced. None goes before all its successors work.
    var replaced: Set<String> {
        let chosen = chosen
        guard !chosen.isEmpty, chosen.isSubset(of: workingVoters.map(\.node)) else { return [] }
        return Set(voters.map(\.node)).subtracting(chosen)
    }

    /// A cluster with `coordinator: etcd` has shrunk, and has lost all its coordinators on the way.
    private var lacksCoordinator: Bool {
        policy?.isAutomatic == true && !hasEnough && insister != nil && generation > 0
            && members.allSatisfy { $0.card?.role == .client }
    }

    func role(of node: String, after role: CoordinatorRole) -> CoordinatorRole {
        if lacksCoordinator, members.filter({ $0.isAlive && $0.isAble }).map(\.node).min() == node {
            return .joining
        }
        let chosen = chosen
        // A new member would otherwise choose itself before it has heard of the voters.
        guard !chosen.isEmpty, !members.contains(where: { $0.isAlive && $0.card == nil }) else { return role }
        switch role {
        case .client, .joining: return chosen.contains(node) ? .joining : .client
        case .voter: return replaced.contains(node) ? .leaving : .voter
        case .leaving: return chosen.contains(node) ? .voter : .leaving
        }
    }

    // MARK: A lost quorum

    enum Loss {
        /// Half of the voters or more have another address, have lost their data or are no members any more.
        case certain
        /// Enough voters are up, but their etcd does not work.
        case apparent
    }

    /// Nil unless an empty etcd may replace the present one.
    ///
    /// † The old etcd must end with that. So the members that are down, or only cut off, must lack a quorum.
    var loss: Loss? {
        let living = members.filter(\.isAlive)
        let lists = living.compactMap { $0.card?.generation == generation ? $0.card?.seats : nil }
        guard workingVoters.isEmpty, 2 * living.count > members.count, !lists.isEmpty,
            members.allSatisfy({ $0.card == nil ? !$0.isAlive : $0.card?.traits != nil }),
            lists.allSatisfy({ seats in 2 * holders(of: seats).count { !$0.isAlive } <= seats.count })
        else { return nil }
        let isCertain = lists.allSatisfy { seats in
            2 * voters.count { seats[EtcdMember.name(of: $0.node)] == $0.card?.peerURL } <= seats.count
        }
        if policy?.isAutomatic == true { return isCertain ? .certain : .apparent }
        // Coordinators that the operator manages are only followed to their new addresses.
        return isCertain && lists.allSatisfy { holders(of: $0).count(where: \.isAlive) == $0.count }
            ? .certain : nil
    }

    /// The node that founds the next etcd after a loss.
    var successor: String? {
        members.filter { $0.isAlive && $0.isAble && $0.card?.role != .client }.map(\.node).min()
    }

    private func holders(of seats: [String: String]) -> [Member] {
        members.filter { seats[EtcdMember.name(of: $0.node)] != nil }
    }

    // MARK: Use

    var serviceability: EtcdServiceability {
        guard hasEnough else { return .unusable }
        guard members.allSatisfy({ $0.isAlive && $0.card != nil || $0.isWitness }) else {
            return .memberMissing
        }
        // Two voters are enough, so that the limits stay where they are while a coordinator is replaced.
        let isUsable =
            voters.count > 1 && !members.contains { !$0.isWitness && $0.card?.traits?.isCutOff == true }
        return isUsable ? .usable : .unusable
    }
}
