import ArgumentParser
import LimitSimulation

extension LimitWorld.Coordinator: ExpressibleByArgument {}

extension Simulate {
    func watchLimits(_ coordinator: LimitWorld.Coordinator) throws {
        var (stepCount, usedCount, messageCount) = (0, 0, 0)
        for seed in seed..<seed + seeds {
            let outcome = LimitWorld(coordinator, nodeCount: nodes, seed: seed).run()
            if let violation = outcome.violation {
                Self.say("seed \(seed), \(violation)")
                throw ExitCode(1)
            }
            stepCount += outcome.stepCount
            usedCount += outcome.usedCount
            messageCount += outcome.messageCount
        }
        Self.say(
            "coordinator \(coordinator.rawValue), \(nodes) nodes, \(seeds) seeds: no limit exceeded, \(messageCount) messages, "
                + "provider in use \(usedCount * 100 / max(1, stepCount)) % of the time")
    }
}
