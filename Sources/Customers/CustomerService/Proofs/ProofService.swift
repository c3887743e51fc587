package import AdminProtocol
import ClusterInterface
import ClusterSharing
import CustomerObjects
package import DNSRecords
import HostSystem
import MailAuthentication
package import MailValues
import RoutingPolicy
import Services
import Synchronization
import Timers

/// Looks for the proofs of the tenants' domains in the DNS, and stores them in the customers' log. It never removes one.
///
/// The writer looks on a schedule. Each member also looks when it has another owner's mail for an unproved domain.
package final class ProofService: Service {
    struct State {
        var schedule = ProofSchedule()
        var own = MailHosts()
        /// The last answer of each member, so that one that is down still counts.
        var members: [String: MailHosts] = [:]
        var hosts: (task: Task<MailHosts, Never>, until: Timestamp)?
        /// The last check that mail has caused. `until` is nil while it runs.
        var checks: [String: (task: Task<ProofLookup.Outcome, Never>, until: Timestamp?)] = [:]
        /// Why a proof that was found is not stored, by domain.
        var obstacles: [String: String] = [:]
        /// What `chappe doctor` has seen of proved domains.
        var reviews: [String: (isDoubtful: Bool, at: Timestamp)] = [:]
    }

    static let domainsPerSecond = 25
    /// After a check, mail causes no other one for this time.
    static let pause = Duration.seconds(1)
    static let pauseAfterFailure = Duration.seconds(60)
    /// A client waits at most this long at RCPT.
    static let clientPatience = Duration.seconds(20)
    static let lookupTimeout = Duration.seconds(10)
    private static let hostsLife = Duration.seconds(60)
    private static let hostsCall = "customers/mail-hosts"
    private static let proveCall = "customers/prove"
    private static let author = ChangeAuthor(name: "proof check", role: .administrator, tenant: nil)

    let state = Mutex(State())
    let directory: CustomerDirectory
    let uptime: @Sendable () -> Timestamp
    let customers: CustomerService
    let cluster: any ClusterAccess
    private let resolver: any DNSResolver
    private let wakeup = Wakeup()

    /// - Parameter uptime: Must not jump.
    package init(
        _ customers: CustomerService, resolver: any DNSResolver, uptime: @escaping @Sendable () -> Timestamp
    ) {
        (self.customers, self.resolver, self.uptime) = (customers, resolver, uptime)
        (directory, cluster) = (customers.directory, customers.context.cluster)
        directory.watch { [weak self] in self?.note($0) }
        cluster.answer(Self.hostsCall, to: Bool.self) { [weak self] _ in self?.ownHosts }
        cluster.answer(Self.proveCall, to: String.self) { [weak self] name in
            guard let self, self.customers.log.isLeading else { return nil as LogPosition? }
            _ = await self.check(name).value
            return self.customers.log.head
        }
        cluster.answer(Self.startKeyCall, to: String.self) { [weak self] name in
            guard let self, self.customers.log.isLeading else { return nil as LogPosition? }
            _ = await self.startKeys([name], asking: self.resolver)
            return self.customers.log.head
        }
    }

    /// Sets the names and addresses of this node.
    package func adopt(names: Set<String>, addresses: Set<IPAddress>, endpoints: MemberEndpoints = .init()) {
        let own = MailHosts(
            names: names, addresses: Set(addresses.map(\.description)), endpoints: [endpoints])
        state.withLock { ($0.own, $0.hosts) = (own, nil) }
    }

    package func run() async {
        await withTaskExecutorPreference(DiskExecutor.shared) {
            for record in directory.records(of: .domain) where !Task.isCancelled && record.proof == .pending {
                note([(nil, record)])
            }
            for record in directory.records(of: .key) where !Task.isCancelled && record.awaitsRecord {
                note([(nil, record)])
            }
        }
        let timeout = { [self] in state.withLock { $0.schedule.nextDue }.map { max($0 - uptime(), .zero) } }
        await wakeup.run(pause: .seconds(1), timeout: timeout) { await round() }
    }

    package var problems: [NodeStatus.Problem] {
        guard let (name, cause) = state.withLock({ $0.obstacles.min { $0.key < $1.key } }) else { return [] }
        return [
            .init(
                .degraded,
                "the proof of \(name) is not stored, so other customers' mail to it follows the DNS, or waits in the queue (\(cause))",
                advice: "see `chappe customers status`")
        ]
    }

    /// For RCPT. Nil if the domain was checked recently.
    package func pendingCheck(of domain: Domain) -> Task<Void, Never>? {
        let name = (domain.aLabel ?? domain).name
        if let until = state.withLock({ $0.checks[name]?.until }), uptime() < until { return nil }
        let check = check(name)
        return Task.detached { _ = await Timeout.answer(within: Self.clientPatience) { await check.value } }
    }

    /// For delivery, which has seen that an MX record leads to this node. False if that is no proof.
    package func mayProve(_ domain: Domain) async -> Bool {
        await prove([(domain.aLabel ?? domain).name]) != [.absent]
    }

    /// Every member follows the schedule, because it may become the writer.
    func round() async {
        let isWriter = await customers.isStandalone() || customers.log.isLeading
        let names = state.withLock { $0.schedule.take(atMost: Self.domainsPerSecond, now: uptime()) }
        guard isWriter else { return }
        _ = await prove(names)
        _ = await startKeys(names, asking: resolver)
    }

    private func note(_ changes: [CustomerDirectory.Change]) {
        for (old, new) in changes {
            guard let record = new ?? old, record.kind == .domain || record.kind == .key else { continue }
            let (name, isPending) = (record.name, new?.proof == .pending || new?.awaitsRecord == true)
            state.withLock { state in
                (state.checks[name], state.obstacles[name], state.reviews[name]) = (nil, nil, nil)
                if isPending { state.schedule.add(name, now: uptime()) } else { state.schedule.remove(name) }
            }
            if isPending { wakeup.request() }
        }
    }

    /// Callers share a check that is running or recent.
    private func check(_ name: String) -> Task<ProofLookup.Outcome, Never> {
        state.withLock { state in
            if let last = state.checks[name], last.until.map({ uptime() < $0 }) ?? true { return last.task }
            let task = Task.detached { [self] in
                let outcome = await prove([name]).first
                finishCheck(of: name, outcome)
                return outcome ?? .absent
            }
            state.checks[name] = (task, nil)
            return task
        }
    }

    private func finishCheck(of name: String, _ outcome: ProofLookup.Outcome?) {
        state.withLock { state in
            guard let outcome else { return state.checks[name] = nil }
            state.checks[name]?.until = uptime() + (outcome == .absent ? Self.pause : Self.pauseAfterFailure)
        }
    }

    /// Returns an outcome for each of the domains that is unproved.
    func prove(_ names: [String], asking other: (any DNSResolver)? = nil) async -> [ProofLookup.Outcome] {
        let records = names.compactMap { directory.record(.domain, $0) }.filter { $0.proof == .pending }
        let outcomes = await lookUp(records, asking: other)
        var found: [(record: ObjectRecord, proof: DomainProof)] = []
        for case (let record, .found(let proof)) in zip(records, outcomes) { found.append((record, proof)) }
        let causes = Dictionary(zip(found.map(\.record.name), await store(found))) { $1 }
        state.withLock { state in
            for record in records {
                state.obstacles[record.name] =
                    directory[record.key] == record ? causes[record.name] ?? nil : nil
            }
        }
        return outcomes
    }

    func lookUp(
        _ records: [ObjectRecord], asking other: (any DNSResolver)? = nil
    ) async -> [ProofLookup.Outcome] {
        guard !records.isEmpty else { return [] }
        let hosts = await mailHosts()
        return await Timeout.map(records, within: Self.lookupTimeout) { [directory, resolver] record in
            // A customer publishes its key before it moves its mailboxes. So a key proves only a domain without them.
            let onlySends = directory.domain(Domain(record.name))?.recipients == nil
            let keys = onlySends ? directory.keys(at: record.name, for: record.name) : []
            var lookup = ProofLookup(other ?? resolver, hosts)
            return await lookup.outcome(
                for: record.name, record: record.fields.text(DomainProof.recordField),
                keys: keys.filter { $0.tenant == record.tenant })
        }
    }

    /// Returns for each proof why it may not be stored.
    private func store(_ found: [(record: ObjectRecord, proof: DomainProof)]) async -> [String?] {
        if !customers.log.isDelegate(cluster.ownMember.id), let writer = customers.livingWriter {
            for (record, _) in found {
                let head: LogPosition? = try? await cluster.ask(
                    writer, Self.proveCall, record.name, timeout: Self.clientPatience)
                if let head { await customers.log.wait(for: head) }
            }
            return found.map { _ in "the writer \(writer.name) has not found it yet" }
        }
        // The body has the version, so a domain that was changed meanwhile does not get the proof.
        let changes = found.map { record, proof in
            var change = ObjectChange(.domain, record.body())
            (change.body.fields[DomainProof.field], change.isImported) = (.text(proof.rawValue), true)
            return change
        }
        return await customers.change(
            changes, by: Self.author, reason: "the DNS proves the domain", isBulk: true
        )
        .map { $0.problem?.message }
    }

    private var ownHosts: MailHosts {
        var own = state.withLock { $0.own }
        if cluster.ownMember.isWitness { own.endpoints = nil }
        return own
    }

    func mailHosts() async -> MailHosts {
        await state.withLock { state in
            if let known = state.hosts, uptime() < known.until { return known.task }
            let task = Task.detached { [self] in await collectMailHosts() }
            state.hosts = (task, uptime() + Self.hostsLife)
            return task
        }.value
    }

    private func collectMailHosts() async -> MailHosts {
        let all = await cluster.askAll(Self.hostsCall, true, for: MailHosts.self, timeout: .seconds(2))
        let parts = state.withLock { state in
            state.members = state.members.filter { all.unanswered[$0.key] != nil }
            for (member, hosts) in all.answers { state.members[member] = hosts }
            return state.members.values + [state.own]
        }
        // A name such as `localhost` is not ours alone.
        let names = Set(parts.flatMap(\.names)).filter { $0.contains(".") }
        // Behind NAT, only the DNS has a member's public address.
        let published = await Timeout.map(Array(names), within: .seconds(2)) { [resolver] name in
            var lookup = ProofLookup(resolver, MailHosts())
            return await lookup.addresses(of: name)
        }
        return MailHosts(
            names: names, addresses: Set(parts.flatMap(\.addresses) + published.joined()),
            endpoints: parts.flatMap { $0.endpoints ?? [] })
    }
}
