import DNSRecords
import Delivery
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@Suite("A corrected route")
struct ReroutingTests {
    private static let dead = "198.51.100.1"
    private static let living = "198.51.100.2"

    private static func route(_ host: String, credentials: String? = nil) -> Route {
        .smarthost(SmarthostRoute(hosts: [HostPort(host: host, port: 25)], credentials: credentials))
    }

    private static func settings(_ adjust: (inout DeliverySettings) -> Void) -> DeliverySettings {
        var settings = DeliverySettings.example
        adjust(&settings)
        return settings
    }

    /// A fixture whose mail for to.example goes to a host that takes no connection, with a message that has
    /// met it and one that rests with it.
    private static func blockedFixture(
        _ body: (DeliveryFixture, [QueueID]) async -> Void
    ) async -> DeliveryFixture {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.address == address(dead) { throw .notConnected(detail: "refused") }
            return .everything
        })
        let fixture = DeliveryFixture(dialer: dialer) { $0.routes.setRoute(route(dead), for: "to.example") }
        await fixture.run {
            let tried = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[tried]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            let untried = fixture.accept(to: ["b@to.example"])
            #expect(fixture.dispatcher.status.waiting == 2)
            await body(fixture, [tried, untried])
        }
        return fixture
    }

    @Test("takes hold at once, for what waited for the old host and for what comes")
    func takesHold() async {
        let fixture = await Self.blockedFixture { fixture, ids in
            let before = fixture.dialer.dials.count
            fixture.dispatcher.apply(
                Self.settings { $0.routes.setRoute(Self.route(Self.living), for: "to.example") })
            let late = fixture.accept(to: ["c@to.example"])
            await fixture.pass(.milliseconds(250))
            await fixture.until { contents in
                (ids + [late]).allSatisfy { contents.removed.contains($0) }
            }
            #expect(fixture.dialer.dials.dropFirst(before).allSatisfy { $0.address == address(Self.living) })
            #expect(fixture.dispatcher.status.sitesResting == 0)
        }
        #expect(fixture.dialer.deliveries.count == 3)
    }

    @Test("wakes nobody whose own route stands")
    func othersRest() async {
        let fixture = await Self.blockedFixture { fixture, _ in
            let before = fixture.dialer.dials.count
            fixture.dispatcher.apply(
                Self.settings {
                    $0.routes.setRoute(Self.route(Self.dead), for: "to.example")
                    $0.routes.setRoute(Self.route(Self.living), for: "other.example")
                })
            await fixture.pass(.milliseconds(250))
            await fixture.pass(.milliseconds(250))
            #expect(fixture.dialer.dials.count == before)
            #expect(fixture.dispatcher.status.waiting == 2)
        }
        #expect(fixture.dialer.deliveries.isEmpty)
    }

    @Test("does not hurry what is not to go before its time")
    func notBefore() async {
        let fixture = DeliveryFixture { $0.routes.setRoute(Self.route(Self.dead), for: "to.example") }
        await fixture.run {
            fixture.accept(to: ["a@to.example"]) { $0.notBefore = fixture.clock.now + .seconds(3600) }
            fixture.dispatcher.apply(
                Self.settings { $0.routes.setRoute(Self.route(Self.living), for: "to.example") })
            await fixture.pass(.milliseconds(250))
            await fixture.pass(.milliseconds(250))
            #expect(fixture.dispatcher.status.waiting == 1)
        }
        #expect(fixture.dialer.dials.isEmpty)
    }

    @Test("a corrected password is tried at once, at the same host")
    func password() async {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            guard target.credentials?.password == "right" else {
                throw .refused(Reply(535, EnhancedStatus(5, 7, 8), "no"), during: "AUTH")
            }
            return .everything
        })
        func adjust(_ settings: inout DeliverySettings, password: String) {
            settings.routes.setRoute(Self.route(Self.living, credentials: "us"), for: "to.example")
            settings.credentials = ["us": DialTarget.Credentials(user: "us", password: password)]
        }
        let fixture = DeliveryFixture(dialer: dialer) { adjust(&$0, password: "wrong") }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            fixture.dispatcher.apply(Self.settings { adjust(&$0, password: "right") })
            await fixture.pass(.milliseconds(250))
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.deliveries.count == 1)
    }

    @Test("what was asked before it was written is not believed")
    func lookUpInFlight() async {
        let gate = Gate()
        let fixture = DeliveryFixture(
            resolver: ZoneResolver {
                $0.addresses["old.host.example"] = [address(Self.dead)]
            } asked: { name in
                if name == "old.host.example" { await gate.pass() }
            }
        ) { $0.routes.setRoute(Self.route("old.host.example"), for: "to.example") }
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await gate.untilSomebodyWaits()
            fixture.dispatcher.apply(
                Self.settings { $0.routes.setRoute(Self.route(Self.living), for: "to.example") })
            gate.open()
            await fixture.until { $0.removed.contains(id) }
        }
        #expect(fixture.dialer.dials.map(\.address) == [address(Self.living)])
    }
}
