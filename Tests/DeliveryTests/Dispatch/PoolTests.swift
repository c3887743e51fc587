import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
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
            settings.pool = { $0.origin.listener == "bulk" ? PoolID(rawValue: 1) : .standard }
            settings.poolAddresses = [PoolID(rawValue: 1): bulk]
        }
        await fixture.run {
            for listener in ["mx", "bulk", "mx", "bulk"] {
                let id = fixture.accept(to: ["a@single.example"]) { $0.origin.listener = listener }
                await fixture.store.until { $0.removed.contains(id) }
            }
        }
        #expect(fixture.dialer.deliveries.map(\.target.source) == [standard, bulk, standard, bulk])
        #expect(fixture.dialer.dials.count == 2)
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
