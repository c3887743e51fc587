import Intake
import Reputation
import SMTPProtocol
import Testing

@Suite("Open relays at the gate")
struct OpenRelayGateTests {
    @Test("a blocked open relay can write only to postmaster@")
    func refused() {
        let gate = StubGate()
        var opinion = GateOpinion(.refuse, .agreed)
        opinion.isOpenRelay = true
        gate.think(of: opinion)
        let guest = IntakeFixture { ($0.gate, $0.reputation) = (gate, .slow) }.guest(
            from: IntakeFixture.foreign)
        _ = guest.ask(.connection)
        guest.hello()
        _ = guest.mail()
        let codes = ["abuse", "postmaster"].map { guest.recipient("\($0)@example.test")?.refusalCode }
        #expect(codes == [550, nil])
    }
}
