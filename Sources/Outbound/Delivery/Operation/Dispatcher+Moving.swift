package import MailValues
package import QueueEngine
package import SourceAddresses
import Synchronization

/// What the exchange of offers, the copies and the handover need to move mail to its source address.
extension Dispatcher {
    package func sourceOffer() -> SourceOffer {
        let now = seams.clock.now
        return state.withLock { $0.offer(now: now) }
    }

    package func adopt(_ members: MemberSources, loads: PoolLoads) {
        state.withLock { $0.adopt(members, loads: loads) }
        hasMemberSources.store(!members.pools.isEmpty, ordering: .relaxed)
    }

    /// Whether mail may have to move to another member at any moment.
    package var movesMail: Bool { hasMemberSources.load(ordering: .relaxed) || hasShares }

    /// The member that will probably send a new message. Nil means this node.
    package func likelyMember(for envelope: Envelope) -> NodeID? {
        guard hasMemberSources.load(ordering: .relaxed) else { return nil }
        return state.withLock { $0.likelyMember(for: envelope) }
    }

    /// The pools for which no other member has an address.
    package var poolsOnlyHere: [String] {
        let (own, members) = state.withLock { ($0.sources.settings.pools, $0.sources.members) }
        guard !members.staying.isEmpty else { return [] }
        return own.filter { !$1.weights.isEmpty && members.pools[$0] == nil }.keys.sorted()
    }

    /// Whether a member hands mail over for an address or a limit, and not because it leaves.
    package func isStaying(_ member: NodeID) -> Bool {
        state.withLock { $0.sources.members.staying.contains(member) }
    }
}
