import AdminProtocol
import ClusterInterface
import CustomerObjects
import CustomerSupport
import Figures
import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import TestSupport
import Testing

@testable import CustomerEvents

@Suite("Figures in a cluster", .timeLimit(.minutes(10)))
struct FigureServiceTests {
    private let site = CustomerFixture()
    private let cluster = FakeCluster(members: 3)
    private let events = EventCollector()
    private var now: Timestamp { cluster.clock.now }

    private func node(_ member: Int, _ store: MemoryQueue = MemoryQueue()) -> FigureService {
        let context = ServiceContext(store: store, cluster: cluster[member], events: events) { [cluster] in
            cluster.clock.now
        }
        return FigureService(context, site.directory)
    }

    private func record(
        _ kind: EventKind = .delivery, count: Int = 1, on node: FigureService, tenant: String = "acme",
        _ fields: KeyValuePairs<StaticString, Event.Value> = [:]
    ) async throws {
        var event = Event(kind, at: now, message: QueueID(at: now, entropyHigh: 0, entropyLow: 1))
        event.add("rcpt_to", .list((0..<count).map { "\($0)@gmail.com" }))
        event.add("host", "mx.google.com")
        event.add("source_pool", "default")
        event.add("tenant", tenant)
        for (name, value) in fields { event.add(name, value) }
        guard let addition = node.addition(for: event.encoded()) else { return }
        try await node.context.store.commit(addition.changes)
        addition.whenStored()
    }

    private func sent(
        _ node: FigureService, by: FigureQuery.Dimension = .tenant, of tenant: String? = nil, days: Int = 1
    ) async throws -> [String: Int] {
        let today = Period(.day, at: now).number
        var query = FigureQuery(days: (today - days + 1...today).map { Period(.day, number: $0) })
        (query.by, query.wanted[.tenant]) = (by, tenant)
        let report = try await node.report(for: query)
        #expect(report.total.sent == report.groups.reduce(0) { $0 + $1.figures.sent })
        return Dictionary(uniqueKeysWithValues: report.groups.map { ($0.name, $0.figures.sent) })
    }

    /// The total and the tenant are in two sheets, which arrive one after the other.
    private func waitFor(sent count: Int, on node: FigureService) async throws {
        var query = FigureQuery(days: [Period(.day, at: now)])
        query.by = .tenant
        while case let report = try await node.report(for: query),
            [report.total.sent] + report.groups.map(\.figures.sent) != [count, count]
        {
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    @Test("each mailing counts for its own tenant, and a copy of the history counts for nobody")
    func mailings() async throws {
        let node = node(0)
        try await record(count: 2, on: node, ["mailing": .text("sale"), "source": .text("192.0.2.1")])
        try await record(on: node)
        try await record(on: node, tenant: "beta", ["mailing": .text("sale")])
        try await record(on: node, ["member": .text("node2")])
        #expect(try await sent(node, by: .mailing, of: "acme") == ["sale": 2, "": 1])
        #expect(try await sent(node, by: .address) == ["192.0.2.1": 2, "": 2])
        #expect(try await sent(node) == ["acme": 3, "beta": 1])
        var query = FigureQuery(days: [Period(.day, at: now)])
        (query.by, query.wanted[.mailing]) = (.mailing, "sale")
        #expect(try await node.report(for: query).groups.map(\.tenant) == ["acme", "beta"])
    }

    @Test("equal events in one round all count, and all leave the journal")
    func equalEvents() async throws {
        let store = MemoryQueue()
        let first = node(0, store)
        let pairs = FigureService.summedEventsMost + 1
        for _ in 0..<pairs {
            try await record(count: 2, on: first)
            try await record(on: first, tenant: "beta")
        }
        let expected = ["acme": 2 * pairs, "beta": pairs]
        await first.store()
        #expect(try await sent(first) == expected)
        #expect(try await sent(node(0, MemoryQueue(store.contents))) == expected)
    }

    @Test("mail through another tenant's alias counts for that tenant, without the sender's mailing")
    func forward() async throws {
        let node = node(0)
        let path = "acme:0\tbeta:info@beta.example\t:0@gmail.com"
        try await record(on: node, ["mailing": .text("secret"), "paths": .list([path])])
        #expect(try await sent(node, by: .mailing, of: "beta") == ["": 1])
        #expect(try await sent(node, of: "acme").isEmpty)
    }

    @Test("after a crash an event counts once, also if the members have it already")
    func crash() async throws {
        let store = MemoryQueue()
        let (first, second) = (node(0, store), node(1))
        try await record(on: first)
        await first.store()
        try await record(on: first)
        let crashed = MemoryQueue(store.contents)
        try await second.fetch(from: cluster[0].ownMember.id)
        let restarted = node(0, crashed)
        try await restarted.fetch(from: cluster[1].ownMember.id)
        try await record(on: restarted)
        try await second.fetch(from: cluster[0].ownMember.id)
        for node in [restarted, second] { #expect(try await sent(node) == ["acme": 3]) }
        #expect(!crashed.contents.notes.keys.contains { $0.starts(with: "figures/journal/".utf8) })
    }

    @Test("a refused commit loses no count")
    func refusedCommit() async throws {
        let store = MemoryQueue()
        let node = node(0, store)
        try await record(on: node)
        store.fail(1, with: .full)
        #expect(await node.store() == .full)
        try await record(on: node)
        #expect(try await sent(node) == ["acme": 2])
    }

    @Test("the counts outlive their node, and reach a member that was away")
    func lostNode() async throws {
        cluster.setAlive(false, member: 2)
        let (first, second, third) = (node(0), node(1), node(2))
        try await record(count: 5, on: first)
        await first.countAndBackUp()
        cluster.setAlive(false, member: 0)
        try await waitFor(sent: 5, on: second)
        #expect(try await sent(second) == ["acme": 5])
        cluster.setAlive(true, member: 2)
        try await third.fetch(from: cluster[1].ownMember.id)
        #expect(try await sent(third) == ["acme": 5])
    }

    @Test("one member gets each count at once, and the others get the sum in one call")
    func batches() async throws {
        let (first, second) = (node(0), node(1))
        let calls = AsyncStream.makeStream(of: [UInt8].self)
        cluster[2].answer("figures/push") { batch, _ in
            calls.continuation.yield(batch)
            return []
        }
        for count in 1...5 {
            try await record(on: first)
            await first.countAndBackUp()
            try await waitFor(sent: count, on: second)
        }
        #expect(first.sendToAll() == 2)
        let firstCall = try #require(await calls.stream.first { _ in true })
        let third = node(2)
        _ = try await cluster[0].call("figures/push", on: cluster[2].ownMember.id, firstCall, timeout: .zero)
        #expect(try await sent(third) == ["acme": 5])
        #expect(FigureService.pause(afterSheets: 2) < .seconds(2))
        #expect(FigureService.pause(afterSheets: 2000) == .seconds(10))
    }

    @Test("each holder of copies gets the newest counts until one has confirmed them, within the limits")
    func holders() async throws {
        let (first, second) = (node(0), node(1))
        try await record(count: 5, on: first)
        #expect(await first.count())
        let counts = await first.unconfirmed(octetsMost: 4096)
        #expect(await first.unconfirmed(octetsMost: 4096) == counts)
        #expect(await first.unconfirmed(octetsMost: 1).octets.isEmpty)
        second.adopt(counts: counts.octets[...])
        #expect(try await sent(second) == ["acme": 5])
        first.confirm(through: counts.round)
        #expect(await first.unconfirmed(octetsMost: 4096).octets.isEmpty)
        for _ in 0...OutgoingRows.unconfirmedRoundsMost {
            try await record(on: first)
            #expect(await first.count())
        }
        let sheets = SheetBatch.sheets(in: await first.unconfirmed(octetsMost: .max).octets[...])
        #expect(sheets.count { $0.key.kind == .tenant } == OutgoingRows.unconfirmedRoundsMost)
    }

    @Test("hours become days, a new member gets those, and old days go")
    func ageing() async throws {
        let store = MemoryQueue()
        let first = node(0, store)
        for _ in 0..<4 {
            try await record(on: first, ["mailing": .text("daily")])
            #expect(try await sent(first, days: 9)["acme"] != nil)
            cluster.clock.advance(by: .seconds(86_400))
            await first.sheets.age(by: ExpiryClock(now: now))
        }
        #expect(first.sheets.summaries.keys.count { $0.length == .hour } == 1)
        let second = node(1)
        try await second.fetch(from: cluster[0].ownMember.id)
        #expect(try await sent(second, by: .mailing, of: "acme", days: 9) == ["daily": 4])

        let size = try #require(first.sheets.summaries.first { $0.key.length == .day }).value.sizeOctets
        let small = SheetStore(store, dayOctetsMost: 2 * size)
        await small.age(by: ExpiryClock(now: now))
        let days = small.summaries.keys.filter { $0.length == .day }.sorted()
        #expect(days.count == 2 && !small.keeps(Period(.day, number: days[0].number - 1), now: now))
        let later = now + .seconds(86_400 * FigureQuery.daysMost)
        await small.age(by: ExpiryClock(now: later, isTrusted: false))
        #expect(!small.summaries.isEmpty)
        await small.age(by: ExpiryClock(now: later))
        #expect(!store.contents.notes.keys.contains { $0.starts(with: "figures/".utf8) })
    }

    @Test("a complaint that is sent again counts once")
    func repeatedComplaint() async throws {
        let node = node(0)
        for _ in 0..<3 {
            try await record(.feedback, on: node, ["feedback_type": .text("abuse"), "verified": .flag(true)])
        }
        #expect(try await node.report(for: FigureQuery(days: [Period(.day, at: now)])).total.complaints == 1)
    }

    // MARK: The rule

    private func watch(_ node: FigureService, _ rule: TenantRule, mayWrite: Bool = true) -> TenantWatch {
        let watch = TenantWatch(node, site.directory) { [site] change, author, _ in
            (mayWrite ? site.apply(change, by: author) : .forbidden).map { AdminProblem($0, "no right") }
        }
        watch.adopt(rule)
        return watch
    }

    private func bounce(_ count: Int, on node: FigureService, tenant: String = "acme") async throws {
        try await record(
            .bounce, count: count, on: node, tenant: tenant, ["class": .text("invalid-recipient")])
        await node.store()
    }

    @Test("the counts of all members move a tenant once, and the operator can move it back")
    func move() async throws {
        site.set(.source, "192.0.2.9", ["pool": "doubtful"])
        site.set(.tenant, "acme", ["pool": "default", "pools": ["default", "doubtful"]])
        #expect(site.set(.mailing, "*", ["note": "own"], by: CustomerFixture.acme) == nil)
        #expect(site.set(.mailing, "own", ["pool": "default"], by: CustomerFixture.acme) == nil)
        var rule = TenantRule()
        (rule.bounces.move, rule.pool, rule.recipientsLeast) = (Percentage(10), "doubtful", 20)
        let (first, second) = (node(0), node(1))
        let watches = [watch(first, rule, mayWrite: false), watch(second, rule)]
        func check() async throws -> ObjectRecord.Fields? {
            try await first.fetch(from: cluster[1].ownMember.id)
            try await second.fetch(from: cluster[0].ownMember.id)
            for watch in watches + watches { await watch.check() }
            return site.directory.record(.mailing, "*", tenant: "acme")?.fields
        }
        try await record(count: 15, on: first)
        try await bounce(4, on: second)
        #expect(try await check()?["pool"] == nil)
        try await bounce(1, on: second)
        #expect(try await check() == ["pool": ["doubtful"], "note": ["own"], "locked": ["true"]])
        #expect(site.directory.order(for: MailStream(tenant: "acme", label: "own")).pool == "doubtful")
        #expect(
            watches.allSatisfy { $0.problems.first?.what.hasSuffix("moved to the pool doubtful") == true })
        site.set(.mailing, "*", ["tenant": "acme"])
        #expect(try await check()?["pool"] == nil)
        #expect(watches.allSatisfy { $0.problems.isEmpty })
        #expect(events.lines.count == 2)
        try await bounce(20, on: first)
        #expect(try await check()?["pool"] == ["doubtful"])
    }

    @Test("the rule does not count what a tenant's aliases forward for others")
    func forwardsDoNotCount() async throws {
        var rule = TenantRule()
        rule.recipientsLeast = 1
        let node = node(0)
        let watch = watch(node, rule)
        let (invalid, path) = (
            Event.Value.text("invalid-recipient"), "beta:0\tacme:info@acme.example\t:0@gmail.com"
        )
        try await record(.bounce, on: node, ["class": invalid, "forwarded": .flag(true)])
        try await record(.bounce, on: node, tenant: "beta", ["class": invalid, "paths": .list([path])])
        await node.store()
        await watch.check()
        #expect(watch.problems.isEmpty)
        try await bounce(1, on: node)
        await watch.check()
        #expect(watch.problems.first?.what.hasSuffix("(1 of 1 recipients)") == true)
    }

    @Test("the status says why a tenant cannot be moved, and lists only some of many tenants")
    func failure() async throws {
        var rule = TenantRule()
        (rule.bounces.move, rule.pool, rule.recipientsLeast) = (Percentage(10), "missing", 1)
        let node = node(0)
        let watch = watch(node, rule)
        for number in 0...TenantWatch.problemsMost {
            site.set(.tenant, "t\(number)")
            try await bounce(1, on: node, tenant: "t\(number)")
        }
        await watch.check()
        #expect(watch.problems.count == TenantWatch.problemsMost + 1)
        #expect(watch.problems.first?.what.hasSuffix("cannot move it: no right") == true)
    }
}
