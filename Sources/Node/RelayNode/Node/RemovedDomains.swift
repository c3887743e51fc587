import CustomerObjects
import Delivery
import FoundationEssentials
import HostSystem
import MailValues
import NodeConfiguration
import QueueEngine
import RoutingPolicy
import Services
import Synchronization
import Timers

/// Holds the queued mail of a domain that was removed from `relay.domains`, and releases it if the domain comes back.
///
/// The MX records of such a domain usually still name this node, so its mail would bounce at the next attempt. The
/// store has the last list of domains, so a removal is also found at a start.
///
/// A customer's domain can also get another owner, who must never receive the earlier mail. Delivery asks before each
/// attempt, so that also covers mail from the quarantine, from another member, or from an open transaction.
///
/// If the change is only `possible`, the operator can release the mail. That records the new owner in the envelope.
final class RemovedDomains: MailRestriction {
    private struct Stored: Codable {
        var version = 1
        var patterns: Set<String>
    }

    private struct State {
        var current: Set<String>
        /// The domains for which the queue may have mail that is not held yet.
        var known: Set<String>
        /// Its stored domains are not in `current`, and in `known` only after their removal.
        var directory: DomainDirectory
        /// By the patterns of the configuration.
        var tenants: [String: String]
        /// Grows with each change of the domains.
        var revision = 0
        var knownTable = DomainTable<Bool>()
        /// Rounds until the queue counts as up to date.
        var roundsLeft = RemovedDomains.rounds
        /// Held in these rounds. If the operator releases one of them, it stays released.
        var held: Set<QueueID> = []
        /// The domains for which the queue may have mail of a former owner that is not held yet.
        var transferred: Set<Domain> = []
        /// The domains that were removed in these rounds, even if a customer has them now.
        var removed = DomainTable<Bool>()
        /// Those of them that had no proof.
        var unproved: Set<String> = []

        mutating func index() {
            removed = DomainTable(patterns: Array(known.subtracting(current)))
            knownTable = DomainTable(patterns: Array(known))
        }

        func wasRemoved(_ domain: Domain) -> Bool { roundsLeft > 0 && removed.value(for: domain) != nil }

        func wasUnproved(_ domain: Domain) -> Bool { unproved.contains((domain.aLabel ?? domain).name) }

        /// Mail to a domain that was never proved follows the DNS, so the removal of that domain does not affect it.
        func mustHold(_ recipient: Recipient, of envelope: Envelope) -> Bool {
            guard isBeingRemoved(recipient.mailbox.domain) else { return false }
            if let approach = recipient.approach { return approach.receiver != nil }
            return envelope.origin.client != nil || !wasUnproved(recipient.mailbox.domain)
        }

        func isBeingRemoved(_ domain: Domain) -> Bool {
            knownTable.value(for: domain) != nil && !directory.accepts(domain)
        }
    }

    static let key = Array("relay-domains".utf8)
    /// The later rounds find the messages of transactions that were open at the reload.
    static let rounds = 20
    private static let pause = Duration.milliseconds(250)
    private static let reason = "the domain was removed from relay.domains"
    private static let reasonTransferred = "the domain has another owner"

    private let store: any QueueStore
    private let customers: CustomerDirectory
    /// See `DeliverySettings.mayLackDomains`.
    let mayLackDomains = Hook<Void, Bool> { false }
    /// See `DeliverySettings.mayProve`.
    let proofCheck = Hook<Domain, Task<Bool, Never>?> { _ in nil }
    private let wakeup = Wakeup()
    private let state: Mutex<State>
    private let stored: Mutex<Set<String>>
    /// False if the stored list cannot be read. It then stays as it is.
    private let mayStore: Bool

    init(
        _ relay: RelaySettings, store: any QueueStore,
        customers: CustomerDirectory = CustomerDirectory(clock: WallClock.now)
    ) {
        var last: Set<String> = []
        do {
            var octets: [UInt8]?
            try store.notes(under: Self.key) { key, value in
                if key == Self.key { octets = value }
                return false
            }
            last = try octets.map { try JSONDecoder().decode(Stored.self, from: Data($0)).patterns } ?? []
            mayStore = true
        } catch {
            NodeLog.say(
                "warning: the stored list of relay domains cannot be read, so the node does not notice a domain "
                    + "that is removed while it is stopped: \(error)")
            mayStore = false
        }
        let current = Set(relay.relayDomains.filter { $0.recipients != nil }.map(\.pattern))
        var first = State(
            current: current, known: current.union(last), directory: relay.domains,
            tenants: relay.domainTenants)
        first.index()
        (self.store, self.customers) = (store, customers)
        state = Mutex(first)
        stored = Mutex(last)
    }

    /// Call it before delivery gets the new settings.
    func adopt(_ relay: RelaySettings) {
        let tenants = relay.domainTenants
        let current = Set(relay.relayDomains.filter { $0.recipients != nil }.map(\.pattern))
        state.withLock { state in
            state.directory = relay.domains
            let isMoved = exchange(&state.tenants, with: tenants) != tenants
            guard current != state.current || isMoved else { return }
            state.current = current
            Self.begin(&state, knowing: current)
        }
        wakeup.request()
    }

    /// Call it also for a new domain, whose held mail is then released.
    func customersChanged(removing names: [String], unproved: Set<String> = []) {
        state.withLock { state in
            // An earlier removal in these rounds may have left mail that must be held.
            let earlier = state.known.subtracting(state.unproved)
            state.unproved = state.unproved.subtracting(names).union(unproved.subtracting(earlier))
            Self.begin(&state, knowing: names)
            // The next owner may have the domain before the next round.
            state.transferred.formUnion(names.map { Domain($0) })
        }
        wakeup.request()
    }

    private static func begin(_ state: inout State, knowing patterns: some Sequence<String>) {
        state.known.formUnion(patterns)
        (state.roundsLeft, state.held, state.revision) = (rounds, [], state.revision + 1)
        state.index()
    }

    /// Settings under which no mail bounces before it is held.
    func guarding(_ settings: DeliverySettings) -> DeliverySettings {
        var settings = settings
        settings.isBeingRemoved = { [self] domain in state.withLock { $0.isBeingRemoved(domain) } }
        settings.wasUnproved = { [self] domain in state.withLock { $0.wasUnproved(domain) } }
        settings.mayLackDomains = { [mayLackDomains] in mayLackDomains(()) }
        settings.mayProve = { [proofCheck] in await proofCheck($0)?.value ?? true }
        settings.isWithheld = { [self] envelope, domain in
            guard
                let moved = ([domain] + envelope.reportDomains).first(where: {
                    hasNewOwner($0, since: envelope)
                })
            else { return false }
            state.withLock { _ = $0.transferred.insert(moved) }
            wakeup.request()
            return true
        }
        settings.confirmingOwner = { [customers] envelope, domain in
            var confirmed = envelope
            if customers.ownerChange(of: domain, since: envelope) == .possible,
                let owner = customers.owner(of: domain)
            {
                confirmed.setOwner(owner, of: domain)
            }
            return confirmed
        }
        return settings
    }

    private func hasNewOwner(_ domain: Domain, since envelope: Envelope) -> Bool {
        customers.ownerChange(of: domain, since: envelope) != nil
    }

    /// For a transaction that was open at the reload.
    func hold(forNew envelope: Envelope) -> Envelope.Hold? {
        let removed = state.withLock { state in
            guard state.roundsLeft > 0 else { return nil as Domain? }
            return envelope.recipients.first { state.mustHold($0, of: envelope) }?.mailbox.domain
        }
        return removed.map {
            .init(
                by: Envelope.Hold.removedDomainPrefix + $0.name, reason: Self.reason,
                since: envelope.acceptedAt)
        }
    }

    /// From memory alone. It leaves out the stored domains, which no configuration removes.
    func queue(of dispatcher: Dispatcher) -> RelayDomainQueue {
        let own = DomainTable<Bool>(patterns: Array(state.withLock { $0.current }))
        let counts = dispatcher.census(ageBounds: []).filter { own.value(for: $0.key) != nil }
            .map { ($0.key.name, $0.value.ages.reduce(0, +)) }
        return RelayDomainQueue(messages: Dictionary(counts, uniquingKeysWith: +))
    }

    /// Works until the task is cancelled.
    func run(_ dispatcher: Dispatcher) async {
        wakeup.request()
        await wakeup.run(pause: Self.pause) {
            // If the store cannot write, it reports that itself, and the next round tries again.
            try? await withTaskExecutorPreference(DiskExecutor.shared) { try await round(dispatcher) }
            let (roundsLeft, known) = state.withLock { ($0.roundsLeft, $0.known) }
            if roundsLeft > 0 || mayStore && known != stored.withLock({ $0 }) { wakeup.request() }
        }
        try? await save()
    }

    func round(_ dispatcher: Dispatcher) async throws {
        try await save()
        try await holdTransferred(dispatcher)
        let before = state.withLock { $0 }
        guard before.roundsLeft > 0, dispatcher.isRebuilt else { return }
        let isFirst = before.roundsLeft == Self.rounds
        let mayRelease = isFirst && mayHaveReturned(before, dispatcher)
        let mayHold =
            before.known != before.current
            && dispatcher.census(ageBounds: []).contains { domain, count in
                before.wasRemoved(domain) && (isFirst || count.held < count.ages.reduce(0, +))
            }
        if mayHold || mayRelease, try await !settle(before, dispatcher) { return }
        state.withLock { state in
            guard state.revision == before.revision else { return }
            state.roundsLeft = state.known == state.current ? 0 : state.roundsLeft - 1
            guard state.roundsLeft == 0 else { return }
            (state.known, state.held, state.unproved) = (state.current, [], [])
            state.index()
        }
    }

    /// A message that it misses is reported again at its next attempt.
    private func holdTransferred(_ dispatcher: Dispatcher) async throws {
        let domains = state.withLock { exchange(&$0.transferred, with: []) }.filter {
            customers.owner(of: $0) != nil
        }
        guard !domains.isEmpty, dispatcher.isRebuilt else { return }
        var ids: [String: [QueueID]] = [:]
        try dispatcher.visit { item in
            let envelope = item.envelope
            for domain in envelope.waitingDomains.union(envelope.reportDomains)
            where domains.contains(domain) && hasNewOwner(domain, since: envelope) {
                ids[Envelope.Hold.removedDomainPrefix + domain.name, default: []].append(envelope.id)
            }
        }
        _ = try await hold(ids, reason: Self.reasonTransferred, dispatcher)
    }

    /// Returns the number of messages that were busy.
    private func hold(
        _ byOwner: [String: [QueueID]], reason: String, _ dispatcher: Dispatcher
    ) async throws -> Int {
        var busy = 0
        for (owner, ids) in byOwner {
            let order = OperationOrder(.hold, by: owner, reason: reason, hasOwnHold: true)
            let report = try await dispatcher.carryOut(order, on: .ids(ids))
            busy += report.busy
            if report.changed > 0 {
                NodeLog.say(
                    "warning: \(report.changed.counted("queued message is", "queued messages are")) held by \(owner); see `chappe status`"
                )
            }
        }
        return busy
    }

    /// Spares a large queue the scan at each start.
    private func mayHaveReturned(_ state: State, _ dispatcher: Dispatcher) -> Bool {
        dispatcher.status.held > 0
            && dispatcher.census(ageBounds: []).contains { domain, count in
                count.held > 0 && state.directory.accepts(domain)
            }
    }

    /// Reads the whole queue. Returns false if a message was busy.
    private func settle(_ before: State, _ dispatcher: Dispatcher) async throws -> Bool {
        let prefix = Envelope.Hold.removedDomainPrefix
        var (removed, returned) = ([String: [QueueID]](), [String: [QueueID]]())
        try dispatcher.visit { item in
            let envelope = item.envelope
            for hold in envelope.holds where hold.by.hasPrefix(prefix) {
                let domain = Domain(hold.by.dropFirst(prefix.count))
                guard before.directory.accepts(domain), !hasNewOwner(domain, since: envelope)
                else { continue }
                returned[hold.by, default: []].append(envelope.id)
            }
            guard !before.held.contains(envelope.id), envelope.offered == nil else { return }
            for domain in envelope.waitingDomains
            where before.isBeingRemoved(domain)
                && envelope.recipients.contains(where: {
                    $0.mailbox.domain == domain && before.mustHold($0, of: envelope)
                })
                || before.wasRemoved(domain) && hasNewOwner(domain, since: envelope)
            {
                removed[prefix + domain.name, default: []].append(envelope.id)
            }
        }
        var busy = try await hold(removed, reason: Self.reason, dispatcher)
        for (owner, ids) in returned {
            let order = OperationOrder(
                .release, by: owner, reason: "the domain is in relay.domains again", hasOwnHold: true)
            busy += try await dispatcher.carryOut(order, on: .ids(ids)).busy
        }
        guard busy == 0 else { return false }
        state.withLock { [removed] in
            if $0.revision == before.revision { $0.held.formUnion(removed.values.joined()) }
        }
        return true
    }

    private func save() async throws {
        let known = state.withLock { $0.known }
        guard mayStore, known != stored.withLock({ $0 }) else { return }
        try await store.commit([
            .note(key: Self.key, value: Array(try JSONEncoder().encode(Stored(patterns: known))))
        ])
        stored.withLock { $0 = known }
    }
}

extension RelaySettings {
    fileprivate var domainTenants: [String: String] {
        relayDomains.reduce(into: [:]) { $0[$1.pattern] = $1.owner.tenant }
    }
}

extension Envelope {
    /// The domain that the node has written to. An alias of its next owner may lead to any other.
    fileprivate var reportDomains: [Domain] {
        origin.client == nil ? labels.map { Array($0.owners.keys) } ?? [] : []
    }

    fileprivate var waitingDomains: Set<Domain> {
        Set(recipients.filter { $0.progress.state == .waiting }.map(\.mailbox.domain))
    }
}
