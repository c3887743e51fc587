import LimitSimulation
import Testing

@Suite("Shared limits under faults")
struct LimitWorldTests {
    @Test(
        "the provider never sees more than its limits, and is in use",
        arguments: LimitWorld.Coordinator.allCases)
    func limitsHold(coordinator: LimitWorld.Coordinator) {
        let outcomes = (1...(coordinator == .etcd ? 6 : 24)).map {
            LimitWorld(coordinator, nodeCount: 4, seed: UInt64($0)).run()
        }
        #expect(outcomes.map(\.violation).allSatisfy { $0 == nil })
        #expect(outcomes.allSatisfy { $0.messageCount > 50 })
        #expect(outcomes.reduce(0) { $0 + $1.usedCount } * 10 >= outcomes.reduce(0) { $0 + $1.stepCount } * 9)
    }
}
