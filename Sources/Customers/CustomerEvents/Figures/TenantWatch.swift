package import AdminProtocol
import ClusterInterface
import ClusterSharing
package import CustomerObjects
package import Figures
import FoundationEssentials
import HostSystem
import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import Timers

/// Applies the `TenantRule` to the figures of the whole cluster.
///
/// Each member judges all tenants, for its own status. If something is to be done or remembered, one member does that.
package final class TenantWatch: Service {
    /// Passes a change to the writer of the customers.
    package typealias Writer = @Sendable (ObjectChange, ChangeAuthor, _ reason: String) async -> AdminProblem?

    private struct Review {
        let tenant: ObjectRecord
        let key: UInt64
        let stored: TenantStanding
        var standing: TenantStanding
        let due: [TenantRule.Excess]
        let excesses: [TenantRule.Excess]
    }

    private static let author = ChangeAuthor(name: "tenant-watch", role: .administrator, tenant: nil)
    private static let allMail = "*"
    /// Old hours leave the count without an event, and a failed action is tried again.
    private static let interval = Duration.seconds(60)
    /// Further tenants share one line of the status.
    static let problemsMost = 20

    private let figures: FigureService
    private let directory: CustomerDirectory
    private let write: Writer
    private let announcer: Announcer
    private let rule = Mutex(TenantRule())
    private let found = Mutex<[NodeStatus.Problem]>([])
    /// By hour: the checksum of its sheets, and the counts by the key of each tenant.
    private let totals = Mutex<[Period: (checksum: UInt64, counts: [String: Counts])]>([:])
    private let retryAt = Mutex<Timestamp?>(nil)
    private var context: ServiceContext { figures.context }

    package init(_ figures: FigureService, _ directory: CustomerDirectory, write: @escaping Writer) {
        (self.figures, self.directory, self.write) = (figures, directory, write)
        let context = figures.context
        announcer = Announcer(
            "tenant-watch", cluster: context.cluster, store: context.store, clock: context.clock)
        announcer.answer { [weak self] _ in try await self?.act() }
        directory.watch { [changes = figures.changes] all in
            let kinds = all.compactMap { ($0.new ?? $0.old)?.kind }
            if all.isEmpty || kinds.contains(.tenant) || kinds.contains(.mailing) {
                changes.request()
            }
        }
    }

    package func adopt(_ new: TenantRule) {
        rule.withLock { $0 = new }
        figures.changes.request()
    }

    package var problems: [NodeStatus.Problem] { found.withLock { $0 } }

    package func run() async {
        guard await directory.waitUntilUsed() else { return }
        await announcer.load()
        let timeout = { Self.interval as Duration? }
        await figures.changes.run(pause: .seconds(1), timeout: timeout) { await check() }
    }

    func check() async {
        guard var all = try? await reviews() else { return }
        let (now, mayRetry) = (context.clock(), retryAt.withLock { $0.map { $0 <= context.clock() } ?? true })
        let hasWork = all.contains {
            $0.standing != $0.stored || !$0.due.isEmpty && (mayRetry || $0.stored.failure == nil)
        }
        if hasWork {
            let isDone = await announcer.submit()
            retryAt.withLock { $0 = isDone ? nil : now + Self.interval }
            // After a failure, the member that acts does not send its table.
            if !isDone {
                for member in context.cluster.livingOthers { try? await announcer.table.fetch(from: member) }
            }
            all = (try? await reviews()) ?? all
        }
        let problems = all.compactMap(problem)
        found.withLock { $0 = Array(problems.prefix(Self.problemsMost)) + Self.summary(of: problems.count) }
    }

    // MARK: Judging

    /// The tenants with something to show, to do or to remember, by name.
    private func reviews() async throws -> [Review] {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            let (rule, hour) = (rule.withLock { $0 }, Period(.hour, at: context.clock()).number)
            let counts = try counts(until: hour)
            return directory.records(of: .tenant).compactMap { tenant -> Review? in
                let name = Self.name(tenant.name, directory.start(ofTenant: tenant.name))
                let key = TableRecord.key(for: name)
                let hours = counts.compactMapValues { $0[name] }
                let stored =
                    announcer.table[key].flatMap {
                        try? JSONDecoder().decode(TenantStanding.self, from: Data($0.value))
                    }
                    ?? TenantStanding()
                var standing = stored
                let due = standing.review(
                    hours, isPaused: tenant.fields.flag("paused"), pool: lockedPool(of: tenant.name),
                    by: rule,
                    hour: hour)
                let excesses = rule.excesses(in: standing.counts(of: hours))
                guard standing != stored || !excesses.isEmpty || !standing.causes.isEmpty else { return nil }
                return Review(
                    tenant: tenant, key: key, stored: stored, standing: standing, due: due, excesses: excesses
                )
            }.sorted { $0.tenant.name < $1.tenant.name }
        }
    }

    /// The pool of the provider's order for all mail of the tenant.
    private func lockedPool(of tenant: String) -> String? {
        guard let fields = directory.record(.mailing, Self.allMail, tenant: tenant)?.fields,
            fields.flag("locked")
        else { return nil }
        return fields.text("pool")
    }

    private static func name(_ tenant: String, _ start: Timestamp?) -> String {
        "\(tenant)@\(start?.milliseconds ?? 0)"
    }

    /// Reads only the hours that have changed.
    private func counts(until last: Int) throws(StoreError) -> [Int: [String: Counts]] {
        let (summaries, known) = (figures.sheets.summaries, totals.withLock { $0 })
        var all: [Period: (checksum: UInt64, counts: [String: Counts])] = [:]
        for hour in (last - TenantRule.hourCount + 1...last).map({ Period(.hour, number: $0) }) {
            guard let checksum = summaries[hour]?.checksum else { continue }
            all[hour] = known[hour]
            guard known[hour]?.checksum != checksum else { continue }
            var counts: [String: Counts] = [:]
            try figures.sheets.scan(SheetKey.prefix(hour, .tenant)) { key, octets in
                // Anybody can send mail to an alias, so forwards must not count against its tenant.
                guard key.isSubmitted else { return true }
                counts[Self.name(key.name, key.tenantStart), default: Counts()].add(
                    Sheet.total(in: octets) ?? Counts())
                return true
            }
            all[hour] = (checksum, counts)
        }
        totals.withLock { [all] in $0 = all }
        return Dictionary(uniqueKeysWithValues: all.map { ($0.number, $1.counts) })
    }

    // MARK: Acting

    /// If it throws, the next member tries, because this one may have no right to change customers.
    private func act() async throws {
        await figures.store()
        var failure: String?
        for var review in try await reviews() {
            review.standing.failure = nil
            for excess in review.due {
                if let problem = await take(excess, against: review.tenant.name) {
                    (review.standing.failure, failure) = (problem.description, problem.description)
                    continue
                }
                review.standing.took(excess)
                record(excess, of: review.tenant.name)
            }
            guard review.standing != review.stored else { continue }
            announcer.table.set(Array(try JSONEncoder().encode(review.standing)), for: review.key)
        }
        guard let failure else { return }
        await announcer.table.flush()
        throw CallFailure(failure)
    }

    private func take(_ excess: TenantRule.Excess, against name: String) async -> AdminProblem? {
        // The body has the version, so an operator's change at the same moment is not overwritten.
        guard var body = directory.record(.tenant, name)?.body() else { return nil }
        switch excess.action {
        case .warn: return nil
        case .move: return await move(name, reason: Self.text(of: excess))
        case .pause: body.fields["paused"] = .flag(true)
        }
        return await write(ObjectChange(.tenant, body), Self.author, Self.text(of: excess))
    }

    /// The tenant's field `pool` would not do: its own orders, accounts and domains override that.
    private func move(_ name: String, reason: String) async -> AdminProblem? {
        var body =
            directory.record(.mailing, Self.allMail, tenant: name)?.body()
            ?? ObjectBody(["name": .text(Self.allMail), "tenant": .text(name), "version": .number(0)])
        body.fields["pool"] = rule.withLock { $0.pool }.map(ObjectBody.Value.text)
        body.fields["locked"] = .flag(true)
        return await write(ObjectChange(.mailing, body), Self.author, reason)
    }

    private func record(_ excess: TenantRule.Excess, of tenant: String) {
        var event = Event(.tenant, at: context.clock())
        event.add("tenant", tenant)
        event.add("action", excess.action.rawValue)
        event.add("measure", excess.measure.rawValue)
        event.add("count", .number(Int64(excess.count)))
        event.add("recipients", .number(Int64(excess.recipients)))
        if excess.action == .move { event.add("pool", rule.withLock { $0.pool }) }
        context.events.write(event.encoded())
    }

    // MARK: Status

    private static func text(of excess: TenantRule.Excess) -> String {
        let noun = excess.measure == .complaints ? "complaints" : "bounces for addresses that do not exist"
        return "\(excess.rate) \(noun) (\(excess.count) of \(excess.recipients) recipients)"
    }

    /// A tenant that was moved shows only while its rate is too high, because it may stay in that pool.
    private func problem(of review: Review) -> NodeStatus.Problem? {
        let (name, causes) = (review.tenant.name, review.standing.causes)
        let pause = causes.first { $0.action == .pause }
        guard let excess = pause ?? review.excesses.last else { return nil }
        var (what, state) = ("the tenant \(name) has \(Self.text(of: excess))", "warn")
        var advice = "see `chappe figures --tenant \(name) --by mailing`"
        if pause != nil {
            (what, state) = ("the tenant \(name) was paused for \(Self.text(of: excess))", "pause")
            advice += "; `chappe tenant set \(name) paused=false` resumes it"
        } else if let failure = review.standing.failure, let action = review.due.last?.action {
            (what, state) = ("\(what), and tenant-watch cannot \(action.rawValue) it: \(failure)", "failed")
        } else if causes.contains(where: { $0.action == .move }) {
            (what, state) = (
                "\(what), and was moved to the pool \(lockedPool(of: name) ?? "")", "move"
            )
            advice += "; `chappe mailing set '*' --tenant \(name) pool=` ends the move"
        }
        return NodeStatus.Problem(.degraded, what, advice: advice, isAdvisory: true)
            .alerting(.tenantWatch, about: ["\(name) \(state)"])
    }

    private static func summary(of count: Int) -> [NodeStatus.Problem] {
        guard count > problemsMost else { return [] }
        let problem = NodeStatus.Problem(
            .degraded, "\(count - problemsMost) more tenants have too many complaints or bounces",
            advice: "see `chappe figures --by tenant --limit 10000`", isAdvisory: true)
        return [problem.alerting(.tenantWatch, about: ["more tenants"])]
    }
}
