import AdminClient
import Testing

@testable import chappe

@Suite("Timeouts of commands")
struct TimeoutTests {
    @Test(
        "CHAPPE_TIMEOUT sets the short limit, and never shortens the others",
        arguments: [(nil, 5, 60), ("1", 1, 60), ("90", 90, 90), ("0", 5, 60), ("3601", 5, 60)]
            as [(String?, Int, Int)])
    func limits(_ setting: String?, _ short: Int, _ ordinary: Int) {
        let client = AdminClient.standard(path: "/nowhere", setting: setting)
        #expect(client.timeout == .seconds(ordinary))
        #expect(client.quick.timeout == .seconds(short))
        #expect(client.longRunning.timeout == .seconds(3600))
        #expect(client.longRunning.frozenAfter == .seconds(short))
    }

    @Test("if a change got no answer, the error warns that it may still happen")
    func unconfirmed() {
        let complaint = Complaint(.unconfirmed(.frozen(path: "/nowhere", process: 42)))
        #expect(complaint.outcome == .unreachable)
        #expect(complaint.message.contains("kill -CONT 42") && complaint.message.contains("may still"))
    }
}
