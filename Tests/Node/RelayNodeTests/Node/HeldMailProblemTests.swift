import AdminProtocol
import Delivery
import Testing

@testable import RelayNode

@Suite("Held mail in the status")
struct HeldMailProblemTests {
    @Test("only a failed milter changes the health, and each line names its command")
    func problems() {
        #expect(RelayNode.problems(held: [:]).isEmpty)
        let problems = RelayNode.problems(held: [.filter: 2, .milter: 1, .failedMilter: 1])
        #expect(problems.map(\.severity) == [.degraded, .ok, .ok])
        #expect(RelayNode.problems(held: [.failedMilter: 0]).isEmpty)
        #expect(problems[1].what == "2 messages are held by the filter")
        #expect(problems[0].advice?.contains("release --held-by milter-failure`") == true)
        for (problem, owner) in zip(problems, ["milter-failure", "filter", "milter"]) {
            #expect(problem.advice?.contains("`chappe queue ls --held-by \(owner)`") == true)
        }
    }
}
