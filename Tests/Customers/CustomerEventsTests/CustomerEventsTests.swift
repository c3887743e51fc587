import AdminProtocol
import Cryptography
import CustomerObjects
import CustomerSupport
import HTTPClient
import MailValues
import QueueEngine
import SMTPProtocol
import Services
import Synchronization
import Telemetry
import TestSupport
import Testing
import TransportSecurity

@testable import CustomerEvents

@Suite("Webhooks and usage")
struct CustomerEventsTests {
    private final class Endpoint: Sendable {
        let state = Mutex<(status: Int, calls: [HTTPCall])>((200, []))
        let octetsMost = Mutex(Int.max)
        let statusIfLarger = Mutex(413)
        var calls: [HTTPCall] { state.withLock { $0.calls } }
    }

    private static let key = [UInt8](repeating: 7, count: 24)
    private let site = CustomerFixture()
    private let cluster = FakeCluster(members: 2)
    private let queue = Outbox.Queue(webhook: "acme/w")
    private let store = MemoryQueue()
    private let endpoint = Endpoint()

    init() {
        let secret = "whsec_" + String(decoding: Base64.encode(Self.key), as: UTF8.self)
        for tenant in ["acme", "beta"] {
            site.set(
                .webhook, "w",
                [
                    "tenant": .text(tenant), "url": .text("https://\(tenant).example/"),
                    "secret": .text(secret),
                ])
        }
    }

    private var context: ServiceContext { context(store, member: 0) }

    private func context(_ store: MemoryQueue, member: Int) -> ServiceContext {
        ServiceContext(store: store, cluster: cluster[member], events: EventCollector()) { [cluster] in
            cluster.clock.now
        }
    }

    private func webhooks(address: String = "93.184.216.34") -> WebhookService {
        let resolver = ZoneResolver()
        resolver.change { $0.addresses["acme.example"] = [IPAddress(address)!] }
        return WebhookService(context, site.directory, resolver: resolver, eventsMost: 1_000_000) {
            [endpoint] call, _ in
            endpoint.state.withLock { state in
                state.calls.append(call)
                let fits = call.body?.count ?? 0 <= endpoint.octetsMost.withLock { $0 }
                return WebAnswer(
                    status: fits ? state.status : endpoint.statusIfLarger.withLock { $0 }, mediaType: "",
                    body: [])
            }
        }
    }

    private func reception(_ fields: KeyValuePairs<StaticString, String> = [:]) -> [UInt8] {
        var event = Event(.reception, at: cluster.clock.now)
        for (name, value) in [("client", "192.0.2.1"), ("tenant", "acme"), ("right", "account anna")]
            as [(StaticString, String)]
        {
            event.add(name, value)
        }
        event.add("recipients", .number(3))
        for (name, value) in fields { event.add(name, value) }
        return event.encoded()
    }

    private func record(
        _ watcher: any LedgerWatcher, _ fields: KeyValuePairs<StaticString, String> = [:],
        in other: MemoryQueue? = nil
    ) async throws {
        guard let addition = watcher.addition(for: reception(fields)) else { return }
        try await (other ?? store).commit(addition.changes)
        addition.whenStored()
    }

    @Test(
        "a tenant gets no counts or webhooks for mail that is older than itself, also after a release",
        arguments: [true, false], [true, false])
    func earlierTenant(isOlder: Bool, isReleased: Bool) {
        let now = cluster.clock.now
        let first = QueueID(at: isOlder ? Timestamp(seconds: 1) : now, entropyHigh: 0, entropyLow: 1)
        var event = Event(
            .delivery, at: now, message: isReleased ? QueueID(at: now, entropyHigh: 0, entropyLow: 2) : first)
        event.add("rcpt_to", .list(["bob@far.example"]))
        event.add("tenant", "acme")
        if isReleased { event.add("first_id", first.description) }
        let watchers: [any LedgerWatcher] = [webhooks(), UsageService(context, site.directory)]
        #expect(watchers.map { $0.addition(for: event.encoded()) == nil } == [isOlder, isOlder])
    }

    @Test("an event outlasts a failure and a restart, keeps its id, is signed, and goes only to its tenant")
    func delivery() async throws {
        let first = webhooks()
        try await record(first, ["metadata": #"{"order":7}"#])
        endpoint.state.withLock { $0.status = 500 }
        #expect(await first.attempt(queue) == .failed && first.problems.count == 1)
        endpoint.state.withLock { $0.status = 204 }
        let second = webhooks()
        #expect(second.outbox.counts == ["acme/w": 1])
        #expect(await second.attempt(queue) == .done && second.outbox.counts.isEmpty)
        let call = try #require(endpoint.calls.last)
        let (fields, body) = (Dictionary(call.fields.map { ($0, $1) }) { $1 }, call.body ?? [])
        let code = HMACSHA256.code(
            of: Array("\(fields["webhook-id"]!).\(fields["webhook-timestamp"]!).".utf8) + body, key: Self.key)
        #expect(fields["webhook-signature"] == "v1," + String(decoding: Base64.encode(code), as: UTF8.self))
        #expect(
            endpoint.calls[0].body == body
                && String(decoding: body, as: UTF8.self).contains(#""metadata":{"order":7}"#))
    }

    @Test(
        "a tenant's URL cannot lead into our networks",
        arguments: ["127.0.0.1", "10.1.2.3", "169.254.0.9", "93.184.216.35"])
    func ownNetworks(address: String) async throws {
        let service = webhooks(address: address)
        service.adopt { $0 == IPAddress("93.184.216.35") }
        try await record(service)
        #expect(await service.attempt(queue) == .failed && endpoint.calls.isEmpty)
    }

    @Test("both tenants get and count mail between them, and only the receiver its quarantine")
    func bothSides() async throws {
        var event = Event(.reception, at: cluster.clock.now)
        event.add("client", "192.0.2.1")
        event.add("held_by", "quarantine")
        event.add("judged_for", "beta")
        event.add("paths", .list(["acme:0\tbeta:bob@beta.example"]))
        event.add("counts", .list(["acme 0 1 1", "beta 1 0 0"]))
        let service = webhooks()
        service.addition(for: event.encoded())?.whenStored()
        #expect(service.outbox.counts == ["acme/w": 1, "beta/w": 2])
        let counts = Usage.byTenant(of: event.encoded()).map { "\($0.tenant) \($0.usage.counts)" }
        #expect(counts == ["acme [0, 1, 1, 0, 0, 0, 0, 0, 0]", "beta [1, 0, 0, 0, 0, 1, 0, 0, 0]"])
    }

    @Test("a new webhook does not get the events of an earlier one with its name")
    func sameName() async throws {
        let service = webhooks()
        try await record(service)
        var later = try #require(site.directory.webhook("acme/w"))
        #expect(try service.outbox.first(in: queue, for: later, octetsMost: 1) != [[]])
        later.createdAt = later.createdAt + .seconds(1)
        #expect(try service.outbox.first(in: queue, for: later, octetsMost: 1) == [[]])
    }

    @Test(
        "while the node may lack customers, only the events of an unknown or a newer webhook wait",
        arguments: [("acme/late", 0, true), ("acme/w", 1, true), ("acme/w", -1, false)])
    func unknownWebhook(name: String, newerBy: Int, waits: Bool) async throws {
        let created = try #require(site.directory.webhook("acme/w")).createdAt + .seconds(newerBy)
        let key = Array("outbox/\(name)".utf8) + [0] + UInt64(1).bigEndianOctets
        try await store.commit([
            .note(key: key, value: UInt64(created.milliseconds).bigEndianOctets + reception())
        ])
        let (service, queue) = (webhooks(), Outbox.Queue(webhook: name))
        service.mayLackWebhooks.set { true }
        #expect(await service.attempt(queue) == (waits ? .failed : .done) && service.outbox.isEmpty == !waits)
        service.mayLackWebhooks.set { false }
        #expect(await service.attempt(queue) == .done && service.outbox.isEmpty && endpoint.calls.isEmpty)
    }

    @Test("the size of a tenant's waiting events is known, also after a restart and when they are set aside")
    func waitingOctets() async throws {
        let service = webhooks()
        for _ in 0..<3 { try await record(service, ["subject": String(repeating: "x", count: 1000)]) }
        let restarted = webhooks()
        _ = try restarted.outbox.first(in: queue, for: site.directory.webhook("acme/w"), octetsMost: 1)
        restarted.outbox.setFirstAside(in: queue)
        for each in [service, restarted] {
            #expect((3000..<4000).contains(each.waitingOctets(ofTenant: "acme")))
            #expect(each.waitingOctets(ofTenant: "beta") == 0 && each.tenantsWithWaitingEvents == ["acme"])
        }
        #expect(await service.attempt(queue) == .done && service.waitingOctets(ofTenant: "acme") == 0)
    }

    @Test("old events are dropped if the webhook still fails")
    func expiry() async throws {
        let service = webhooks()
        try await record(service)
        endpoint.state.withLock { $0.status = 500 }
        #expect(await service.attempt(queue) == .failed && service.outbox.counts == ["acme/w": 1])
        cluster.clock.advance(by: WebhookService.keptFor + .seconds(1))
        try await record(service)
        #expect(await service.attempt(queue) == .failed && service.outbox.counts == ["acme/w": 1])
        #expect(service.drops[.age].value == 1)
    }

    @Test("a request has a limited number of events")
    func eventsPerRequest() async throws {
        let service = webhooks()
        for _ in 0...Outbox.eventsPerRequest { try await record(service) }
        let events = try service.outbox.first(
            in: queue, for: site.directory.webhook("acme/w"), octetsMost: .max)
        #expect(events.count == Outbox.eventsPerRequest)
    }

    @Test(
        "requests are small, and are halved until the endpoint takes them",
        arguments: [(64_000, 0), (9_000, 3)])
    func size(limit: Int, refusals: Int) async throws {
        let service = webhooks()
        endpoint.octetsMost.withLock { $0 = limit }
        for _ in 0..<180 {
            try await record(service, ["metadata": "[\(String(repeating: "1,", count: 400))1]"])
        }
        while await [.more, .rearranged].contains(service.attempt(queue)) {}
        let taken = endpoint.calls.compactMap(\.body).filter { $0.count <= limit }
        #expect(endpoint.calls.count - taken.count == refusals && service.outbox.counts.isEmpty)
        #expect(taken.map { $0.ranges(of: "evt_".utf8).count }.reduce(0, +) == 180)
    }

    @Test("an event that is too large alone waits, and does not block the others")
    func oversized() async throws {
        let (service, aside) = (webhooks(), Outbox.Queue(webhook: "acme/w", isAside: true))
        endpoint.octetsMost.withLock { $0 = 1000 }
        for size in [1, 2000, 2] {
            try await record(service, ["subject": String(repeating: "a", count: size)])
        }
        while await [.more, .rearranged].contains(service.attempt(queue)) {}
        #expect(service.outbox.counts == ["acme/w": 1])
        #expect(await service.attempt(aside) == .failed && service.problems.count == 1)
        endpoint.octetsMost.withLock { $0 = .max }
        #expect(await service.attempt(aside) == .done && store.contents.notes.isEmpty)
    }

    @Test("a limit or a refused event blocks nothing, whatever the status", arguments: [400, 403, 500, 502])
    func otherRefusals(status: Int) async throws {
        let service = webhooks()
        endpoint.octetsMost.withLock { $0 = 1000 }
        endpoint.statusIfLarger.withLock { $0 = status }
        for size in [2000] + Array(1...10) {
            try await record(service, ["subject": String(repeating: "a", count: size)])
        }
        for _ in 0..<30 { _ = await service.attempt(queue) }
        #expect(service.outbox.count(in: queue) == 0 && service.outbox.counts == ["acme/w": 1])
    }

    @Test("a long outage splits no request", arguments: [403, 500, 502, 503])
    func outage(status: Int) async throws {
        let service = webhooks()
        endpoint.state.withLock { $0.status = status }
        for _ in 0..<4 { try await record(service) }
        for _ in 0..<2 * EndpointTerms.failuresUntilProbe { #expect(await service.attempt(queue) == .failed) }
        endpoint.state.withLock { $0.status = 200 }
        #expect(await service.attempt(queue) == .done && endpoint.calls.last?.body == endpoint.calls[0].body)
    }

    @Test("a repeated request keeps its id when more events wait, also after a restart")
    func sameRequest() async throws {
        endpoint.state.withLock { $0.status = 500 }
        for _ in 0..<2 {
            let service = webhooks()
            for _ in 0..<2 {
                try await record(service)
                #expect(await service.attempt(queue) == .failed)
            }
        }
        #expect(
            Set(endpoint.calls.flatMap(\.fields).filter { $0.name == "webhook-id" }.map(\.value)).count == 1)
        #expect(webhooks().outbox.counts == ["acme/w": 4])
    }

    @Test(
        "Retry-After sets the pause, up to an hour",
        arguments: [
            (429, 3, 3), (503, 300, 300), (503, .max, 3600), (429, nil, nil), (410, nil, 60), (500, nil, nil),
            (429, 0, 1),
            (500, 0, nil),
        ]
            as [(Int, Int?, Int?)])
    func retryAfter(status: Int, asked: Int?, seconds: Int?) {
        var (terms, answer) = (EndpointTerms(), WebAnswer(status: status, mediaType: "", body: []))
        let now = ContinuousClock.now
        answer.retryAfter = asked.map { .seconds($0) }
        terms.note(answer, now: now)
        #expect(terms.notBefore == seconds.map { now + .seconds($0) })
    }

    @Test("the full size is tried again an hour after a 413")
    func sizeMemory() {
        var terms = EndpointTerms()
        terms.note(refusalOf: [[1], [2]], status: 413)
        #expect(terms.octetsMost() < EndpointTerms.octetsPerRequest)
        #expect(terms.octetsMost(now: .now + EndpointTerms.sizeMemory) == EndpointTerms.octetsPerRequest)
    }

    @Test(
        "requests grow again after successes, but not after a 413, or if slow after a timeout",
        arguments: [(500, 1, true), (500, 15, true), (nil, 1, true), (nil, 15, false), (413, 1, false)]
            as [(Int?, Int, Bool)])
    func growth(status: Int?, seconds: Int, grows: Bool) {
        var terms = EndpointTerms()
        terms.note(refusalOf: [[1], [2]], status: status)
        let one = terms.octetsMost()
        for _ in 0..<40 {
            terms.note(
                successOf: Array(repeating: [1], count: terms.octetsMost() / one), after: .seconds(seconds))
        }
        #expect(terms.octetsMost() == (grows ? EndpointTerms.octetsPerRequest : one))
    }

    @Test("each message counts once, also across a crash, a failed commit and a handover")
    func usage() async throws {
        site.set(.tenant, "acme", ["maxRecipientsPerDay": 6])
        try await record(UsageService(context, site.directory))
        let service = UsageService(context, site.directory)
        try await record(service, ["member": "other"])
        #expect(site.directory.refusal(ofTenant: "acme") == nil)
        try await record(service)
        store.fail(1, with: .full)
        for _ in 0..<3 { await service.fold() }
        let rows = service.report(of: nil, from: "2000-01-01", to: "2100-01-01").rows
        #expect(
            rows.map(\.tenant) == ["acme"] && rows.first?.counts["sent"] == 2
                && rows.first?.counts["sentRecipients"] == 6)
        #expect(site.directory.refusal(ofTenant: "acme")?.code == 452)
        #expect(service.report(of: "beta", from: "2000-01-01", to: "2100-01-01").rows.isEmpty)
    }

    @Test("one member gets the usage at once, and the others only near the quota", .timeLimit(.minutes(10)))
    func sharedUsage() async throws {
        let cluster = FakeCluster(members: 3)
        let nodes = (0..<3).map { member in
            let context = ServiceContext(
                store: member == 0 ? store : MemoryQueue(), cluster: cluster[member], events: EventCollector()
            ) { cluster.clock.now }
            return UsageService(context, site.directory)
        }
        for (count, quota) in zip(1..., [100_000, 100_000, 20]) {
            #expect(sent(nodes[2]) == 0)
            site.set(.tenant, "acme", ["maxRecipientsPerDay": .number(Int64(quota))])
            try await record(nodes[0])
            await nodes[0].fold()
            nodes[0].sendFolded()
            while sent(nodes[1]) != count, !Task.isCancelled { await Task.yield() }
        }
        while sent(nodes[2]) == 0, !Task.isCancelled { await Task.yield() }
        #expect(sent(nodes[2]) == 3)
    }

    @Test(
        "usage does not fall when a node returns from a snapshot, and nothing counts twice",
        arguments: [true, false])
    func snapshot(hasJournal: Bool) async throws {
        let (first, other) = (
            UsageService(context, site.directory),
            UsageService(context(MemoryQueue(), member: 1), site.directory)
        )
        for _ in 0..<5 { try await record(first) }
        if !hasJournal { await first.synchronize() }
        let snapshot = MemoryQueue(store.contents)
        for _ in 0..<30 { try await record(first) }
        await first.handOver()
        #expect(sent(other) == 35)
        cluster.clock.advance(by: .seconds(60))
        let restored = UsageService(context(snapshot, member: 0), site.directory)
        try await record(restored, in: snapshot)
        await restored.handOver()
        await other.handOver()
        #expect(sent(other) == 36 && sent(restored) == 36)
    }

    @Test("a restore keeps the counts and the events of both stores, each once", arguments: [true, false])
    func restore(isBackupOlder: Bool) async throws {
        let (usage, hooks) = (UsageService(context, site.directory), webhooks())
        var disks: [MemoryQueue] = []
        for number in 1...5 {
            for watcher in [usage, hooks] as [any LedgerWatcher] {
                try await record(watcher, ["subject": "\(number)"])
            }
            if number == 3 { await usage.synchronize() }
            disks.append(MemoryQueue(store.contents))
        }
        let (present, restored) = isBackupOlder ? (disks[4], disks[1]) : (disks[1], disks[4])
        for _ in 0..<2 {
            try await UsageService.keepCounts(of: present, in: restored)
            try await WebhookService.keepEvents(of: present, in: restored)
        }
        let service = UsageService(context(restored, member: 0), site.directory)
        try await record(service, in: restored)
        await service.fold()
        #expect(sent(service) == 6 && Outbox(restored).counts == ["acme/w": 5])
    }

    @Test(
        "a tenant that is added again starts at zero, and the provider keeps both counts",
        arguments: [true, false])
    func sameName(isFolded: Bool) async throws {
        site.set(.tenant, "acme", ["maxRecipientsPerDay": 3])
        let service = UsageService(context, site.directory)
        for _ in 0..<2 { try await record(service) }
        if isFolded { await service.fold() }
        #expect(site.directory.refusal(ofTenant: "acme")?.code == 452)
        let old = try #require(site.directory.record(.tenant, "acme"))
        let start = old.stamp.createdAt + .seconds(1)
        let new = ObjectRecord(
            old.key, tenant: old.tenant, .init(version: 99, at: start, by: "panel"), old.fields)
        site.directory.apply([old.removal, try #require(new)])
        #expect(site.directory.refusal(ofTenant: "acme") == nil)
        try await record(service)
        #expect(site.directory.refusal(ofTenant: "acme")?.code == 452)
        let restarted = UsageService(context, site.directory)
        await restarted.fold()
        let own = restarted.report(of: "acme", since: start, from: "0", to: "9")
        #expect(own.rows.map { $0.counts["sent"] } == [1] && sent(restarted) == 3)
    }

    @Test("a leaving node passes on the counts that a member has missed")
    func leave() async throws {
        let first = UsageService(context, site.directory)
        try await record(first)
        await first.handOver()
        let disk = MemoryQueue()
        let late = UsageService(context(disk, member: 1), site.directory)
        await first.handOver()
        #expect(sent(late) == 1)
        let restarted = UsageService(context(disk, member: 1), site.directory)
        await restarted.fold()
        #expect(sent(restarted) == 1)
    }

    @Test("the totals and the journal of version 0.3.0 still count")
    func oldUsage() async throws {
        let day = cluster.clock.now.rfc3339.prefix(10)
        let notes = [
            "usage/source": "ab",
            "usage/total/\(day.prefix(7)) acme ": "ab acme \(day.prefix(7))\n\(day) 0 7",
            "usage/journal/00000001": "acme \(day) 0 1",
        ]
        try await store.commit(notes.map { .note(key: Array($0.utf8), value: Array($1.utf8)) })
        for expected in [9, 10] {
            let service = UsageService(context, site.directory)
            try await record(service)
            await service.fold()
            #expect(sent(service) == expected)
        }
    }

    @Test("mail that waits for a required copy counts only when it is accepted", arguments: [true, false])
    func provisional(isAccepted: Bool) async throws {
        site.set(.tenant, "acme", ["maxRecipientsPerDay": 3])
        let (usage, hooks, commit) = (UsageService(context, site.directory), webhooks(), ProvisionalCommit())
        let line = LedgerLine(id: QueueID(high: 1, low: 1), at: cluster.clock.now, line: reception())
        let (changes, completion) = ([usage, hooks] as [any LedgerWatcher]).extending(
            commit.marking([.ledger(line)])
        ) { _ in }
        try await store.commit(changes)
        completion(.success(()))
        await usage.fold()
        #expect(sent(usage) == 0 && hooks.outbox.counts.isEmpty)
        if isAccepted { commit.confirm() } else { try await store.commit(commit.retraction()) }
        #expect(store.contents.notes.isEmpty == !isAccepted)
        await usage.fold()
        #expect(sent(usage) == (isAccepted ? 1 : 0) && hooks.outbox.counts.count == sent(usage))
        #expect((site.directory.refusal(ofTenant: "acme") != nil) == isAccepted)
    }

    private func sent(_ service: UsageService) -> Int {
        service.report(of: "acme", from: "0", to: "9").rows.reduce(0) { $0 + ($1.counts["sent"] ?? 0) }
    }
}
