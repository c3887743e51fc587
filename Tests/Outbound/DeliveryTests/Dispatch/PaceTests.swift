import MailValues
import Pacing
import QueueEngine
import SMTPProtocol
import SourceAddresses
import TestSupport
import Testing

@testable import Delivery

/// A provider with one site for each domain. It answers each command within one step of the clock.
private final class Provider {
    struct Arrival {
        var at: Duration
        var number: Int
        var host: String
        var source: SourceAddress
    }

    static let step = Duration.milliseconds(50)

    let driver: DispatchDriver
    private(set) var arrivals: [Arrival] = []
    private(set) var connectionsMost = 0
    private var messageCount = 0

    init(seed: UInt64 = 1, _ adjust: (inout DeliverySettings) -> Void) {
        var settings = DeliverySettings.example
        adjust(&settings)
        driver = DispatchDriver(settings: settings, seed: seed)
        driver.observe = { [unowned self] connection in
            connectionsMost = max(connectionsMost, driver.connections.count)
            guard case .sending(let work) = connection.phase else { return }
            let at = driver.now - DispatchDriver.start
            arrivals.append(
                Arrival(at: at, number: Int(work.id.low), host: connection.host, source: connection.source))
        }
    }

    func mail(_ count: Int, to domain: String, pool: Int = 0, account: String? = nil, tenant: String? = nil) {
        for _ in 0..<count {
            messageCount += 1
            driver.mail(messageCount, to: [domain], pool: pool, account: account, tenant: tenant)
        }
    }

    func run(for duration: Duration) {
        for _ in 0..<Int(duration / Self.step) {
            for domain in driver.lookUps {
                driver.found(
                    domain, host: "mx." + driver.state.scheduler.domain(domain).name, provider: "big")
            }
            for worker in driver.connections.keys.sorted() {
                switch driver.connections[worker]?.phase {
                case .opening: driver.opened(worker)
                case .sending: driver.answered(worker, isDelivered: true)
                case .closing: driver.closed(worker)
                case .waiting, nil: break
                }
            }
            while !driver.commits.isEmpty { driver.committed(at: 0) }
            driver.wait(Self.step)
        }
    }
}

@Suite("Delivery within a provider's limits")
struct PaceTests {
    private let perSecond = Rate(10, milliseconds: 1000)

    @Test("five busy sites share two connections, and each gets its turn", arguments: UInt64(1)...3)
    func connections(seed: UInt64) {
        let provider = Provider(seed: seed) { $0.pace.limits["big"] = PaceLimits(connections: 2) }
        for site in 0..<5 { provider.mail(400, to: "d\(site).example") }
        provider.run(for: .seconds(30))
        #expect(provider.connectionsMost == 2)
        #expect(Set(provider.arrivals.map(\.host)).count == 5)
        #expect(provider.arrivals.count >= 2 * 600 * 9 / 10)
    }

    @Test("mail waits while the host may keep a closed connection, and then goes on")
    func remainingConnection() {
        let provider = Provider { $0.pace.limits["big"] = PaceLimits(connections: 1) }
        let (driver, key) = (provider.driver, PaceKey(.standard, provider: "big"))
        driver.state.pacer.connecting(key, now: driver.now)
        driver.state.disconnected(key, remainsAtHost: .seconds(300), now: driver.now)
        provider.mail(1, to: "d.example")
        provider.run(for: .seconds(299))
        driver.state.pacer.forgetIdle(now: driver.now)
        #expect(
            provider.arrivals.isEmpty && driver.state.pacer.freeConnections(for: key, now: driver.now) == 0)
        provider.run(for: .seconds(3))
        #expect(provider.arrivals.count == 1)
    }

    @Test("a rate holds in every second, and nine tenths of it are used")
    func rate() {
        let provider = Provider { $0.pace.limits["big"] = PaceLimits(rates: [perSecond]) }
        for site in 0..<3 { provider.mail(100, to: "d\(site).example") }
        provider.run(for: .seconds(20))
        let times = provider.arrivals.map(\.at)
        #expect(times.count >= 180)
        #expect(zip(times, times.dropFirst(10)).allSatisfy { $1 - $0 >= .seconds(1) })
    }

    @Test("a tenant's backlog does not delay another tenant, and its own rate holds")
    func tenants() {
        let provider = Provider { settings in
            settings.pace.limits["big"] = PaceLimits(rates: [perSecond])
            settings.pace.tenants["bulk"] = PaceSettings.Tenant()
            settings.pace.tenants["bulk"]?.accounts = ["news"]
            settings.pace.tenants["bulk"]?.rates = [Rate(30, milliseconds: 3_600_000)]
        }
        provider.mail(200, to: "d.example", account: "news")
        provider.mail(5, to: "d.example", account: "shop")
        provider.run(for: .seconds(10))
        #expect(provider.arrivals.count { $0.number > 200 && $0.at < .seconds(2) } == 5)
        #expect(provider.arrivals.count == 35)
    }

    @Test("the tenants of messages take turns without any setting")
    func turns() throws {
        let provider = Provider { _ in }
        provider.mail(200, to: "d.example", tenant: "acme")
        provider.mail(5, to: "d.example", tenant: "beta")
        provider.run(for: .seconds(10))
        #expect(try #require(provider.arrivals.firstIndex { $0.number == 205 }) < 50)
    }

    @Test("the rates of a tenant hold for all its accounts together")
    func tenantRates() {
        let provider = Provider { $0.pace.tenantRates["acme"] = [Rate(30, milliseconds: 3_600_000)] }
        for account in ["anna", "bob"] {
            provider.mail(40, to: "d.example", account: account, tenant: "acme")
        }
        provider.mail(40, to: "d.example", tenant: "beta")
        provider.run(for: .seconds(10))
        #expect(provider.arrivals.count == 70)
    }

    @Test("mail beyond the warm-up plan leaves from the pool's other address")
    func warmUp() {
        let (old, new) = (address("203.0.113.1"), address("203.0.113.2"))
        let provider = Provider { settings in
            settings.pools.pools["1"] = SourcePools.Pool([old: 1, new: 1])
            (settings.pace.warmUpAddresses, settings.pace.warmUpPlan) = ([new], [7])
        }
        provider.mail(100, to: "d.example", pool: 1)
        provider.run(for: .seconds(10))
        #expect(provider.arrivals.count == 100)
        #expect(provider.arrivals.count { $0.source == .fixed(new) } == 7)
    }

    @Test("a slow rate opens no connection that has nothing to send")
    func slowRate() {
        let provider = Provider { $0.pace.limits["big"] = PaceLimits(rates: [Rate(1, milliseconds: 20_000)]) }
        provider.mail(50, to: "d.example")
        provider.run(for: .seconds(70))
        #expect(provider.arrivals.count == 4 && provider.connectionsMost == 1)
    }

    @Test(
        "a message without a share is offered to a holder, but not while this node can deliver a part of it")
    func unshared() throws {
        let nodes = (UInt8(1)...2).map { NodeID(octets: [UInt8](repeating: $0, count: 32))! }
        var settings = DeliverySettings.example
        settings.pace.limits["big"] = PaceLimits(connections: 2)
        let driver = DispatchDriver(settings: settings, seed: 1)
        var (book, effects) = (ShareBook(own: nodes[0], members: []), Effects())
        book.adopt(own: nodes[0], members: Set(nodes), wallTime: driver.now)
        _ = driver.state.adopt(book.shares, now: driver.now, &effects)
        driver.mail(1, to: ["big.example"], pool: 0)
        driver.mail(2, to: ["big.example", "small.example"], pool: 0)
        driver.mail(3, to: ["big.example"], pool: 0)
        for domain in driver.lookUps {
            let name = driver.state.scheduler.domain(domain).name
            driver.found(domain, host: "mx." + name, provider: name == "big.example" ? "big" : nil)
        }
        func offered(to receivers: Set<NodeID>, after wait: Duration = .zero) -> [QueueID] {
            driver.state.unsharedMail(for: receivers, countMost: 9, now: driver.now + wait)?.messages.map(
                \.id) ?? []
        }
        #expect(offered(to: []).isEmpty && offered(to: [nodes[1]]).map(\.low) == [1, 3])
        let stuck = [Duration.zero, UnsharedMail.stuckAfter].map {
            driver.state.stuckKeys(now: driver.now + $0)
        }
        #expect(stuck == [[], [PaceKey(.standard, provider: "big")]])
        driver.state.noteAdoption(of: try #require(offered(to: [nodes[1]]).last), now: driver.now)
        let worker = try #require(driver.connections.keys.first)
        driver.opened(worker)
        driver.answered(worker, isDelivered: true)
        driver.committed(at: 0)
        #expect(driver.connections.values.map(\.host) == ["mx.small.example"])
        #expect(offered(to: [nodes[1]]).map(\.low) == [1, 2])
        #expect(offered(to: [nodes[1]], after: UnsharedMail.stayShortest).map(\.low) == [1, 2, 3])
    }

    @Test("a connection is reset when etcd has not confirmed its claim")
    func reset() {
        let provider = Provider { $0.pace.limits["big"] = PaceLimits(connections: 1) }
        provider.mail(50, to: "d.example")
        provider.run(for: .seconds(1))
        provider.driver.state.pacer.useGrants()
        // etcd last confirmed the lease eight seconds ago, and it ends after ten.
        let then = provider.driver.now - .seconds(8)
        var machine = GrantMachine(process: "p", node: "n", linger: .seconds(10), formerLease: nil)
        #expect(machine.next(now: then) == .createLease(seconds: 10))
        machine.handle(.lease(1), at: GrantTime(now: then, wallTime: then))
        provider.driver.state.pacer.apply(machine.takeUpdate())
        provider.run(for: .seconds(10))
        #expect(provider.driver.log.contains("abort worker 0") && provider.driver.connections.isEmpty)
        #expect(provider.arrivals.count < 50)
    }

    @Test("with one message per connection, a full mailbox does not hold up the other VERP recipients")
    func verp() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            guard transaction.recipients[0].mailbox.localPart == "full" else { return .allTaken(transaction) }
            return .allRefused(
                transaction, Reply(452, EnhancedStatus(4, 2, 2), "Full"), command: "RCPT",
                connectionUsable: true)
        })
        let fixture = DeliveryFixture(dialer: dialer) { settings in
            settings.pace.limits["default"] = PaceLimits()
            settings.pace.limits["default"]?.messagesPerConnection = 1
        }
        await fixture.run {
            let id = fixture.accept(to: ["full@single.example", "a@single.example", "b@single.example"]) {
                $0.verp = .standard
            }
            while fixture.store.contents.envelopes[id]?.recipients.count(where: {
                $0.progress.state == .delivered
            }) != 2 {
                await fixture.pass(.milliseconds(50))
                await fixture.idle()
            }
            #expect(fixture.store.contents.envelopes[id]?.recipients[0].progress.lastReply?.code == 452)
        }
        #expect(
            fixture.dialer.deliveries.prefix(3).map(\.transaction.recipients[0].mailbox.localPart) == [
                "full", "a", "b",
            ])
    }

    @Test("a refusal pauses the provider, until the operator resumes it")
    func pause() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            guard transaction.recipients[0].mailbox.localPart == "first" else {
                return .allTaken(transaction)
            }
            let reply = Reply(450, EnhancedStatus(4, 7, 28), "Too fast")
            return .allRefused(transaction, reply, command: "RCPT", connectionUsable: true)
        })
        var rule = ReplyRule(name: "too-fast")
        (rule.codes, rule.pauses) = (["4.7.28"], true)
        let fixture = DeliveryFixture(dialer: dialer) { [rule] in $0.pace.rules = [rule] }
        await fixture.run {
            let first = fixture.accept(to: ["first@single.example"])
            await fixture.until { $0.envelopes[first]?.recipients[0].progress.attempts == 1 }
            let second = fixture.accept(to: ["second@single.example"])
            await fixture.pass(.seconds(5))
            #expect(fixture.dialer.deliveries.count == 1)
            let row = fixture.dispatcher.paceOverview(provider: nil).rows.first
            #expect(row?.waitsFor?.contains("set by the rule too-fast") == true)
            #expect(fixture.dispatcher.resumePace(provider: row?.provider ?? "", by: "root").endedRules == 1)
            // `first` is retried too, and may pause the provider again.
            while !fixture.store.contents.removed.contains(second) {
                _ = fixture.dispatcher.resumePace(provider: row?.provider ?? "", by: "root")
                await fixture.pass(.milliseconds(50))
            }
        }
        #expect(fixture.events.lines.contains { $0.contains(#""state":"paused""#) })
    }

    @Test("a shipped rule slows down a node without limits, and the counting ends with the rule")
    func shippedRule() async {
        let dialer = ScriptedDialer(answering: { transaction, _, _ in
            guard transaction.recipients[0].mailbox.localPart == "first" else {
                return .allTaken(transaction)
            }
            return .allRefused(
                transaction, Reply(550, nil, "Too fast"), command: "RCPT", connectionUsable: true)
        })
        var rule = ReplyRule(name: "too-fast")
        (rule.phrases, rule.duration) = (["too fast"], .seconds(20))
        rule.limits = PaceLimits(connections: 1, rates: [Rate(2, milliseconds: 60_000)])
        let fixture = DeliveryFixture(dialer: dialer) { [rule] in $0.pace.shippedRules = [rule] }
        await fixture.run {
            let first = fixture.accept(from: nil, to: ["first@single.example"])
            await fixture.until { $0.removed.contains(first) }
            let ids = (0..<5).map { fixture.accept(to: ["\($0)@single.example"]) }
            await fixture.until { $0.removed.count >= 3 }
            await fixture.pass(.seconds(5))
            #expect(fixture.dialer.deliveries.count == 3)
            while fixture.dispatcher.state.withLock({ $0.pacer.isActive }) { await fixture.pass(.seconds(1)) }
            await fixture.until { contents in ids.allSatisfy(contents.removed.contains) }
        }
    }
}
