import Cryptography
import MailValues
import Testing

@testable import Membership

@Suite("A member's signature that it has left")
struct DepartureTests {
    private let key = Ed25519PrivateKey(seed: [UInt8](repeating: 10, count: 32))!

    /// Node 1, with the leaver and three other members that could confirm a claim.
    private func cluster() -> Bench {
        var bench = Bench(of: 4)
        _ = bench.handle(.admitted([node(1): 1, node(2): 1, node(3): 1, node(4): 1, key.node: 1]))
        return bench
    }

    private func departure(
        signedBy signer: Ed25519PrivateKey, in cluster: ClusterID = ClusterMachineTests.cluster
    ) -> Claim {
        var leaver = Detector(cluster: cluster, node: key.node, incarnation: 1, nonce: 9, now: at(0))
        var (dice, actions) = (Dice(state: 1), [ClusterAction]())
        leaver.signDeparture(with: signer)
        #expect(leaver.ownClaim.signature == nil)
        leaver.handle(.declare(.left, within: nil), now: at(0), using: &dice, into: &actions)
        return leaver.ownClaim
    }

    private func leaver(in bench: Bench) -> Claim? { bench.detector.claims.first { $0.node == key.node } }

    @Test("one member is enough to pass it on")
    func passedOn() {
        var bench = cluster()
        let claim = departure(signedBy: key)
        _ = bench.hear(.rumours([claim]), from: 3)
        #expect(leaver(in: bench) == claim && claim.signature != nil)
    }

    @Test("a claim with a wrong signature needs a second member, and loses the signature")
    func forged() throws {
        var (later, drains) = (departure(signedBy: key), departure(signedBy: key))
        later.incarnation = 2
        drains.state = .draining
        let foreign = try #require(ClusterID(octets: [UInt8](repeating: 99, count: ClusterID.sizeOctets)))
        let short = Claim(node: key.node, incarnation: 1, state: .left, signature: [1])
        let others = [departure(signedBy: ClusterMachineTests.key), departure(signedBy: key, in: foreign)]
        for claim in others + [later, drains, short] {
            var bench = cluster()
            _ = bench.hear(.rumours([claim]), from: 3)
            #expect(leaver(in: bench)?.state == .alive)
            _ = bench.hear(.rumours([claim]), from: 4)
            #expect(leaver(in: bench)?.state == claim.state && leaver(in: bench)?.signature == nil)
        }
    }

    @Test("it is kept although the leaver's frame headers have none, and ends with the next start")
    func kept() {
        var bench = cluster()
        let claim = departure(signedBy: key)
        var sender = Sender(node: key.node, incarnation: 1, nonce: 9, refutation: 1, state: .left)
        _ = bench.handle(.received(.rumours([claim]), from: sender, age: .zero))
        #expect(leaver(in: bench) == claim)
        sender.refutation = 2
        _ = bench.handle(.received(.rumours([]), from: sender, age: .zero))
        #expect(leaver(in: bench)?.refutation == 2 && leaver(in: bench)?.signature == claim.signature)
        sender = Sender(node: key.node, incarnation: 2, nonce: 10)
        _ = bench.handle(.received(.rumours([]), from: sender, age: .zero))
        _ = bench.hear(.rumours([claim]), from: 3)
        #expect(leaver(in: bench) == Claim(node: key.node, incarnation: 2, state: .alive))
    }
}
