import AdminProtocol
import DNSResolution
import Testing

@testable import RelayNode

@Suite("The resolver in the status")
struct ResolverProblemTests {
    @Test("overload and outage each name their effect on mail, and do not block `chappe await healthy`")
    func problems() throws {
        #expect(RelayNode.problem(resolver: .working, filterLacksDNS: false) == nil)
        for (condition, effect) in [(ResolverCondition.overloaded, "451"), (.down, "accepted without SPF")] {
            let problem = try #require(RelayNode.problem(resolver: condition, filterLacksDNS: false))
            #expect(problem.what.contains(effect))
            #expect(problem.severity == .degraded && problem.isAdvisory == true)
        }
    }

    @Test(
        "many unchecked messages block `chappe await healthy`", arguments: [ResolverCondition.working, .down])
    func uncheckedMail(condition: ResolverCondition) throws {
        let problem = try #require(RelayNode.problem(resolver: condition, filterLacksDNS: true))
        #expect(problem.what.contains("accepted without SPF") && problem.isAdvisory == nil)
    }
}
