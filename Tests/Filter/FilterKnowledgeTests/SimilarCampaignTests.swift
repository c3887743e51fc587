import Campaigns
import Intake
import MailValues
import Membership
import Testing

@testable import FilterKnowledge

@Suite("Campaigns with approximate fingerprints")
struct SimilarCampaignTests {
    private let world = KnowledgeFixture()

    private func text(_ first: UInt32) -> Fingerprint {
        TextSketch(wordHashes: Array(first..<first + 100))!.fingerprint
    }

    @Test("a similar text is held, never refused, whoever reports it")
    func holds() {
        world.receiveCampaign(text(0), from: 2, 3)
        world.reportCampaign(text(4))
        let opinion = world.knowledge.opinion(of: [text(2)])
        #expect(opinion.decision == .hold)
        #expect(CampaignRule.note.action(about: opinion) == .hold, "the report does not hide the order")
        #expect(world.knowledge.opinion(of: [text(1000)]) == .nothing)
    }

    @Test("a revocation ends the similar campaigns of all members, until a newer order")
    func revoked() {
        world.receiveCampaign(text(0), from: 2)
        world.receiveCampaign(text(4), from: 3)
        _ = world.takeTouched()
        world.revoke(.fingerprint(text(0)), number: 2)
        #expect(Set(world.takeTouched()) == [text(0), text(4)])
        #expect(world.knowledge.opinion(of: [text(6)]) == .nothing && world.knowledge.covers([text(6)]))
        world.reportCampaign(text(8), number: 3)
        #expect(world.knowledge.opinion(of: [text(6)]).decision == .hold)
    }

    @Test("a campaign ends although a similar one goes on, so that its other messages are released")
    func ends() {
        world.receiveCampaign(text(0), from: 2)
        world.receiveCampaign(text(4), from: 3)
        world.revoke(.origin(KnowledgeFixture.node(2)))
        #expect(world.knowledge.opinion(ofCampaign: text(0)) == .nothing)
        #expect(world.knowledge.opinion(ofCampaign: text(4)).decision == .hold)
    }
}
