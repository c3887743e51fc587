import AdminProtocol
import ClusterInterface
import CustomerObjects
import CustomerSupport
import MailValues
import QueueEngine
import Services
import Telemetry
import TestSupport
import Testing
import TransportSecurity

@testable import CustomerEvents

@Suite("Webhook events in a cluster")
struct ClusterEventsTests {
    private struct Member {
        let store: MemoryQueue
        let webhooks: WebhookService
        let copier: OutboxCopier
        let holder: OutboxHolder

        var count: Int { webhooks.outbox.counts.values.reduce(0, +) }
        var hasCopies: Bool { store.contents.notes.keys.contains { $0.starts(with: "outbox-cop".utf8) } }
    }

    private let site = CustomerFixture()
    private let cluster = FakeCluster(members: 3)
    private let queue = Outbox.Queue(webhook: "/w")

    init() {
        let secret = "whsec_" + String(repeating: "A", count: 32)
        site.set(.webhook, "w", ["url": .text("https://hooks.example/"), "secret": .text(secret)])
    }

    private func start(
        _ index: Int, _ store: MemoryQueue = MemoryQueue(), customers: CustomerFixture? = nil
    ) -> Member {
        cluster.clock.advance(by: .seconds(1))
        cluster.setAlive(true, member: index)
        let clock: @Sendable () -> Timestamp = { [cluster] in cluster.clock.now }
        let context = ServiceContext(
            store: store, cluster: cluster[index], events: EventCollector(), clock: clock)
        let webhooks = WebhookService(
            context, (customers ?? site).directory, resolver: ZoneResolver(), eventsMost: 1_000_000
        ) { _, _ in
            WebAnswer(status: 503, mediaType: "", body: [])
        }
        return Member(
            store: store, webhooks: webhooks, copier: OutboxCopier(webhooks) { context.cluster.livingOthers },
            holder: OutboxHolder(webhooks, uptime: clock, isMember: { true }))
    }

    private func record(_ count: Int, on member: Member) async throws {
        for _ in 0..<count {
            cluster.clock.advance(by: .milliseconds(1))
            let addition = try #require(
                member.webhooks.addition(for: Event(.delivery, at: cluster.clock.now).encoded()))
            try await member.store.commit(addition.changes)
            addition.whenStored()
        }
        await member.copier.update()
    }

    private func request(of member: Member) throws -> [[UInt8]] {
        try member.webhooks.outbox.first(
            in: queue, for: site.directory.webhook(queue.webhook), octetsMost: .max)
    }

    private func lose(_ index: Int, to heir: Member) async {
        cluster.setAlive(false, member: index)
        await heir.holder.review()
        #expect(heir.count == 0)
        cluster.clock.advance(by: OutboxHolder.patience)
        for _ in 0..<2 { await heir.holder.review() }
        await heir.copier.update()
    }

    @Test("the waiting events outlast two lost disks, in the same request")
    func lostDisks() async throws {
        let (first, second, third) = (start(0), start(1), start(2))
        try await record(7, on: first)
        _ = try request(of: first)
        first.webhooks.outbox.removeFirst(in: queue)
        try await record(3, on: first)
        let tried = try request(of: first)
        try await record(2, on: first)
        await lose(0, to: second)
        await lose(1, to: third)
        #expect(try third.count == 5 && request(of: third) == tried)
    }

    @Test("a holder that may lack the webhook keeps the copy until it has the webhook")
    func holderWithoutWebhook() async throws {
        let earlier = CustomerFixture()
        earlier.set(.tenant, "other", [:])
        let (first, second) = (start(0), start(1, customers: earlier))
        second.webhooks.mayLackWebhooks.set { true }
        try await record(3, on: first)
        await lose(0, to: second)
        #expect(second.count == 0)
        let informed = start(1, second.store)
        await lose(0, to: informed)
        #expect(informed.count == 3)
    }

    @Test("a new copy has a request that the owner's disk has not written yet")
    func unwrittenRequest() async throws {
        let (first, second, third) = (start(0), start(1), start(2))
        try await record(3, on: first)
        #expect(second.hasCopies && !third.hasCopies)
        for index in [1, 2] { cluster.setAlive(false, member: index) }
        await first.copier.update()

        first.store.stall()
        let tried = try request(of: first)
        cluster.setAlive(true, member: 2)
        await first.copier.update()
        first.store.proceed()
        try await record(2, on: first)
        await lose(0, to: third)
        #expect(try request(of: third) == tried)
    }

    @Test("a new copy replaces that of a lost holder, which drops its own when it returns")
    func lostHolder() async throws {
        let (first, second, third) = (start(0), start(1), start(2))
        try await record(3, on: first)
        cluster.setAlive(false, member: 1)
        await first.copier.update()
        let returned = start(1, second.store)
        #expect(returned.hasCopies)
        await returned.holder.review()
        await lose(0, to: third)
        #expect(third.count == 3 && returned.count == 0)
        await lose(0, to: returned)
        #expect(returned.count == 0)
    }

    @Test("an owner that returns does not send what was taken over")
    func returning() async throws {
        let (first, second) = (start(0), start(1))
        try await record(3, on: first)
        await lose(0, to: second)
        let returned = start(0, first.store)
        try await record(1, on: returned)
        await second.holder.review()
        #expect(try request(of: returned).count == 1 && returned.count == 1 && second.count == 3)
    }

    @Test(
        "after a quick restart, the holder takes over only what the owner's disk lacks", arguments: [0, 1, 2])
    func olderDisk(kept: Int) async throws {
        let (first, second) = (start(0), start(1))
        var disks = [MemoryQueue()]
        for _ in 0..<2 {
            try await record(1, on: first)
            disks.append(MemoryQueue(first.store.contents))
        }
        let returned = start(0, disks[kept])
        await returned.copier.update()
        await second.holder.review()
        #expect(returned.count == kept && second.count == 2 - kept && second.hasCopies == (kept > 0))
    }

    @Test("a backlog beyond its limit is replaced by a new copy")
    func backlog() async throws {
        let (first, second) = (start(0), start(1))
        try await record(2, on: first)
        let large = [UInt8](repeating: 1, count: OutboxCopier.backlogOctetsMost)
        first.webhooks.outbox.changed([.note(key: [1], value: large)])
        try await record(1, on: first)
        #expect(second.store.contents.notes.keys.count { $0.starts(with: "outbox-copies/".utf8) } == 2)
        await lose(0, to: second)
        #expect(second.count == 3)
    }

    @Test("changes are split into calls, and read back")
    func writes() {
        var notes: [[UInt8]: [UInt8]?] = [[0]: nil]
        for key in UInt8(1)...6 { notes[[key]] = [UInt8](repeating: key, count: 100_000) }
        let requests = OutboxCall.Write(disk: .max, copy: 1, notes: notes).requests
        let writes = requests.compactMap(OutboxCall.Write.init)
        #expect(
            requests.allSatisfy { $0.count <= CallLimits.octetsLongest }
                && writes.allSatisfy { $0.disk == .max })
        #expect(Dictionary(uniqueKeysWithValues: writes.flatMap(\.notes).map { ($0, $1) }) == notes)
    }

    @Test("a listing is one event for all members and across restarts, and the next listing is another")
    func listing() async {
        var members = [start(0), start(1), start(2)]
        for (since, expected) in [(1000, 1), (1000, 1), (2000, 2)] {
            members = members.enumerated().map { start($0, $1.store) }
            for member in members {
                var event = Event(.source, at: cluster.clock.now)
                event.add("address", "192.0.2.1")
                event.add("state", "listed")
                event.add("since", (Timestamp(seconds: 0) + .seconds(since)).rfc3339)
                member.webhooks.notice(event.encoded())
                await member.webhooks.submitNoticed()
            }
            #expect(members.map(\.count).reduce(0, +) == expected)
        }
    }

    @Test("usage is shared at once, unless many tenants have mail")
    func usagePause() {
        #expect(UsageService.pause(afterTenants: 1) < .milliseconds(50))
        #expect(UsageService.pause(afterTenants: 100_000) == .seconds(5))
    }

    @Test("a tenant gets the listing of its domain only after the proof", arguments: ["pending", "operator"])
    func unprovedListing(proof: String) async {
        let secret = "whsec_" + String(repeating: "A", count: 32)
        site.set(
            .webhook, "own", ["tenant": "acme", "url": "https://hooks.example/", "secret": .text(secret)])
        site.set(.domain, "acme.example", ["proof": .text(proof)])
        let members = [start(0), start(1), start(2)]
        var event = Event(.source, at: cluster.clock.now)
        event.add("domain", "acme.example")
        event.add("state", "listed")
        members[0].webhooks.notice(event.encoded())
        await members[0].webhooks.submitNoticed()
        #expect(members.map(\.count).reduce(0, +) == (proof == "pending" ? 1 : 2))
    }
}
