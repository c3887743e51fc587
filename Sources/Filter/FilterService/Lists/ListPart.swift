import BlockLists
import ClusterInterface
import DNSRecords
import DNSResolution
import FilterPolicy
package import FilterValues
package import MailValues
import MessageAnalysis
package import NodeConfiguration
import Reputation
import Synchronization
import Timers

/// Looks up a message's client, domains, addresses and attachments in DNS lists and local lists.
package final class ListPart: FilterPart {
    static let knownHostsMost = 16_384

    /// The lists that are in use.
    struct Plan: Sendable {
        var settings = ListConfiguration()
        var clients: [ListClient] = []
        var replicas: [ListReplica] = []
        var isOffline = false
        var scoring = Scoring()

        /// False if the list or the finding is off or only watched.
        func counts(_ hit: ListHit) -> Bool {
            let finding = Finding(
                hit.listing.name, weight: 0, evidence: "", isWatched: hit.isWatched || settings.mode == .watch
            )
            return scoring.configured(finding)?.isWatched == false
        }
    }

    typealias Question = (client: ListClient, subject: ListSubject)

    let environment: FilterEnvironment
    /// No background work runs until a list is first used.
    let reloads = Wakeup()
    private let current = Mutex(Plan())
    /// Hosts whose last message was authenticated and accepted. Their mail is not doubtful.
    private let knownHosts = Mutex<Set<IPAddress>>([])

    package init(_ environment: FilterEnvironment) { self.environment = environment }

    var plan: Plan { current.withLock { $0 } }

    package func adopt(_ configuration: Configuration) {
        let old = plan
        var new = Plan(
            settings: configuration.filter.lists, scoring: configuration.filter.decision.policy.scoring)
        if configuration.filter.mode != .off, new.settings.mode != .off {
            let lists = new.settings.dns.filter { $0.mode != .off }
            new.isOffline = environment.resolver == nil && !lists.isEmpty
            new.clients = lists.compactMap { client(for: $0, in: configuration, reusing: old.clients) }
            new.replicas = new.settings.local.filter { $0.mode != .off }.map {
                replica(for: $0, in: configuration, reusing: old.replicas)
            }
        }
        current.withLock { $0 = new }
        reloads.request()
        for replica in old.replicas where !new.replicas.contains(where: { $0 === replica }) {
            replica.withdraw()
        }
    }

    private func replica(
        for list: LocalList, in configuration: Configuration, reusing old: [ListReplica]
    ) -> ListReplica {
        var list = list
        if list.url != nil { list.path = "\(configuration.dataDirectory)/list-\(list.key)" }
        if let replica = old.first(where: { $0.list.name == list.name && $0.list.url == list.url }) {
            replica.adopt(list)
            return replica
        }
        let replica = ListReplica(list, cluster: environment.cluster)
        var watch = ListFileWatch(replica)
        if list.url != nil { watch.poll(now: environment.clock()) }
        return replica
    }

    private func client(
        for list: DNSList, in configuration: Configuration, reusing old: [ListClient]
    ) -> ListClient? {
        guard let resolver = environment.resolver else { return nil }
        var settings = configuration.filter.lists.health
        if settings.knownGood.isEmpty {
            settings.knownGood = configuration.listeners.flatMap(\.endpoints).map(\.address).filter(
                \.isPubliclyDialable)
        }
        return old.first { $0.list == list && $0.settings == settings }
            ?? ListClient(
                list, settings: settings, resolver: resolver, cluster: environment.cluster,
                clock: environment.clock)
    }

    // MARK: Messages

    /// The answers reach the resolver's cache while the client sends its message.
    package func clientConnected(_ address: IPAddress) {
        guard address.isPubliclyDialable else { return }
        ListClient.prefetch(questions(about: [.host(address)], isDoubtful: false))
    }

    package func query(for message: ExaminedMessage) -> Query? {
        let (plan, context) = (plan, message.context)
        let isDoubtful = isDoubtful(context)
        // `chappe score` has no background task, so its first message waits for the health tests.
        let untested = environment.cluster == nil ? plan.clients.filter { $0.obstacle() == .untested } : []
        guard
            !untested.isEmpty || plan.clients.contains(where: { $0.obstacle(isDoubtful: isDoubtful) == nil })
        else {
            return nil
        }
        let (subjects, hostNames, leftOut) = MessageSubjects(message).forDNSLists(
            skipping: plan.settings.skippedDomains)
        guard !subjects.isEmpty else { return nil }
        return { [self] in
            await test(untested)
            var result = CheckResult()
            let questions =
                questions(about: subjects, isDoubtful: isDoubtful)
                + questions(about: hostNames, isDoubtful: isDoubtful).filter { $0.client.list.hasHostNames }
            let answers = await DNSOverload.outlast { await self.answers(to: questions) }.value
            for (question, answer) in zip(questions, answers) {
                switch answer {
                case .success(let hits): add(hits, in: context, to: &result)
                case .failure(let fault):
                    let list = question.client.list
                    let defers = fault == .overloaded && list.mode == .on && plan.settings.mode == .on
                    Self.skip(list.name, "\(fault)", forOverload: defers, in: &result)
                }
            }
            if questions.contains(where: { $0.client.list.kind == .domains }) {
                result.skipped += leftOut.map { SkippedCheck("DNS lists", reason: $0) }
            }
            return result
        }
    }

    package func examine(_ message: ExaminedMessage, result: inout CheckResult) {
        let (plan, isDoubtful) = (plan, isDoubtful(message.context))
        if plan.isOffline { result.skipped.append(SkippedCheck("DNS lists", reason: "offline")) }
        for client in plan.clients where client.list.kind != .hosts || message.context.direction == .incoming
        {
            if let fault = client.obstacle(isDoubtful: isDoubtful) {
                Self.skip(client.list.name, "\(fault)", in: &result)
            }
        }
        guard !plan.replicas.isEmpty else { return }
        var subjects = MessageSubjects(message).forLocalLists
        if plan.replicas.contains(where: \.hasFileDigests), message.view.parts.contains(where: \.isFile) {
            subjects += message.view.fileDigests().sorted { $0.key < $1.key }.map {
                ListSubject(fileDigest: $0.value)
            }
        }
        if plan.replicas.contains(where: \.hasURLs) {
            subjects += message.view.allLinks.compactMap {
                ListSubject(url: String(decoding: $0.url, as: UTF8.self))
            }
        }
        for replica in plan.replicas {
            if !replica.hasContent { Self.skip(replica.list.name, "its file is missing", in: &result) }
            add(subjects.compactMap(replica.hit), in: message.context, to: &result)
        }
    }

    package func decided(
        _ message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction]
    ) {
        guard message.context.direction == .incoming, let client = message.context.client else { return }
        let isGood = result.circumstances.contains(.authenticated) && actions.allSatisfy { $0 == .accept }
        knownHosts.withLock { hosts in
            if hosts.count >= Self.knownHostsMost { hosts.removeAll(keepingCapacity: true) }
            if isGood { hosts.insert(client) } else { hosts.remove(client) }
        }
    }

    private func isDoubtful(_ context: MailContext) -> Bool {
        context.direction == .incoming && knownHosts.withLock { context.client.map($0.contains) != true }
    }

    /// Each finding is reported once, for its first subject.
    private func add(_ hits: [ListHit], in context: MailContext, to result: inout CheckResult) {
        for hit in hits where !result.findings.contains(where: { $0.name == hit.listing.name }) {
            let isProtected =
                context.client.flatMap { environment.relayBlocks?.relayState(of: $0) } == .exempt
            guard var finding = hit.finding(in: context, isProtected: isProtected) else { continue }
            if plan.settings.mode == .watch { finding.isWatched = true }
            result.findings.append(finding)
        }
    }

    private static func skip(
        _ list: String, _ reason: String, forOverload: Bool = false, in result: inout CheckResult
    ) {
        let check = "list.\(list)"
        if !result.skipped.contains(where: { $0.check == check && (!forOverload || $0.isDNSOverload) }) {
            result.skipped.append(forOverload ? .dnsOverload(check) : SkippedCheck(check, reason: reason))
        }
    }

    // MARK: Lookups

    func questions(about subjects: [ListSubject], isDoubtful: Bool) -> [Question] {
        var questions: [Question] = []
        for client in current.withLock({ $0.clients })
        where subjects.contains(where: { client.list.covers($0) })
            && client.obstacle(isDoubtful: isDoubtful) == nil
        {
            for subject in subjects where client.list.covers(subject) { questions.append((client, subject)) }
        }
        return questions
    }

    /// Most subjects are in no list. Only the other questions get a task each.
    func answers(to questions: [Question]) async -> [Result<[ListHit], ListFault>] {
        let timeout = current.withLock { $0.settings.timeout }
        let start = ContinuousClock.now
        let misses = await ListClient.misses(among: questions, within: timeout)
        let open = zip(questions, misses).compactMap { $1 == nil ? $0 : nil }
        guard !open.isEmpty else { return misses.compactMap { $0 } }
        let timeLeft = max(.zero, timeout - start.duration(to: .now))
        var others = await Timeout.map(open, within: timeLeft) { await Self.answer(to: $0) }[...]
        return misses.map { $0 ?? others.removeFirst() }
    }

    private static func answer(to question: Question) async -> Result<[ListHit], ListFault> {
        do {
            let hits = try await question.client.hits(for: question.subject)
            return .success(hits)
        } catch {
            return .failure(error)
        }
    }

    /// The entries for a host behind those of the findings that count.
    func hits(for host: IPAddress, behind findings: [Finding]) -> [ListHit] {
        let names = findings.map(\.name).filter { $0.hasPrefix("list.") }
        guard !names.isEmpty else { return [] }
        let plan = plan
        let possible = plan.clients.map(\.list).filter { $0.kind == .hosts }.flatMap { list in
            list.answers.map { list.hit(.host(host), $0.listing) }
        }
        return (possible + plan.replicas.compactMap { $0.hit(for: .host(host)) }).filter {
            names.contains($0.listing.name) && plan.counts($0)
        }
    }

    /// Passes on the entries for a host that count, as they arrive, so that a slow list delays no other.
    func findHits(for host: IPAddress, found: @escaping @Sendable ([ListHit]) -> Void) async {
        let plan = plan
        found(plan.replicas.compactMap { $0.hit(for: .host(host)) }.filter(plan.counts))
        let questions = questions(about: host.isPubliclyDialable ? [.host(host)] : [], isDoubtful: true)
        _ = await DNSOverload.outlast(atMost: .zero) {
            await Timeout.map(questions, within: plan.settings.timeout) { client, subject in
                if let hits = try? await client.hits(for: subject) { found(hits.filter(plan.counts)) }
            }
        }
    }
}
