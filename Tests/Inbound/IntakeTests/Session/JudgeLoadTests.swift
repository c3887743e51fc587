import SMTPProtocol
import Telemetry
import Testing

@testable import Intake

@Suite("Overload") struct JudgeLoadTests {
    private final class LoadedJudge: MessageJudge {
        let name = "the filter"
        let load: JudgeLoad

        init(waiting: Int) { load = JudgeLoad(waiting: waiting, limit: 10) }

        func judge(_ message: ReceivedMessage) async -> Judgement { Judgement() }
    }

    @Test(
        "a backlog refuses strangers first, and then own clients",
        arguments: [(9, 0), (10, 1), (19, 1), (20, 2)])
    func refusing(waiting: Int, refused: Int) {
        let fixture = IntakeFixture { $0.judge = LoadedJudge(waiting: waiting) }
        for (rank, client) in [IntakeFixture.foreign, IntakeFixture.inside].enumerated() {
            let code: UInt16? = rank < refused ? 421 : nil
            #expect(fixture.guest(from: client).ask(.connection)?.refusalCode == code)
        }
        #expect(fixture.metrics.sessionsRefused[.overload].value == refused)
    }
}
