import AdminProtocol
import DNSRecords
import MailValues
import QueueEngine
import Services
import Synchronization
import Telemetry
import TestSupport
import Testing
import TransportSecurity

@testable import TLSPolicies

/// A domain with its DNS and web server, and a node that can be restarted.
private final class World: WebClient, MessageFeed {
    static let domain = "to.example"

    let (store, clock, events) = (MemoryQueue(), ManualClock(), EventCollector())
    let resolver = ZoneResolver { zone in
        zone.txt["_mta-sts.to.example"] = [Array("v=STSv1; id=1".utf8)]
        zone.addresses["mta-sts.to.example"] = [.v4(0x0A00_0001), .v4(0xC000_0201)]
    }
    let served = Mutex<Result<WebAnswer, WebError>>(.success(policy("enforce")))
    let requests = Mutex<[WebRequest]>([])

    static func policy(_ mode: String, status: Int = 200, type: String = "text/plain") -> WebAnswer {
        WebAnswer(
            status: status, mediaType: type,
            body: Array("version: STSv1\nmode: \(mode)\nmx: mx\nmax_age: 604800".utf8))
    }

    var requestCount: Int { requests.withLock { $0.count } }
    var outbox: PolicyService.Outbox {
        (nextID: { QueueID(at: $0, entropyHigh: 0, entropyLow: 1) }, signed: { $0 }, feed: self)
    }

    func start() -> PolicyService {
        let context = ServiceContext(store: store, cluster: FakeCluster()[0], events: events) { [clock] in
            clock.now
        }
        let service = PolicyService(context, resolver: resolver, web: self)
        var settings = TransportSecuritySettings()
        settings.reportSender = Mailbox(localPart: "tls", domain: Domain("ours.example"))
        service.adopt(settings) { $0.isPubliclyDialable }
        return service
    }

    func publish(_ name: String, _ text: String?) {
        resolver.change { $0.txt["\(name).to.example"] = text.map { [Array($0.utf8)] } }
    }

    func answer(to request: WebRequest) async throws(WebError) -> WebAnswer {
        requests.withLock { $0.append(request) }
        return try served.withLock { $0 }.get()
    }

    func arrived(_ envelope: Envelope, content: [[UInt8]], on lane: (any Lane)?) {}
}

@Suite("The cache of MTA-STS policies, and TLS reports")
struct PolicyServiceTests {
    private let world = World()
    private let day = Duration.seconds(86_400)

    @Test("a policy is downloaded once per id, and only from public addresses")
    func download() async {
        let service = world.start()
        for _ in 0..<2 { #expect(await service.policy(of: World.domain).policy?.mode == .enforce) }
        #expect(world.requests.withLock { $0.map(\.addresses) } == [[.v4(0xC000_0201)]])
        world.served.withLock { $0 = .success(World.policy("none")) }
        world.publish("_mta-sts", "v=STSv1; id=2")
        #expect(await service.policy(of: World.domain).policy?.mode == STSPolicy.Mode.none)
    }

    @Test("if record and web server vanish, the policy applies until it expires, also after a restart")
    func gone() async {
        _ = await world.start().policy(of: World.domain)
        world.publish("_mta-sts", nil)
        world.served.withLock { $0 = .failure(.failed(detail: "down")) }
        world.clock.advance(by: day * 6)
        let service = world.start()
        await service.round(world.outbox)
        #expect(await service.policy(of: World.domain).policy?.mode == .enforce)
        #expect(service.problems.count == 1 && service.policyRows.map(\.problem) == ["down"])
        world.clock.advance(by: day)
        #expect(await service.policy(of: World.domain).policy == nil)
        await service.round(world.outbox)
        #expect(world.store.contents.notes.isEmpty && service.problems.isEmpty)
    }

    @Test("a daily refresh extends a policy, until the domain has had no mail for long")
    func refresh() async {
        let service = world.start()
        _ = await service.policy(of: World.domain)
        for number in 1...100 {
            world.clock.advance(by: day)
            await service.round(world.outbox)
            if number == 89 { #expect(service.policyRows.count == 1 && world.requestCount == 90) }
        }
        #expect(service.policyRows.isEmpty)
    }

    @Test(
        "a failed download means no policy, and is not repeated for five minutes",
        arguments: [
            (.success(World.policy("enforce", status: 301)), .stsFetchError),
            (.success(World.policy("enforce", type: "text/html")), .stsInvalid),
            (.success(World.policy("strict")), .stsInvalid),
            (.failure(.certificateRefused(detail: "expired")), .stsCertificateInvalid),
        ] as [(Result<WebAnswer, WebError>, TLSFailure.Kind)])
    func failure(answer: Result<WebAnswer, WebError>, kind: TLSFailure.Kind) async {
        world.served.withLock { $0 = answer }
        let service = world.start()
        for count in [1, 1, 2] {
            let lookup = await service.policy(of: World.domain)
            #expect(lookup.policy == nil && lookup.failure?.kind == kind && world.requestCount == count)
            world.clock.advance(by: .seconds(200))
        }
    }

    @Test("if the node cannot try the download, mail waits instead of going without the policy")
    func overloaded() async {
        world.served.withLock { $0 = .failure(.notTried) }
        #expect(await world.start().policy(of: World.domain).isPostponed)
    }

    @Test("large policies fill only half of the cache, and push nothing out")
    func fullCache() throws {
        let text =
            "version: STSv1\nmode: enforce\nmax_age: 9\n" + String(repeating: "mx: a.example\n", count: 4_000)
        var (cache, entry) = (
            PolicyCache(),
            CachedPolicy(
                domain: "", id: "1", policy: try STSPolicy(Array(text.utf8)), fetchedAt: 0, usedAt: 0)
        )
        repeat { entry.domain = "\(cache.entries.count)" } while cache.insert(entry)
        #expect(
            cache.entries["0"] != nil && cache.entries.count == PolicyCache.octetsMost / 2 / entry.sizeOctets)
        var usual = entry
        usual.policy = try STSPolicy(Array(text.prefix(54).utf8))
        let kept = [cache.insert(usual), cache.insert(entry)]
        #expect(kept == [true, false] && cache.entries[usual.domain] == usual && !cache.isFull)
    }

    @Test("counts survive a restart, and leave once by mail after the day has ended")
    func mailedReport() async throws {
        world.publish("_smtp._tls", "v=TLSRPTv1; rua=mailto:reports@to.example")
        let first = world.start()
        for domain in [World.domain, "silent.example"] { first.count(TLSSessionResult(.none), for: domain) }
        await first.round(world.outbox)
        #expect(world.store.contents.envelopes.isEmpty && world.store.contents.notes.count == 1)
        let service = world.start()
        service.count(TLSSessionResult(.none), for: World.domain)
        world.clock.advance(by: day + .seconds(Tally.delayLongest))
        for _ in 0..<2 { await service.round(world.outbox) }
        let contents = world.store.contents
        let envelope = try #require(contents.envelopes.values.first)
        let text = String(decoding: try #require(contents.pieces[envelope.id]).joined(), as: UTF8.self)
        #expect(
            envelope.tls == .waived
                && envelope.recipients.map(\.mailbox.description) == ["reports@to.example"])
        #expect(text.contains("TLS-Report-Domain: to.example\r\n") && text.contains("2 successful, 0 failed"))
        #expect(contents.notes.isEmpty && world.events.lines.count { $0.contains(#""event":"report""#) } == 1)
    }

    @Test("an upload that fails is repeated hourly, and given up after a day")
    func uploadedReport() async {
        world.publish("_smtp._tls", "v=TLSRPTv1; rua=https://mta-sts.to.example/reports")
        world.served.withLock { $0 = .success(World.policy("", status: 503)) }
        let service = world.start()
        service.count(TLSSessionResult(.none), for: World.domain)
        for _ in 0..<3 * 48 {
            world.clock.advance(by: .seconds(1800))
            await service.round(world.outbox)
        }
        #expect((24...30).contains(world.requestCount) && world.store.contents.notes.isEmpty)
        #expect(world.requests.withLock { $0.first?.upload?.octets.starts(with: [0x1F, 0x8B]) } == true)
    }

    @Test("the stored forms of this version are read")
    func storedForms() async throws {
        let notes = [
            "mta-sts/to.example":
                #"{"domain":"to.example","fetchedAt":4000000000,"id":"1","policy":{"maxAge":9,"mode":"testing","mx":["mx"]},"usedAt":0}"#,
            "tlsrpt/1":
                #"{"day":0,"domain":"to.example","dueAt":9,"report":{"contact-info":"","date-range":{"end-datetime":"","start-datetime":""},"#
                + #""organization-name":"","policies":[],"report-id":"1"}}"#,
            "tlsrpt/2": "damaged",
        ]
        try await world.store.commit(notes.map { .note(key: Array($0.utf8), value: Array($1.utf8)) })
        let service = world.start()
        #expect(service.policyRows.map(\.policy.mode) == [.testing])
        #expect(service.state.withLock { Array($0.tallies.all.keys) } == ["1"])
        #expect(try world.store.unreadableRecords(countMost: 9).map(\.name) == ["tlsrpt/2"])
    }
}
