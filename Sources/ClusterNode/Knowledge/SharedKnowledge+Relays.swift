import Convergence
package import MailValues
import Membership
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
}

extension SharedKnowledge.State {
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
