import DequeModule
package import MailValues
package import Pacing

/// What the coordinator and the handover need for limits that several nodes share.
extension Dispatcher {
    package struct UnsharedBatch: Sendable {
        package var receiver: NodeID
        package var messages: [(id: QueueID, octets: Int)]
    }

    /// Longer than the wait for the answer to QUIT.
    private static let closingLongest = Duration.seconds(6)

    /// A copy.
    package var pacer: Pacer { state.withLock { $0.pacer } }

    package var hasLimits: Bool { state.withLock { !$0.pacer.settings.isEmpty } }

    // MARK: Fixed shares

    package var hasLoadedPace: Bool { state.withLock { $0.hasLoadedPace } }
    package var hasShares: Bool { state.withLock { $0.pacer.hasShares } }
    package var hasUnsharedMail: Bool { state.withLock { !$0.unshared.keys.isEmpty } }

    /// The providers whose mail waits here until the mail of an earlier holder no longer counts.
    package var providersAwaitingEarlierCounts: Set<String> {
        let (pacer, keys) = state.withLock { ($0.pacer, $0.unshared.keys.compactMap(\.share)) }
        return Set(keys.filter(pacer.waitsForEarlierCounts).map(\.provider))
    }

    /// The providers whose mail waits here because no member with a share is available.
    package var providersWithoutHolder: Set<String> {
        let now = seams.clock.now
        return Set(state.withLock { $0.stuckKeys(now: now) }.map(\.provider))
    }

    /// Closes the connections that count against shared limits, so that other members can take the shares.
    package func closeSharedConnections() async {
        guard hasLimits else { return }
        let end = seams.clock.now + Self.closingLongest
        change { state, effects in state.retireCounted(&effects) }
        while case let now = seams.clock.now, now < end, pacer.hasSharedConnections(now: now),
            !Task.isCancelled
        {
            await seams.clock.sleep(until: now + Pacer.closingTime)
        }
    }

    /// - Parameter shares: Nil outside a cluster.
    package func adopt(_ shares: MemberShares?) {
        let now = seams.clock.now
        retryDeferred(of: change { state, effects in state.adopt(shares, now: now, &effects) })
    }

    /// Messages for which one of the receivers has the share or the source address.
    package func unsharedMail(for receivers: Set<NodeID>, countMost: Int, octetsMost: Int) -> UnsharedBatch? {
        guard mayDeliver, !receivers.isEmpty else { return nil }
        let now = seams.clock.now
        return state.withLock {
            $0.unsharedMail(for: receivers, countMost: countMost, octetsMost: octetsMost, now: now)
        }
    }

    // MARK: Grants

    /// From now on, shared limits allow only what `apply` has granted.
    package func useGrants() {
        let now = seams.clock.now
        retryDeferred(of: change { state, effects in state.useGrants(now: now, &effects) })
    }

    package func endGrants(for shares: MemberShares?) {
        let now = seams.clock.now
        retryDeferred(of: change { state, effects in state.endGrants(for: shares, now: now, &effects) })
    }

    package func declare(_ use: inout PriorUse) { state.withLock { $0.pacer.declare(&use) } }

    /// - Parameter asksForMore: If false, the demands only report what is in use.
    package func takeDemands(asksForMore: Bool = true) -> [PaceKey: Demand] {
        let (now, mayDeliver) = (seams.clock.now, mayDeliver && asksForMore)
        return state.withLock { state in
            if state.isStopping { state.pacer.dropTokens() }
            let ready =
                mayDeliver && !state.isStopping && state.pacer.isActive
                ? state.paceLoads.mapValues(\.ready) : [:]
            return state.pacer.takeDemands(ready: ready, now: now)
        }
    }

    package func apply(_ update: GrantUpdate) {
        guard !update.isEmpty else { return }
        let now = seams.clock.now
        change { state, effects in state.apply(update, now: now, &effects) }
    }
}
