import Intake
import MailValues
import Membership
import Reputation
import Testing

@testable import FilterKnowledge

@Suite("Orders that have ended, where they are obeyed")
struct EndedKnowledgeTests {
    private typealias World = KnowledgeFixture

    @Test("a release that has ended ends the block that it replaced, and blocks nobody by itself")
    func block() {
        let world = World()
        world.block(number: 1)
        #expect(world.knowledge.block(World.network)?.consequence == .refuse)
        world.block(number: 2, isLifted: true, expires: world.now - .seconds(10))
        #expect(world.knowledge.opinion(of: World.outside).consequence == .none)
        world.block(number: 3, expires: world.now - .seconds(10))
        #expect(world.knowledge.opinion(of: World.outside).consequence == .none)
        world.advance(.seconds(1))
        #expect(world.knowledge.blocks().isEmpty)
    }

    @Test("what a clock ahead had ended holds again once it is said again")
    func holdsAgain() {
        let world = KnowledgeFixture()
        let order = world.order(
            .block, KnowledgeFixture.network.octets, 7, expires: world.now + .seconds(3_600))
        world.knowledge.apply(orders: [order])
        #expect(world.knowledge.opinion(of: KnowledgeFixture.outside).consequence == .refuse)
        world.advance(.seconds(86_400))
        #expect(world.knowledge.opinion(of: KnowledgeFixture.outside).consequence == .none)
        world.advance(.seconds(-86_400))
        world.knowledge.apply(orders: [order])
        #expect(world.knowledge.opinion(of: KnowledgeFixture.outside).consequence == .refuse)
    }
}
