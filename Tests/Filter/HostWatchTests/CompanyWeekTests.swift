import HostProfiles
import MailValues
import TestSupport
import Testing

@testable import HostWatch

@Suite("A week of a company's mail", .serialized, .timeLimit(.minutes(10)))
struct CompanyWeekTests {
    @Test(
        "all good mail flows, and each attack is stopped after at most 10 delivered spams", arguments: 1...10)
    func week(seed: Int) async throws {
        let world = try HostWatchFixture(queues: (1...CompanyWeek.nodes).map { _ in MemoryQueue() })
        var fates: [CompanyWeek.Source: [Letter.Fate]] = [:]
        var (clock, learnedAt) = (0, 0)
        for (second, step) in CompanyWeek(seed: seed).steps {
            world.cluster.clock.advance(by: .seconds(second - clock))
            clock = second
            if second - learnedAt >= 1800 {
                for node in world.nodes { node.learn() }
                learnedAt = second
                // A week takes seconds of CPU time, and other tests need this thread.
                await Task.yield()
            }
            switch step {
            case .restart(let node): try await world.restart(node)
            case .mail(let letter, let source, let node):
                fates[source, default: []].append(world.submit(letter, on: node))
                world.share()
            }
        }
        for source in CompanyWeek.Source.allCases {
            let all = try #require(fates[source])
            let passed = all.count { $0 == .delivered || source.isAttack && $0 == .delayed }
            #expect(
                source.isAttack ? passed <= 10 : passed == all.count, "\(source): \(passed) of \(all.count)")
        }
        // Only the PC is restricted as a whole.
        let held = world.nodes[0].restricted.filter { $0.restriction >= .hold }.map(\.sender)
        #expect(held.count == 3 && held.filter { !$0.contains(" via ") } == [Letter.pc], "\(held)")
    }
}
