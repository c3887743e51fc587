import Campaigns
import Intake
import MailValues
import ReplicatedFacts
import Reputation
import Testing

@testable import FilterKnowledge

@Suite("What a node knows after it has left and joined again")
struct RejoinTests {
    typealias World = KnowledgeFixture

    @Test("it publishes its reports again, also those that gossip has reported back to it")
    func ownReports() {
        let world = World()
        world.knowledge.observe(
            World.verdict(at: world.now), about: World.fingerprint, lifetime: .seconds(3600))
        world.receiveCampaign(from: 1)
        world.hearBlock(from: 1)
        world.hearBlock(.account("anna"), from: 2)
        let publisher = World.Publisher()
        world.knowledge.join(as: World.node(1), publisher: publisher)
        #expect(publisher.said.map(\.kind) == [BlockFact.description.kind, CampaignFact.description.kind])
    }

    @Test("it publishes its counts again")
    func ownCounts() {
        let world = World()
        world.knowledge.count(
            .spam, 5, by: GateSender(client: World.outside, account: nil, listener: "mx", session: 1))
        let subjects = world.knowledge.dueFacts().map(\.subject)
        #expect(!subjects.isEmpty && world.knowledge.dueFacts().isEmpty)
        world.knowledge.join(as: World.node(1), publisher: World.Publisher())
        #expect(Set(world.knowledge.dueFacts().map(\.subject)) == Set(subjects))
    }

    @Test("the reports of an ended membership expire without gossip")
    func expiry() {
        let world = World()
        world.receiveCampaign(from: 1, 2)
        world.hearBlock(from: 1, 2)
        world.advance(.seconds(3599))
        _ = world.takeTouched()
        #expect(world.knowledge.campaigns().count == 1 && world.knowledge.blocks().count == 1)
        world.advance(.seconds(1))
        #expect(world.knowledge.campaigns().isEmpty && world.knowledge.blocks().isEmpty)
        #expect(world.takeTouched() == [World.fingerprint])
    }
}
