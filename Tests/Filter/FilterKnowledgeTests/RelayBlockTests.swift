import FilterKnowledge
import Intake
import MailValues
import Reputation
import Synchronization
import Testing

@Suite("Blocks of open relays")
struct RelayBlockTests {
    @Test(
        "an open relay is refused once two members report it, unless the node only watches or it is released")
    func reports() {
        let (world, host) = (KnowledgeFixture(), KnowledgeFixture.outside)
        var settings = SharedKnowledge.Settings()
        settings.blocksOpenRelays = true
        world.knowledge.adopt(settings)
        let announced = Mutex<[IPAddress]>([])
        world.knowledge.watchRelays { host, _ in announced.withLock { $0.append(host) } }
        var fact = BlockFact(evidence: [], since: world.now)
        fact.isOpenRelay = true
        let refused = [2, 2, 3].map { (origin: UInt8) in
            world.hear(fact, about: KnowledgeFixture.network, from: origin)
            return world.knowledge.opinion(of: host).isOpenRelay
        }
        #expect(refused == [false, false, true])
        let hosts = announced.withLock { $0 }
        #expect(hosts == [host, host, host])
        world.knowledge.adopt(SharedKnowledge.Settings())
        #expect(world.knowledge.opinion(of: host) == .nothing)
        world.block(isLifted: true)
        #expect(world.knowledge.relayState(of: host) == .exempt)
    }
}
