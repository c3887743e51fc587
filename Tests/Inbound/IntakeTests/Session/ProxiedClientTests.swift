import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry
import TestSupport
import Testing

@testable import Intake

@Suite("A client behind a proxy")
struct ProxiedClientTests {
    private let message = "From: sender@example.test\r\n\r\nbody\r\n"

    /// As they are once XCLIENT or a PROXY header has been taken from `IntakeFixture.inside`.
    private func facts(_ client: IPAddress, login: String? = nil, byXclient: Bool = true) -> ConnectionFacts {
        var facts = ConnectionFacts(
            session: 1, client: client, clientPort: 4321, local: IPAddress("192.0.2.25")!, localPort: 25,
            proxy: IntakeFixture.inside)
        facts.isNamedByXclient = byXclient
        facts.login = login
        return facts
    }

    @Test("that has logged in there has the rights of its account, and no others")
    func login() {
        let fixture = IntakeFixture { $0.kind = .submission }
        let guest = Guest(fixture.flow, facts(IntakeFixture.foreign, login: "sender@example.test"))
        guest.hello()
        #expect(guest.mail("boss@example.test")?.refusalCode == 553)
        #expect(guest.send(message)?.text != nil)
        #expect(guest.send("From: boss@example.test\r\n\r\n")?.refusalCode == 550)
        let envelope = fixture.queue.contents.envelopes.values.first
        #expect(envelope?.origin.account == "sender@example.test")
        #expect(
            fixture.events.lines.contains { $0.contains("\"authentication\"") && $0.contains("accepted") })
    }

    @Test("that has not logged in there is a stranger where accounts are needed")
    func noLogin() {
        let fixture = IntakeFixture { $0.kind = .submission }
        let guest = Guest(fixture.flow, facts(IntakeFixture.foreign))
        guest.hello()
        #expect(guest.mail()?.refusalCode == 530)
    }

    @Test("has no right by the certificate of its proxy")
    func certificate() throws {
        let certified = TLSFacts(
            version: "TLSv1.3", cipher: "x", peerFingerprint: "00ff", verifiedPeerNames: ["proxy.example"])
        for byXclient in [true, false] {
            let guest = Guest(IntakeFixture().flow, facts(IntakeFixture.foreign, byXclient: byXclient))
            guest.session.tlsEstablished(certified)
            let clientIdentity = try #require(guest.session as? IntakeSession).clientIdentity
            // Behind a PROXY header TLS is the client's own.
            #expect(clientIdentity.certificateFingerprint == (byXclient ? nil : "00ff"))
            #expect(clientIdentity.certificateNames == (byXclient ? [] : ["proxy.example"]))
        }
    }

    @Test("whose address nobody knows does not fill the sessions of all others like it")
    func hiddenSessions() {
        let fixture = IntakeFixture {
            $0.sessionLimits.perNetwork = 1
            $0.sessionLimits.total = 4
        }
        func enter(_ client: IPAddress) -> UInt16? {
            Guest(fixture.flow, facts(client, byXclient: false)).ask(.connection)?.refusalCode
        }
        #expect(enter(ConnectionFacts.unknownClient) == nil)
        #expect(enter(ConnectionFacts.unknownClient) == nil)
        #expect(enter(ConnectionFacts.unknownClient) == 421)
        #expect(enter(IntakeFixture.foreign) == nil)
    }

    @Test("whose address nobody knows may send to our domains, and nowhere else, even if all the world may")
    func unknownAddress() {
        for byXclient in [true, false] {
            let fixture = IntakeFixture { $0.networks = NetworkSet([Network("0.0.0.0/0")!]) }
            let guest = Guest(fixture.flow, facts(ConnectionFacts.unknownClient, byXclient: byXclient))
            guest.hello()
            #expect(guest.mail() == .accept)
            #expect(guest.recipient("known@example.test") == .accept)
            #expect(guest.recipient("someone@example.net")?.refusalCode == 550)
        }
    }

    @Test("cannot name another client, though its proxy could")
    func noSecondXclient() {
        let fixture = IntakeFixture { $0.xclientPeers = NetworkSet([Network("192.0.2.0/24")!]) }
        let named = facts(IntakeFixture.foreign)
        #expect(fixture.guest().ask(.xclient(named)) == .accept)
        // Named by XCLIENT with an address that is listed, and by a PROXY header with one that is not.
        #expect(Guest(fixture.flow, facts(IntakeFixture.inside)).ask(.xclient(named))?.refusalCode == 550)
        #expect(
            Guest(fixture.flow, facts(IntakeFixture.foreign, byXclient: false)).ask(.xclient(named))?
                .refusalCode
                == 550)
    }

    @Test("takes the place of its proxy among the open sessions, and leaves it again")
    func census() {
        let fixture = IntakeFixture { $0.sessionLimits.perNetwork = 1 }
        let proxy = fixture.guest(from: IntakeFixture.cloud)
        proxy.hello()
        #expect(fixture.census.total == 1)
        // As the shell does it: the old session ends, and the new one is asked about.
        proxy.session.disconnected()
        let client = Guest(fixture.flow, facts(IntakeFixture.foreign))
        #expect(client.ask(.connection) == .accept)
        #expect(fixture.census.total == 1)
        #expect(Guest(fixture.flow, facts(IntakeFixture.foreign)).ask(.connection)?.refusalCode == 421)
        #expect(fixture.guest(from: IntakeFixture.cloud).ask(.connection) == .accept)
        client.session.disconnected()
        #expect(fixture.guest(from: IntakeFixture.foreign).ask(.connection) == .accept)
        #expect(fixture.metrics.sessionsOpened.value == 3)
    }
}
