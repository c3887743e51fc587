package import Campaigns
package import MailValues
import Membership
package import ReplicatedFacts
package import Reputation
import Synchronization

/// Publishes this node's own facts; without one they stay local.
package protocol FactPublisher: Sendable {
    /// Returns at once. The fact is sent to the members later.
    func publish<F: Fact>(_ fact: F, about subject: F.Subject, lifetime: Duration?)
}

/// This node's own counts and observations, the reports of other members, and the operator's orders.
///
/// All lanes read it and `ClusterService` updates it, under one lock that is held for a few lookups.
package final class SharedKnowledge: Sendable {
    package struct Settings: Sendable, Equatable {
        /// Never slowed down or refused, even by order, so that a mistake cannot block the operator's own
        /// networks.
        package var protected = NetworkSet()
        /// Whether to apply blocks that other members agree on.
        package var follows = true
        /// Whether the filter's blocks of open relays apply on this node.
        package var blocksOpenRelays = false
        package var observations = Observations.Settings()
        /// How long this node keeps a host out by its own evidence.
        package var blockLifetime: Duration = .seconds(24 * 3600)
        /// How long a campaign's mail stays held after its reporter is gone. A member that restarts reports
        /// it again.
        package var reviewDelay: Duration = .seconds(60)

        package init() {}
    }

    struct State: Sendable {
        var node: NodeID
        var settings: Settings
        var reputations: Reputations
        var blocks = KnownBlocks()
        var campaigns = KnownCampaigns()
        /// The orders that revoke a member's reports.
        var revokedOrigins: [NodeID: Order] = [:]
        let changeCounter = ChangeCounter()
        var isInCluster = false
        var publisher: (any FactPublisher)?
        /// Called with the fingerprints that have changed.
        var watcher: (@Sendable ([Fingerprint]) -> Void)?
        var relayWatcher: (@Sendable (IPAddress, Duration) -> Void)?
        /// Fingerprints to check again later.
        var reviews: [(at: Uptime, fingerprint: Fingerprint)] = []

        mutating func markChanged() { changeCounter.edition.wrappingAdd(1, ordering: .releasing) }

        static let reviewsMost = 65_536

        func revoked(now: Timestamp) -> Set<NodeID> {
            guard !revokedOrigins.isEmpty else { return [] }
            return Set(
                revokedOrigins.filter {
                    !$0.value.isLifted && !($0.value.expires.map { $0 <= now } ?? false)
                }.keys)
        }
    }

    /// Read for each message, so it is outside the lock.
    final class ChangeCounter: Sendable {
        let edition = Atomic<UInt64>(1)
    }

    let changeCounter: ChangeCounter
    let clock: @Sendable () -> ClockReading
    let state: Mutex<State>

    /// - Parameter node: This node's id; any id outside a cluster.
    package init(
        node: NodeID, settings: Settings = Settings(), clock: @escaping @Sendable () -> ClockReading
    ) {
        self.clock = clock
        let state = State(
            node: node, settings: settings,
            reputations: Reputations(node: node, settings: settings.observations))
        changeCounter = state.changeCounter
        self.state = Mutex(state)
    }

    /// Applies new settings. Table sizes do not change.
    package func adopt(_ settings: Settings) {
        state.withLock {
            $0.settings = settings
            $0.markChanged()
        }
    }

    /// Sets this node's id and publisher, and publishes its own reports. Call it for each new incarnation.
    package func join(as node: NodeID, publisher: any FactPublisher) {
        let now = clock().uptime
        let reports: [(subject: BlockSubject, fact: BlockFact, lifetime: Duration)] = state.withLock {
            state in
            if state.node != node {
                state.blocks.rename(state.node, to: node)
                state.campaigns.rename(state.node, to: node)
                state.node = node
            }
            state.reputations.become(node)
            state.isInCluster = true
            state.publisher = publisher
            state.markChanged()
            return state.blocks.reports.compactMap { subject, said in
                guard let report = said[node], report.until > now else { return nil }
                return (subject, report.fact, report.until - now)
            }
        }
        for report in reports {
            publisher.publish(report.fact, about: report.subject, lifetime: report.lifetime)
        }
        for (fingerprint, said) in state.withLock({ $0.campaigns.reports }) {
            guard let report = said[node], report.until > now else { continue }
            publisher.publish(report.fact, about: fingerprint, lifetime: report.until - now)
        }
    }

    /// Sets the one callback for changed fingerprints.
    package func watchCampaigns(_ watcher: @escaping @Sendable ([Fingerprint]) -> Void) {
        state.withLock { $0.watcher = watcher }
    }

    // MARK: Own observations

    /// The reputation facts that are due for publishing.
    package func dueFacts() -> [(subject: ReputationSubject, fact: ReputationFact)] {
        let now = clock().uptime
        return state.withLock { $0.reputations.due(now: now) }
    }

    /// Records and publishes this node's evidence against a host or an account.
    package func observe(_ fact: BlockFact, about subject: BlockSubject, lifetime: Duration) {
        let now = clock()
        let publisher = state.withLock { $0.observe(fact, about: subject, lifetime: lifetime, now: now) }
        publisher?.publish(fact, about: subject, lifetime: lifetime)
    }

    /// Records and publishes a campaign that this node has detected.
    package func observe(_ fact: CampaignFact, about fingerprint: Fingerprint, lifetime: Duration) {
        let now = clock()
        let (publisher, watcher) = state.withLock { state in
            let isFull =
                state.campaigns.reports[fingerprint] == nil
                && state.campaigns.reports.count >= KnownCampaigns.ownReportsMost
            if !isFull || state.isInCluster {
                let report = KnownCampaigns.Report(
                    fact: fact, counter: 0, stamp: now.wall, until: now.uptime + lifetime)
                state.campaigns.set(report, about: fingerprint, by: state.node)
            }
            return (state.publisher, state.watcher)
        }
        publisher?.publish(fact, about: fingerprint, lifetime: lifetime)
        watcher?([fingerprint])
    }

    // MARK: Time

    /// Removes expired entries and runs due reviews. Call it once a second.
    package func tick() {
        let now = clock()
        let (watcher, changed) = state.withLock { state in (state.watcher, state.tick(now: now)) }
        if !changed.isEmpty { watcher?(changed) }
    }
}

extension SharedKnowledge.State {
    mutating func observe(
        _ fact: BlockFact, about subject: BlockSubject, lifetime: Duration, now: ClockReading
    ) -> (any FactPublisher)? {
        guard
            blocks.reports[subject] != nil || blocks.reports.count < KnownBlocks.ownReportsMost || isInCluster
        else { return nil }
        let report = KnownBlocks.Report(fact: fact, stamp: now.wall, until: now.uptime + lifetime)
        blocks.set(report, about: subject, by: node)
        markChanged()
        return publisher
    }

    fileprivate mutating func tick(now: ClockReading) -> [Fingerprint] {
        var changed = campaigns.prune(now: now)
        if blocks.prune(now: now) { markChanged() }
        for (origin, order) in revokedOrigins where order.expires.map({ $0 <= now.wall }) ?? false {
            revokedOrigins[origin] = nil
            changed += campaigns.reported(by: origin)
            markChanged()
        }
        if !reviews.isEmpty {
            changed += reviews.filter { $0.at <= now.uptime }.map(\.fingerprint)
            reviews.removeAll { $0.at <= now.uptime }
        }
        return changed
    }
}
