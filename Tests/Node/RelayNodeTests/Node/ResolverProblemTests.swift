import AdminProtocol
import DNSResolution
import Testing

@testable import RelayNode

@Suite("The resolver in the status")
struct ResolverProblemTests {
    @Test("overload and outage each name their effect on mail, and do not block `chappe await healthy`")
    func problems() throws {
        #expect(RelayNode.problem(resolver: .working) == nil)
        for (condition, effect) in [(ResolverCondition.overloaded, "451"), (.down, "accepted without SPF")] {
            let problem = try #require(RelayNode.problem(resolver: condition))
            #expect(problem.what.contains(effect))
            #expect(problem.severity == .degraded && problem.isAdvisory == true)
        }
    }
}
