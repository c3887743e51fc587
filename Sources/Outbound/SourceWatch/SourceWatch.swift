import BlockLists
import ClusterInterface
package import DNSRecords
package import MailValues
package import Services
package import SourceAddresses
import Synchronization
import Telemetry
package import Timers

/// Keeps listed and suspended source addresses out of use. It lives as long as the node.
///
/// In each round it shares what delivery has seen, reads what the members have shared, tells delivery the condition
/// of each address, and starts the lookups that are due. An order, a shared record or a refusal starts a round.
package final class SourceWatch: Service, MailRestriction {
    struct State {
        var settings = SourceSettings()
        var own = SourcePools()
        var members = MemberSources()
        var index: [[UInt8]: (list: DNSList, subject: ListSubject)] = [:]
        var watchers: [String: Watcher] = [:]
        var conditions: [IPAddress: SourceCondition] = [:]
        /// Those of the addresses that the last reload removed. Delivery gets its new pools only afterwards.
        var formerConditions: [IPAddress: SourceCondition] = [:]
        var listedDomains: Set<String> = []
        var domainRecordCount = 0
        var triggers: [IPAddress: Set<Timestamp>] = [:]
        /// Addresses of this node that its host does not have.
        var missing: Set<IPAddress> = []
        var unshared: [IPAddress: SourceReport.Counts] = [:]
        var sharedAt: Timestamp?
        /// When each listing's record was last published, so that it is renewed before it expires.
        var copiedAt: [[UInt8]: Timestamp] = [:]
        var isPrepared = false
    }

    private static let roundPause = Duration.milliseconds(100)
    static let shareInterval = Duration.seconds(5)
    /// How long `chappe ip show` lists a refusal after its end.
    static let refusalKept = Duration.seconds(86_400)
    private static let renewal = Duration.seconds(86_400)

    let context: ServiceContext
    /// Its answers must not come from a cache.
    let resolver: any DNSResolver
    let changes: Wakeup
    let state = Mutex(State())
    private let delivery: any SourceUser
    /// Whether this host can send from the address.
    private let hasAddress: @Sendable (IPAddress) -> Bool

    /// - Parameter changes: The caller requests it when a source table changes, or a host blocks an address.
    package init(
        _ context: ServiceContext, delivery: any SourceUser, resolver: any DNSResolver,
        changes: Wakeup = Wakeup(),
        hasAddress: @escaping @Sendable (IPAddress) -> Bool = { _ in true }
    ) {
        (self.context, self.delivery, self.resolver) = (context, delivery, resolver)
        (self.changes, self.hasAddress) = (changes, hasAddress)
        let metrics = context.metrics
        metrics.gauge(
            "chappe_source_addresses_listed", "Source addresses of the cluster that are on a DNS list."
        ) {
            [weak self] in
            Double(self?.state.withLock { $0.conditions.values.count { $0.listedPoints > 0 } } ?? 0)
        }
        metrics.gauge("chappe_pools_without_address", "Pools that have no clean source address on this node.")
        {
            [weak self] in Double(self?.state.withLock { $0.exhaustedPools(for: nil).count } ?? 0)
        }
    }

    /// Must be called before delivery starts, and at each reload.
    package func adopt(_ settings: SourceSettings, hostname: Domain) {
        state.withLock { state in
            state.formerConditions = state.conditions.filter { settings.addresses[$0.key] == nil }
            if state.settings != settings {
                state.watchers = [:]
                state.index = [:]
                for list in settings.lists {
                    state.watchers[list.name] = Watcher(list, resolver, clock: context.clock)
                    for subject in settings.subjects(of: list) {
                        state.index[ListingRecord.key(subject, in: list)] = (list, subject)
                    }
                }
            }
            (state.settings, state.own, state.sharedAt) = (settings, settings.pools(on: hostname), nil)
        }
        if state.withLock({ $0.isPrepared }) { refresh() }
        changes.request()
    }

    package func adopt(_ members: MemberSources) { state.withLock { $0.members = members } }

    /// Whether some address belongs to one node, so that mail may have to move.
    package var hasNodeAddresses: Bool {
        state.withLock { $0.settings.addresses.values.contains { $0.node != nil } }
    }

    /// The stored orders are known now, so delivery gets its first conditions.
    package func prepare() {
        state.withLock { $0.isPrepared = true }
        refresh()
    }

    /// A member that was away must not send from an address that the operator has suspended meanwhile.
    package func ordersArrived() { if state.withLock({ $0.isPrepared }) { refresh() } }

    package func run() async {
        await withDiscardingTaskGroup { group in
            var wait: Duration?
            await changes.run(pause: Self.roundPause, timeout: { wait }) {
                let knowledge = refresh()
                for round in dueRounds(knowledge) { group.addTask { await self.perform(round) } }
                wait = timeUntilDue(knowledge)
            }
        }
        refresh(sharingCounts: true)
    }

    /// The time until something expires, or a lookup or the counts are due. Nil without source addresses.
    func timeUntilDue(_ knowledge: SourceKnowledge) -> Duration? {
        let state = state.withLock { $0 }
        guard !state.settings.isEmpty else { return nil }
        var times = state.watchers.values.flatMap {
            $0.watch.dueTimes + [$0.waitingSince.map { $0 + Self.takeoverDelay }]
        }
        times += knowledge.orders.values.joined().map(\.entry.expires)
        times += knowledge.uses.keys.flatMap(knowledge.refusals).map(\.refusal.until)
        times.append(state.sharedAt.map { $0 + Self.shareInterval })
        return times.compactMap { $0.map { $0 - knowledge.now } }.filter { $0 > .zero }.reduce(
            Self.shareInterval, min)
    }

    /// Exchanges news with delivery and the members.
    ///
    /// The lock is held throughout, so that delivery never gets older conditions after newer ones.
    @discardableResult
    func refresh(sharingCounts: Bool = false) -> SourceKnowledge {
        state.withLock { state in
            let now = context.clock()
            share(delivery.takeSourceReport(), &state, now: now)
            let isRecent = state.sharedAt.map { ($0..<$0 + Self.shareInterval).contains(now) } ?? false
            if sharingCounts || !isRecent { shareCounts(&state, now: now) }
            let knowledge = SourceKnowledge(context.cluster, index: state.index, now: now)
            copyRecords(knowledge, &state)
            state.domainRecordCount = knowledge.domainRecordCount
            var conditions: [IPAddress: SourceCondition] = [:]
            for address in state.settings.addresses.keys {
                conditions[address] = knowledge.condition(of: address, state.settings)
                if state.missing.contains(address) { conditions[address]?.isSuspended = true }
            }
            delivery.apply(conditions.merging(state.formerConditions) { current, _ in current })
            announce(conditions, knowledge, &state)
            return knowledge
        }
    }

    // MARK: Sharing

    private func share(_ report: SourceReport, _ state: inout State, now: Timestamp) {
        for (address, counts) in report.counts { state.unshared[address, default: .init()].add(counts) }
        for refusal in report.refusals {
            let (reply, pause) = (
                refusal.reply.description.printable(limit: 1000), state.settings.refusalPause
            )
            let record = UseRecord.Refusal(
                provider: refusal.provider, reply: reply, since: now, until: now + pause)
            publish(.refusal(record), about: refusal.address, lifetime: pause + Self.refusalKept)
            var event = Event(.source, at: now)
            event.add("address", refusal.address.description)
            event.add("state", "refused")
            event.add("provider", refusal.provider)
            event.add("reply", reply)
            context.events.write(event.encoded())
        }
    }

    /// Also looks which addresses the host has.
    private func shareCounts(_ state: inout State, now: Timestamp) {
        let own = context.cluster.ownMember.id
        state.missing = Set(state.own.sources.filter { $1.proxy == nil && !hasAddress($1.local ?? $0) }.keys)
        for address in state.own.sources.keys {
            let value = context.cluster.values(key: UseRecord.sent(.init()).key(for: address), in: .sourceUse)
                .first { $0.origin == own }
            var sent = UseRecord.SentMail()
            if case .sent(let stored)? = value.flatMap({ UseRecord.read(key: $0.key, $0.octets) })?.record {
                sent = stored
            }
            let before = sent
            if let counts = state.unshared[address] { sent.add(counts, now: now) }
            sent.isMissing = state.missing.contains(address)
            guard sent != before else { continue }
            publish(.sent(sent), about: address, lifetime: .seconds(UseRecord.SentMail.daysKept * 86_400))
        }
        (state.unshared, state.sharedAt) = ([:], now)
    }

    private func copyRecords(_ knowledge: SourceKnowledge, _ state: inout State) {
        let now = knowledge.now
        let stale = knowledge.records.filter { key, record in
            record.isListed && state.copiedAt[key].map { now - $0 > Self.renewal } ?? true
        }
        for key in Set(knowledge.uncopied).union(stale.keys) {
            guard let record = knowledge.records[key] else { continue }
            context.cluster.publish(
                record.octets, key: key, in: .sourceListings, lifetime: ListingRecord.lifetime)
            state.copiedAt[key] = now
        }
    }

    func publish(_ record: UseRecord, about address: IPAddress, lifetime: Duration) {
        context.cluster.publish(
            record.octets, key: record.key(for: address), in: .sourceUse, lifetime: lifetime)
    }
}
