import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import TestSupport
import Testing

@testable import Delivery

@Suite("Pools and source addresses")
struct PoolTests {
    @Test("each message leaves from the address of its pool, over a reused connection")
    func sources() async {
        let (standard, bulk) = (address("203.0.113.1"), address("203.0.113.2"))
        let fixture = DeliveryFixture { settings in
            settings.sourceV4 = standard
            settings.limits.connectionsPerSite = 1
            settings.pools.pools["bulk"] = SourcePools.Pool([bulk: 1])
        }
        await fixture.run {
            for pool in [nil, "bulk", nil, "bulk"] {
                let id = fixture.accept(to: ["a@single.example"]) { $0.pool = pool }
                await fixture.until { $0.removed.contains(id) }
            }
        }
        #expect(fixture.dialer.deliveries.map(\.target.source) == [standard, bulk, standard, bulk])
        #expect(fixture.dialer.dials.count == 2)
    }

    private let first = address("203.0.113.1")
    private let second = address("203.0.113.2")
    private let blocked = Reply(554, EnhancedStatus(5, 7, 1), "Client host blocked using bl.example")

    private func pooled(_ dialer: ScriptedDialer = ScriptedDialer(), weight: Int = 1) -> DeliveryFixture {
        DeliveryFixture(dialer: dialer) { settings in
            settings.pools.pools["default"] = SourcePools.Pool([first: weight, second: 1])
            settings.pools.sources[second] = SourcePools.Source(helloName: "two.ours.example")
            settings.isOwnDomain = { $0.name == "from.example" }
        }
    }

    private func listed(_ addresses: IPAddress...) -> [IPAddress: SourceCondition] {
        var condition = SourceCondition()
        condition.listedPoints = 30
        return Dictionary(uniqueKeysWithValues: addresses.map { ($0, condition) })
    }

    /// Lets the clock run, in steps too short for any retry of the schedule, until `count` messages have left.
    private func untilRemoved(_ count: Int, _ fixture: DeliveryFixture) async {
        while fixture.store.contents.removed.count < count {
            let status = fixture.dispatcher.status
            if status.inFlight == 0, status.connections == status.connectionsIdle {
                await fixture.pass(.milliseconds(50))
            } else {
                await Task.yield()
            }
        }
    }

    @Test("a backlog is shared by weight, and each address greets with its own name")
    func weights() async {
        let fixture = pooled(weight: 3)
        await fixture.run {
            for _ in 0..<200 { fixture.accept(to: ["a@single.example"]) }
            await fixture.until { $0.removed.count == 200 }
        }
        let fromSecond = fixture.dialer.deliveries.filter { $0.target.source == second }
        #expect((47...53).contains(fromSecond.count))
        #expect(fromSecond.allSatisfy { $0.target.helloName == "two.ours.example" })
        #expect(fixture.dispatcher.takeSourceReport().counts[second]?.delivered == fromSecond.count)
    }

    @Test(
        "if all addresses are listed, mail waits and names the cause; mail for our own domains does not wait")
    func hold() async throws {
        let fixture = pooled()
        fixture.dispatcher.apply(listed(first, second))
        await fixture.run {
            let id = fixture.accept(to: ["a@single.example"])
            fixture.accept(to: ["a@from.example"])
            await fixture.until { $0.removed.count == 1 }
            while fixture.dispatcher.status.waiting == 0 { await Task.yield() }
            let obstacle = (try? fixture.dispatcher.item(id))?.obstacle
            #expect(obstacle?.0.text == "Pool default has no usable source address for mx.single.example")
            fixture.dispatcher.apply(listed(first))
            await untilRemoved(2, fixture)
        }
        #expect(fixture.dialer.deliveries.map(\.target.source) == [nil, second])
    }

    @Test("when an address is listed, its connection ends after the message in hand, and its backlog moves")
    func listing() async {
        let gate = Gate()
        let (first, second) = (first, second)
        let fixture = pooled(
            ScriptedDialer(answering: { transaction, _, _ in
                await gate.pass()
                return .allTaken(transaction)
            }))
        var settings = fixture.dispatcher.state.withLock { $0.settings }
        settings.limits.connectionsPerSite = 1
        fixture.dispatcher.apply(settings)
        await fixture.run {
            for _ in 0..<40 { fixture.accept(to: ["a@single.example"]) }
            while fixture.dispatcher.status.inFlight < 2 { await Task.yield() }
            fixture.dispatcher.apply(listed(first))
            gate.open()
            await untilRemoved(40, fixture)
            while fixture.dialer.quitCount == 0 { await Task.yield() }
        }
        let sources = fixture.dialer.deliveries.map(\.target.source)
        #expect(sources.count { $0 == first } == 1 && sources.count { $0 == second } == 39)
    }

    @Test(
        "mail that a provider refuses for its source address goes out from another",
        arguments: ["greeting", "RCPT"])
    func refusal(at stage: String) async {
        let (first, blocked) = (first, blocked)
        let dialer = ScriptedDialer(
            greeting: { target throws(DialError) in
                if stage == "greeting", target.source == first { throw .refused(blocked, during: "greeting") }
                return .everything
            },
            answering: { transaction, _, target in
                target.source == first
                    ? .allRefused(transaction, blocked, command: "RCPT") : .allTaken(transaction)
            })
        let fixture = pooled(dialer)
        await fixture.run {
            for _ in 0..<10 { fixture.accept(to: ["a@single.example"]) }
            await untilRemoved(10, fixture)
        }
        #expect(dialer.deliveries.count { $0.target.source == second } == 10)
        #expect(fixture.dispatcher.status.counters.bounced == 0)
        #expect(
            fixture.dispatcher.takeSourceReport().refusals == [
                .init(of: first, by: "mx.single.example", blocked)
            ])
    }

    @Test("if one address cannot connect, the others send its share")
    func deadAddress() async {
        let first = first
        let fixture = pooled(
            ScriptedDialer(greeting: { target throws(DialError) in
                if target.source == first { throw .notConnected(detail: "the proxy is down") }
                return .everything
            }))
        await fixture.run {
            for _ in 0..<10 { fixture.accept(to: ["a@single.example"]) }
            await untilRemoved(10, fixture)
        }
        #expect(fixture.dialer.deliveries.map(\.target.source) == Array(repeating: second, count: 10))
    }

    @Test("a fixed source address dials only hosts of its address family")
    func family() {
        let host = NextHop(name: "mx", port: 25, addresses: [address("192.0.2.1"), address("2001:db8::1")])
        let destination = Destination(
            ranks: [[host]], tls: .may, isFromDNS: true, key: SiteKey(ranks: [], manner: ""))
        var random = SplitMix(seed: 1)
        let plan = DialPlan(
            destination, from: .fixed(address("2001:db8::2")), settings: .example, using: &random)
        #expect(plan.targets.map(\.address) == [address("2001:db8::1")])
    }
}
