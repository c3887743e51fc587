package import AdminProtocol
package import Bounces
import ClusterSharing
import HostSystem
import MailValues
import QueueEngine
import Services
import Telemetry
import Timers

extension BounceService {
    /// Entries that one request for a page reads.
    static let scannedMost = 100_000
    static let lifetimeDaysMost = 3650
    /// A script may give a command right after a start, or after the reload that turns the list on.
    private static let loadWaitLongest = Duration.seconds(30)

    package var operations: [AdminOperation] {
        [
            Routes.suppressions.answer { request in
                try await self.withList {
                    try self.page(
                        matching: request.parameter("match"), reason: request.parameter("reason"),
                        cursor: request.parameter("cursor"), limit: request.parameter("limit"),
                        tenant: request.caller.tenant(naming: request.parameter("tenant")),
                        withEarlierTenants: request.caller.tenant == nil)
                }
            },
            Routes.suppression.answer { request in
                try await self.withList {
                    try self.row(
                        for: request.parameter("address") ?? "",
                        tenant: request.caller.tenant(naming: request.parameter("tenant")))
                }
            },
            Routes.suppress.answerBody { try await self.change(.manual, $0, by: $1) },
            Routes.unsuppress.answerBody { try await self.change(.removed, $0, by: $1) },
        ]
    }

    private func withList<Answer: Sendable>(
        _ body: @Sendable () async throws -> Answer
    ) async throws -> Answer {
        guard self.suppresses else {
            throw AdminProblem(
                .refused, "the suppression list is off",
                advice: "set `bounces.suppress: true` on all nodes, and run `chappe reload`")
        }
        guard await list.loading.wait(atMost: Self.loadWaitLongest, until: { self.list.isLoaded }) else {
            throw AdminProblem(
                .unavailable, "the node is still reading the suppression list", advice: "try again")
        }
        do {
            return try await withTaskExecutorPreference(DiskExecutor.shared) { try await body() }
        } catch let error as StoreError {
            throw AdminProblem(.unavailable, "\(error)", advice: "see `chappe status`")
        }
    }

    /// - Parameter withEarlierTenants: Lets the provider recover the opt-outs of a tenant that it has removed.
    func page(
        matching: String?, reason: String?, cursor: String?, limit: String?, tenant: String? = nil,
        withEarlierTenants: Bool = false
    ) throws -> SuppressionPage {
        guard let limit = Int(limit ?? "\(AdminAPI.pageLimitDefault)"), limit > 0,
            let after = UInt64(cursor ?? "0")
        else { throw AdminProblem(.badRequest, "the limit or the cursor is not a number above 0") }
        let (pattern, now) = (AddressPattern(matching ?? "*"), context.expiry().now)
        var (page, scanned) = (SuppressionPage(), 0)
        let (owner, wanted) = (
            Suppression.Stamp.owner(for: tenant), reason.map(Suppression.Reason.init(rawValue:))
        )
        func isWanted(_ stamp: Suppression.Stamp) -> Bool {
            stamp.owner == owner && stamp.applies(at: now) && wanted.map { $0 == stamp.reason } != false
        }
        let ranges = ranges(matching: pattern, tenant: tenant)
        let next = try list.scan(ranges, after: after, where: isWanted) { record in
            scanned += 1
            if let entry = Suppression(record: record), entry.applies(at: now),
                entry.address.tenant == tenant,
                withEarlierTenants || !isOfEarlierTenant(tenant, at: entry.changedAt),
                pattern.matches(entry.address.description)
            {
                page.rows.append(SuppressionRow(entry))
            }
            return page.rows.count < min(limit, AdminAPI.pageLimitLongest) && scanned < Self.scannedMost
        }
        page.next = next.map(String.init)
        return page
    }

    /// The parts of the list that can have a match.
    func ranges(matching pattern: AddressPattern, tenant: String?) -> [KeyRange] {
        guard let address = pattern.singleAddress.flatMap({ ListAddress($0) }) else {
            return list.buckets(of: Suppression.Stamp.owner(for: tenant))
        }
        return [KeyRange(bucket: KeyRange.bucket(of: address.of(tenant).key))]
    }

    private func row(for text: String, tenant: String?) throws -> SuppressionRow {
        let entry = try names(of: Self.address(text).of(tenant)).compactMap { try list.entry(for: $0) }.first
        {
            $0.applies(at: context.expiry().now) && !isOfEarlierTenant(tenant, at: $0.changedAt)
        }
        guard let entry else {
            guard !isFetching else {
                throw AdminProblem(
                    .unavailable, "the node is still fetching the suppression list", advice: "try again")
            }
            try checkFormerOwners(of: Self.address(text).of(tenant))
            if let tenant, try stamp(of: Self.address(text), tenant: tenant) != nil {
                throw AdminProblem(
                    .notFound,
                    "\(text) is not on the list of \(tenant), but the provider's own list suppresses it",
                    advice: "the provider sees the entry without --tenant")
            }
            throw AdminProblem(.notFound, "\(text) is not on the suppression list")
        }
        return SuppressionRow(entry)
    }

    /// The former tenant may have other domains, so the new one can neither read nor change its list.
    private func checkFormerOwners(of address: ListAddress) throws {
        for owner in allFormerOwners(address.tenant) {
            guard let tenant = owner.tenant,
                try names(of: address).contains(where: { try stamp(of: $0, owner) != nil })
            else { continue }
            throw AdminProblem(
                .refused, "\(address) is suppressed by the list of \(tenant), from which a domain has moved",
                advice: "remove it there, or ask the provider")
        }
    }

    private static func address(_ text: String) throws(AdminProblem) -> ListAddress {
        guard let address = ListAddress(text) else {
            throw AdminProblem(.badRequest, "\"\(text.printable(limit: 100))\" is not a mail address")
        }
        return address
    }

    private func change(
        _ reason: Suppression.Reason, _ body: SuppressionChange, by caller: Caller
    ) async throws -> SuppressionChangeAnswer {
        try await withList {
            var change = body
            change.tenant = try caller.tenant(naming: body.tenant)
            guard change.tenant?.utf8.allSatisfy({ $0 > 0x20 }) != false, change.tenant?.count ?? 0 < 64
            else {
                throw AdminProblem(.badRequest, "`tenant` is not the name of a tenant")
            }
            change.reason = try Reason.checked(body.reason)
            return try await perform(change, reason, by: caller.recordName)
        }
    }

    /// An operator's entry replaces any other.
    func perform(
        _ order: SuppressionChange, _ reason: Suppression.Reason, by who: String
    ) async throws
        -> SuppressionChangeAnswer
    {
        guard (1...Self.lifetimeDaysMost * 86_400).contains(order.seconds ?? 1) else {
            throw AdminProblem(
                .badRequest, "an entry can last from 1 second to \(Self.lifetimeDaysMost) days")
        }
        if order.seconds != nil, await WallClock.isDisputed() { throw AdminProblem.disputedClock }
        let now = context.clock()
        let expires = order.seconds.map { now + .seconds($0) }
        let addresses = try order.addresses.map { try Self.address($0).of(order.tenant) }
        let entries = (reason == .removed ? addresses.flatMap(names) : addresses).map {
            Suppression(
                $0, reason, at: now, expires: expires, note: order.reason,
                origin: who)
        }
        let (outcome, changedCount) =
            reason == .removed ? try await remove(entries) : try await add(entries)
        var answer = SuppressionChangeAnswer()
        (answer.changed, answer.unchanged) = (changedCount, max(0, addresses.count - changedCount))
        answer.unconfirmed = await broadcast.sendAndWait(outcome.records)
        if !outcome.records.isEmpty { record(outcome.records, reason, order, by: who) }
        if reason == .removed, outcome.droppedCount > 0 {
            throw AdminProblem(
                .unavailable, "a member has not answered, and may still have some of the addresses",
                advice: "repeat the command when all members are reachable")
        }
        guard outcome.droppedCount == 0 else {
            throw AdminProblem(
                .refused, "the suppression list is full at \(list.count) entries",
                advice: "\(Self.adviceIfFull); then repeat the command")
        }
        if reason == .removed { try addresses.forEach(checkFormerOwners) }
        return answer
    }

    private typealias Change = (outcome: SuppressionList.Outcome, changedCount: Int)

    private func add(_ entries: [Suppression]) async throws -> Change {
        let outcome = try await change(entries) { $0.after($1) }
        return (outcome, outcome.records.count)
    }

    /// This node may be behind, so it asks the members for the addresses that it lacks.
    ///
    /// If a member does not answer, their removals are stored too, and win against entries that arrive later.
    private func remove(_ removals: [Suppression]) async throws -> Change {
        let now = context.expiry().now
        let absent = try removals.map(\.address).filter { try list.stamp(of: $0)?.applies(at: now) != true }
        // An erased address must not be stored again.
        let doubtful = await fetch(absent) ? [] : Set(absent.filter { pseudonym($0) == nil }.map(\.key))
        var count = 0
        let outcome = try await change(removals) { removal, old in
            let isListed = old?.applies(at: now) == true
            if isListed { count += 1 }
            return isListed || doubtful.contains(removal.address.key) ? removal.after(old) : nil
        }
        return (outcome, count)
    }

    private func record(
        _ records: [[UInt8]], _ reason: Suppression.Reason, _ order: SuppressionChange, by who: String
    ) {
        var event = Event(.suppression, at: context.clock())
        event.add("action", reason == .removed ? "remove" : "add")
        event.add(
            "rcpt_to", .list(records.prefix(20).compactMap { Suppression(record: $0)?.address.description }))
        event.add("recipients", .number(Int64(records.count)))
        event.add("reason", order.reason)
        event.add("by", who)
        event.add("tenant", order.tenant)
        context.events.write(event.encoded())
    }
}

extension Routes {
    package static let suppressions = Get<SuppressionPage>(
        "suppressions?match&reason&cursor&limit&tenant", role: .view, isForTenants: true,
        "List suppressed addresses.")
    package static let suppression = Get<SuppressionRow>(
        "suppressions/entry?address&tenant", role: .view, isForTenants: true, "Show a suppression.")
    package static let suppress = AdminRoute<SuppressionChange, SuppressionChangeAnswer>(
        "suppressions/add", role: .administrator, isForTenants: true, "Suppress addresses.")
    package static let unsuppress = AdminRoute<SuppressionChange, SuppressionChangeAnswer>(
        "suppressions/remove", role: .helpDesk, isForTenants: true,
        "Remove addresses from the suppression list.")
}
