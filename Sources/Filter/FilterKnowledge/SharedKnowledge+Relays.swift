package import MailValues
import Membership
import ReplicatedFacts
package import Reputation
import Synchronization

extension SharedKnowledge: RelayBlocks {
    package func relayState(of host: IPAddress) -> RelayBlockState {
        let now = clock().wall
        return state.withLock { $0.relayState(of: host, now: now) }
    }

    package func blockRelay(_ host: IPAddress, reason: String, since: Timestamp, lifetime: Duration) {
        var fact = BlockFact(evidence: [reason], since: since)
        fact.isOpenRelay = true
        observe(fact, about: .network(ReputationSubject.networks(of: host).narrow), lifetime: lifetime)
    }

    package func watchRelays(_ watcher: @escaping @Sendable (IPAddress, Duration) -> Void) {
        state.withLock { $0.relayWatcher = watcher }
    }

    func announceRelays(in changes: [FactChange]) {
        for case .said(let origin, let record, let age) in changes
        where record.key.kind == BlockFact.description.kind {
            guard record.value.flatMap(BlockFact.init(octets:))?.isOpenRelay == true,
                let lifetime = record.lifetime,
                case .network(let network)? = BlockFact.subject(record.key.subject)
            else { continue }
            let watcher = state.withLock { $0.node == origin ? nil : $0.relayWatcher }
            watcher?(network.address, .milliseconds(lifetime - age))
        }
    }
}

extension SharedKnowledge.State {
    /// The reports that apply here. A node that does not block open relays ignores the reports of them.
    func effectiveView(_ subject: BlockSubject, without revoked: Set<NodeID>) -> BlockFact.View {
        let ignored = settings.blocksOpenRelays ? [:] : blocks.reports[subject] ?? [:]
        return blocks.view(subject, without: revoked.union(ignored.filter { $0.value.fact.isOpenRelay }.keys))
    }

    func relayState(of host: IPAddress, now: Timestamp) -> RelayBlockState {
        let order = blocks.networks(around: host).compactMap { blocks.order($0, now: now) }.first
        if settings.protected.contains(host) || order?.isLifted == true { return .exempt }
        let subject = BlockSubject.network(ReputationSubject.networks(of: host).narrow)
        guard let reports = blocks.reports[subject] else { return .free }
        let origins = Set(reports.filter { $0.value.fact.isOpenRelay }.keys).subtracting(revoked(now: now))
        if origins.contains(node) { return .blockedHere }
        guard settings.follows, !origins.isEmpty else { return .free }
        return Merge.isWitnessed(by: origins) ? .blockedByOthers : .reported
    }
}
