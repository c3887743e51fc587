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

    private func start(adding count: Int, eventsMost: Int = 10_000) async throws -> WebhookService {
        let context = ServiceContext(store: store, cluster: cluster[0], events: EventCollector()) {
            [cluster] in
            cluster.clock.now
        }
        let resolver = ZoneResolver { $0.addresses["hooks.example"] = [IPAddress("93.184.216.34")!] }
        let service = WebhookService(context, site.directory, resolver: resolver, eventsMost: eventsMost) {
            [endpoint] in
            await endpoint.answer($0, $1)
        }
        for _ in 0..<count {
            cluster.clock.advance(by: .milliseconds(1))
            let addition = try #require(
                service.addition(for: Event(.delivery, at: cluster.clock.now).encoded()))
            try await store.commit(addition.changes)
            addition.whenStored()
        }
        return service
    }

    @Test(
        "requests run at once and stay in the copy, and failed ones are repeated unchanged, also after a restart",
        arguments: [(200, false), (500, false), (429, true)])
    func atOnce(status: Int, restarts: Bool) async throws {
        let service = try await start(adding: 610)
        async let backlog: Void = service.sendBacklog(of: queue)
        await endpoint.change.wait(atMost: .seconds(600)) { [endpoint] in endpoint.all.count == 2 }
        #expect(service.outbox.counts == ["/w": 610] && Array(service.outbox.keys).count == 610 + 2)
        endpoint.status.withLock { $0 = status }
        endpoint.change.changed()
        await backlog
        #expect(
            service.terms(of: site.directory.webhook("/w")).requestsMost(now: .now + .seconds(61))
                == (status == 429 ? 1 : 32))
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
        #expect(window.size == 0)
    }

    @Test("after a 429 an endpoint gets a pause, and then half as many requests for twenty pauses")
    func tooMany() {
        var terms = EndpointTerms()
        let now = ContinuousClock.now
        terms.note(WebAnswer(status: 429, mediaType: "", body: []), running: 10, now: now)
        #expect([59, 60, 1199, 1200].map { terms.requestsMost(now: now + .seconds($0)) } == [0, 5, 5, 32])
    }

    @Test("half of the limit is an alert, and what is dropped beyond it is counted")
    func limit() async throws {
        #expect(try await start(adding: 149, eventsMost: 300).problems.isEmpty)
        #expect(
            try await start(adding: 1, eventsMost: 300).problems.map(\.alert) == [
                Alert(.webhook, about: ["/w"])
            ])
        let service = try await start(adding: 151, eventsMost: 300)
        #expect(await service.attempt(queue) == .done && service.drops[.limit].value == 200)
        #expect(
            service.problems.map(\.what) == ["200 events for the webhook /w were dropped since the start"])
    }
}
