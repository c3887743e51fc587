import AdminProtocol
import CustomerObjects
import CustomerSupport
import HTTPClient
import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import TestSupport
import Testing
import Timers
import TransportSecurity

@testable import CustomerEvents

@Suite("The backlog of a webhook", .timeLimit(.minutes(10)))
struct WebhookBacklogTests {
    /// Keeps the requests for a backlog waiting until they have a status, and takes all others.
    private final class Endpoint: Sendable {
        let bodies = Mutex<[[UInt8]]>([])
        let status = Mutex<Int?>(nil)
        let change = Condition()
        var all: [[UInt8]] { bodies.withLock { $0 } }

        func answer(_ call: HTTPCall, _ pool: WebhookService.Pool) async -> WebAnswer {
            bodies.withLock { $0.append(call.body ?? []) }
            change.changed()
            guard pool == .backlog else { return WebAnswer(status: 200, mediaType: "", body: []) }
            await change.wait(atMost: .seconds(600)) { self.status.withLock { $0 != nil } }
            return WebAnswer(status: status.withLock { $0 ?? 0 }, mediaType: "", body: [])
        }
    }

    private let site = CustomerFixture()
    private let cluster = FakeCluster()
    private let queue = Outbox.Queue(webhook: "/w")
    private let store = MemoryQueue()
    private let endpoint = Endpoint()

    init() {
        let secret = "whsec_" + String(repeating: "A", count: 32)
        site.set(.webhook, "w", ["url": .text("https://hooks.example/"), "secret": .text(secret)])
    }

    private func start(
        adding count: Int, eventsMost: Int = 10_000, send: WebhookService.Sender? = nil
    ) async throws -> WebhookService {
        let context = ServiceContext(store: store, cluster: cluster[0], events: EventCollector()) {
            [cluster] in
            cluster.clock.now
        }
        let resolver = ZoneResolver { $0.addresses["hooks.example"] = [IPAddress("93.184.216.34")!] }
        let service = WebhookService(context, site.directory, resolver: resolver, eventsMost: eventsMost) {
            [endpoint] in
            if let send { try await send($0, $1) } else { await endpoint.answer($0, $1) }
        }
        try await add(count, to: service)
        return service
    }

    private func add(_ count: Int, reply: String? = nil, to service: WebhookService) async throws {
        for _ in 0..<count {
            cluster.clock.advance(by: .milliseconds(1))
            var event = Event(.delivery, at: cluster.clock.now)
            if let reply { event.add("reply", reply) }
            let addition = try #require(service.addition(for: event.encoded()))
            try await store.commit(addition.changes)
            addition.whenStored()
        }
    }

    @Test(
        "requests run at once and stay in the copy, and failed ones are repeated unchanged, also after a restart",
        arguments: [(200, false), (500, false), (429, true), (503, false)])
    func atOnce(status: Int, restarts: Bool) async throws {
        let service = try await start(adding: 610)
        async let backlog = service.sendBacklog(of: queue)
        await endpoint.change.wait(atMost: .seconds(600)) { [endpoint] in endpoint.all.count == 2 }
        #expect(service.outbox.counts == ["/w": 610] && Array(service.outbox.notes).count == 610 + 2)
        endpoint.status.withLock { $0 = status }
        endpoint.change.changed()
        _ = await backlog
        #expect(
            service.terms(of: site.directory.webhook("/w")).requestsMost(now: .now + .seconds(1))
                == ([429, 503].contains(status) ? 1 : 32))
        #expect(service.problems.contains { $0.what.contains("has status \(status)") } == (status != 200))
        let next = restarts ? try await start(adding: 0) : service
        while await next.attempt(queue) == .more {}
        #expect(Set(endpoint.all).map { $0.ranges(of: "evt_".utf8).count }.sorted() == [10, 200, 200, 200])
        #expect(endpoint.all.count == (status == 200 ? 4 : 6) && store.contents.notes.isEmpty)
    }

    @Test("if other tenants have all connections for backlogs, the events leave one request at a time")
    func noShare() async throws {
        let service = try await start(adding: 210)
        service.shares.withLock { shares in for number in 0..<200 { _ = shares.take(for: "t\(number)") } }
        await service.sendBacklog(of: queue)
        #expect(endpoint.all.isEmpty)
        while await service.attempt(queue) == .more {}
        #expect(endpoint.all.count == 2 && service.outbox.isEmpty)
    }

    @Test("a request is signed after its wait for a connection")
    func signedLate() async throws {
        let times = Mutex<[String]>([])
        let most = WebhookService.Pool.failing.requestsMost
        let service = try await start(adding: 0) { [endpoint] call, _ in
            times.withLock { $0 += call.fields.filter { $0.name == "webhook-timestamp" }.map(\.value) }
            return await endpoint.answer(call, .backlog)
        }
        let webhook = try #require(site.directory.webhook("/w"))
        await withTaskGroup { group in
            for _ in 0...most { group.addTask { _ = try? await service.post([], to: webhook, in: .failing) } }
            await endpoint.change.wait(atMost: .seconds(600)) { [endpoint] in endpoint.all.count >= most }
            cluster.clock.advance(by: .seconds(400))
            endpoint.status.withLock { $0 = 200 }
            endpoint.change.changed()
        }
        #expect(times.withLock { $0.last } == "\(cluster.clock.now.milliseconds / 1000)")
    }

    @Test("a tenant leaves half of the free connections to the others")
    func shares() {
        var shares = BacklogShares()
        func takeAll(_ tenant: Substring) -> Int { (0..<200).count { _ in shares.take(for: tenant) } }
        #expect(["a", "b", "c"].map(takeAll) == [64, 32, 16])
        for _ in 0..<16 { shares.release(for: "a") }
        #expect(["a", "c"].map(takeAll) == [0, 8])
    }

    @Test("the window grows while it is used, shrinks if answers are slow, and stays closed")
    func window() {
        var window = RequestWindow()
        for _ in 0..<100 { window.note(successAfter: .zero, running: 1) }
        #expect(window.size == 3)
        for _ in 0..<100 { window.note(successAfter: .milliseconds(250), running: window.size) }
        #expect(window.size == RequestWindow.sizeMost)
        window.note(successAfter: RequestWindow.answerTimeLongest * 2, running: window.size)
        #expect(window.size == RequestWindow.sizeMost / 2)
        window.close()
        window.note(successAfter: .zero, running: 5)
        #expect(window.size == 0 && window.reopened.size == RequestWindow.sizeMost / 4)
    }

    @Test(
        "a busy endpoint gets a pause, and then half as many requests for twenty pauses",
        arguments: [429, 503], [nil, 0, 60] as [Int?])
    func tooMany(status: Int, asked: Int?) {
        var (terms, answer) = (EndpointTerms(), WebAnswer(status: status, mediaType: "", body: []))
        let (now, pause) = (ContinuousClock.now, asked == 60 ? 60 : 1)
        answer.retryAfter = asked.map { .seconds($0) }
        for running in [10, nil] { terms.note(answer, running: running, now: now) }
        let times = [pause - 1, pause, 20 * pause - 1, 20 * pause]
        #expect(times.map { terms.requestsMost(now: now + .seconds($0)) } == [0, 5, 5, 32])
    }

    @Test("many refused events are found in parallel and without pauses, and the others arrive once")
    func manyRefused() async throws {
        let seen = Mutex((accepted: 0, probes: 0))
        let service = try await start(adding: 0) { call, _ in
            let marks = (call.body ?? []).filter { $0 == UInt8(ascii: "!") || $0 == UInt8(ascii: "?") }
            let (count, isRefused) = (marks.count, marks.contains(UInt8(ascii: "?")))
            seen.withLock { $0 = ($0.accepted + (isRefused ? 0 : count), $0.probes + (count == 0 ? 1 : 0)) }
            return WebAnswer(status: isRefused ? 500 : 200, mediaType: "", body: [])
        }
        for _ in 0..<20 {
            try await add(99, reply: "!", to: service)
            try await add(1, reply: "?", to: service)
        }
        var pauses = 0
        while service.outbox.count(in: queue) > 0, !Task.isCancelled {
            let outcome = await service.attempt(queue)
            if outcome == .more { await service.sendBacklog(of: queue) }
            if outcome == .failed { pauses += 1 }
        }
        #expect(Outbox(store).counts == service.outbox.counts)
        let (accepted, probes) = seen.withLock { $0 }
        #expect(accepted == 1980 && service.outbox.counts == ["/w": 20])
        #expect(pauses < 10 && probes < 80)
    }

    @Test(
        "a refused event stops no other request, and is set aside only after three failures",
        arguments: [2, 3])
    func refusedInBacklog(failures: Int) async throws {
        let begun = ContinuousClock.now
        let left = Mutex(failures)
        let service = try await start(adding: 0) { call, _ in
            let isRefused = call.body?.contains(UInt8(ascii: "?")) == true && left.withLock { $0 > 0 }
            if isRefused { left.withLock { $0 -= 1 } }
            return WebAnswer(status: isRefused ? 500 : 200, mediaType: "", body: [])
        }
        let webhook = try #require(site.directory.webhook("/w"))
        service.changeTerms(of: webhook) {
            $0.note(refusalOf: [[1]], status: 500)
            $0.note(successOf: [[1]], after: .zero)
        }
        try await add(1, reply: "?", to: service)
        _ = try service.outbox.first(in: queue, for: webhook, octetsMost: .max)
        try await add(600, to: service)
        #expect(await service.sendBacklog(of: queue).size > 0 && service.outbox.count(in: queue) == 0)
        #expect(service.outbox.count(in: Outbox.Queue(webhook: "/w", isAside: true)) == failures - 2)
        // An event that passes in the end did not cause its failures.
        #expect((service.terms(of: webhook).requestsMost(now: begun) < 32) == (failures == 2))
    }

    @Test("a failed probe shows an overload, and the endpoint then gets one request less for 20 seconds")
    func overload() async {
        let probe = await PostResult.probing([[1]]) { _ in
            await PostResult { WebAnswer(status: 502, mediaType: "", body: []) }
        }
        #expect(probe.clearsEvents)
        var terms = EndpointTerms()
        let now = ContinuousClock.now
        for running in [4, 3, 4] { terms.noteOverload(running: running, now: now) }
        #expect([0, 19, 20].map { terms.requestsMost(now: now + .seconds($0)) } == [2, 2, 32])
    }

    @Test("a lowered limit drops nothing, also after restarts, and applies once the backlog is short")
    func loweredLimit() async throws {
        try await start(adding: 400, eventsMost: 1000).limit.update()
        for count in [500, 600] {
            let service = try await start(adding: 100, eventsMost: 100)
            service.limit.update()
            service.dropExcess(in: queue)
            #expect(service.outbox.counts == ["/w": count])
            let problem = try #require(service.problems.first)
            #expect(problem.what.contains("above 1000 ") && "\(problem)".contains("fewer than 50 wait"))
        }
        let service = try await start(adding: 401, eventsMost: 100)
        while await service.attempt(queue) == .more {}
        service.limit.update()
        #expect(service.drops[.limit].value == 200 && service.limit.eventsMost(for: "/w") == 100)
        try await add(101, to: service)
        #expect(try await start(adding: 0, eventsMost: 100).limit.eventsMost(for: "/w") == 100)
    }

    @Test("a backlog from version 0.3.0 keeps that version's limit")
    func unstoredLimit() async throws {
        _ = try await start(adding: 200)
        let service = try await start(adding: 1, eventsMost: 100)
        service.dropExcess(in: queue)
        #expect(service.outbox.counts == ["/w": 201])
    }

    @Test("an endpoint that stops accepting events soon gets pauses again")
    func credit() {
        var terms = EndpointTerms()
        terms.note(successOf: Array(repeating: [1], count: 100), after: .zero)
        #expect((0..<100).count { _ in terms.spendCredit() } == 0)
        terms.note(refusalOf: [[1]], status: 500)
        #expect((0..<100).count { _ in terms.spendCredit() } == EndpointTerms.creditMost)
    }

    @Test("the limit also holds during Retry-After")
    func limitInPause() async throws {
        let service = try await start(adding: 301, eventsMost: 300)
        var answer = WebAnswer(status: 503, mediaType: "", body: [])
        answer.retryAfter = .seconds(3600)
        service.changeTerms(of: try #require(site.directory.webhook("/w"))) { $0.note(answer) }
        let running = Task { await service.run() }
        defer { running.cancel() }
        while service.drops[.limit].value == 0 {
            try #require(await SharedTimer.pause(about: .milliseconds(20)))
        }
        #expect(service.outbox.counts == ["/w": 101] && endpoint.all.isEmpty)
    }

    @Test("half of the limit is an alert, and what is dropped beyond it is counted")
    func limit() async throws {
        let first = try await start(adding: 149, eventsMost: 300)
        first.limit.update()
        #expect(first.problems.isEmpty)
        #expect(
            try await start(adding: 1, eventsMost: 300).problems.map(\.alert) == [
                Alert(.webhook, about: ["/w"])
            ])
        let service = try await start(adding: 151, eventsMost: 300)
        #expect(await service.attempt(queue) == .done && service.drops[.limit].value == 200)
        #expect(
            service.problems.map(\.what) == ["200 events for the webhook w were dropped since the start"])
    }
}
