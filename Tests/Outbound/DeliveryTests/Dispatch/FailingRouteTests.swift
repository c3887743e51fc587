import Delivery
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@Suite("Routes that fail")
struct FailingRouteTests {
    @Test(
        "a dead or unknown smarthost is reported, and a dead MX host is not",
        arguments: [("198.51.100.2", "refused"), ("no-such-host.example", "DNS")])
    func reported(host: String, reason: String) async {
        let dialer = ScriptedDialer(greeting: { _ throws(DialError) in
            throw .notConnected(detail: "refused")
        })
        let fixture = DeliveryFixture(dialer: dialer) {
            $0.routes.senderRoutes["shop", default: SenderRoute()].defaultRoute =
                .smarthost(SmarthostRoute(hosts: [HostPort(host: host, port: 25)]))
        }
        await fixture.run {
            for route in [nil, "shop"] {
                let id = fixture.accept(to: ["a@to.example"]) { $0.route = route }
                await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            }
            await fixture.idle()
            let failing = fixture.dispatcher.failingRoutes()
            #expect(failing.mapValues { $0.contains(reason) } == ["\(host):25": true])
            fixture.dispatcher.apply(.example)
            #expect(fixture.dispatcher.failingRoutes().isEmpty)
        }
    }
}
