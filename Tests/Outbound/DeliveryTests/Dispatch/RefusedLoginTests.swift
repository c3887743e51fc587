import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import TestSupport
import Testing

@testable import Delivery

@Suite("A login that a smarthost refuses")
struct RefusedLoginTests {
    private static func adjust(_ settings: inout DeliverySettings) {
        let host = HostPort(host: "198.51.100.1", port: 587)
        settings.routes.setRoute(
            .smarthost(SmarthostRoute(hosts: [host], credentials: "hub")), for: "to.example")
        settings.credentials = ["hub": DialTarget.Credentials(user: "us", password: "secret")]
    }

    /// A fixture whose smarthost answers AUTH with `reply` until the flag is raised.
    private static func fixture(_ reply: Reply, until isMended: Flag) -> DeliveryFixture {
        let dialer = ScriptedDialer(greeting: { target throws(DialError) in
            if target.credentials != nil, !isMended.isRaised { throw .refused(reply, during: "AUTH") }
            return .everything
        })
        return DeliveryFixture(dialer: dialer) { adjust(&$0) }
    }

    private static let refusal = Reply(535, EnhancedStatus(5, 7, 8), "secret is wrong")

    private static let expected = RefusedLogin(
        host: "198.51.100.1:587", credentials: "hub", code: 535, enhanced: EnhancedStatus(5, 7, 8))

    @Test("is in the status until one succeeds")
    func untilSuccess() async {
        let isMended = Flag()
        let fixture = Self.fixture(Self.refusal, until: isMended)
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            #expect(fixture.dispatcher.status.refusedLogins == [Self.expected])
            isMended.raise()
            await fixture.wait(upTo: .seconds(86_400)) { fixture.store.contents.removed.contains(id) }
            #expect(fixture.dispatcher.status.refusedLogins == [])
        }
        #expect(fixture.dispatcher.status.counters.delivered == 1)
    }

    @Test("is forgotten when the configuration is loaded again")
    func untilReload() async {
        let fixture = Self.fixture(Self.refusal, until: Flag())
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            #expect(fixture.dispatcher.status.refusedLogins == [Self.expected])
            var settings = DeliverySettings.example
            Self.adjust(&settings)
            fixture.dispatcher.apply(settings)
            #expect(fixture.dispatcher.status.refusedLogins == [])
        }
    }

    @Test("is no fault of the password if the host says that it is temporary")
    func temporary() async {
        let fixture = Self.fixture(Reply(454, EnhancedStatus(4, 7, 0), "later"), until: Flag())
        await fixture.run {
            let id = fixture.accept(to: ["a@to.example"])
            await fixture.until { $0.envelopes[id]?.recipients[0].progress.attempts == 1 }
            await fixture.idle()
            #expect(fixture.dispatcher.status.refusedLogins == [])
        }
    }
}
