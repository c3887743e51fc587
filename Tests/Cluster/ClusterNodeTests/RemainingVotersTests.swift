import AdminProtocol
import ClusterInterface
import MailValues
import Testing

@testable import ClusterNode

/// This node is n1 of three.
@Suite("Whether a stop leaves a majority")
struct RemainingVotersTests {
    private static let n2 = NodeID(octets: [UInt8](repeating: 2, count: 32))!
    private static let n3 = NodeID(octets: [UInt8](repeating: 3, count: 32))!
    private let healthy = RemainingVoters(others: [
        MemberIdentity(id: n2, name: "n2", isAlive: true), MemberIdentity(id: n3, name: "n3", isAlive: true),
    ])

    @Test("members of an older version count as this node sees them")
    func withoutAnswers() {
        #expect(healthy.finding == nil)
        var voters = healthy
        voters.others[0].isAlive = false
        #expect(voters.finding?.advice == "first start, replace or evict n2")
    }

    @Test("a member that only this node cannot reach counts, and is never to be evicted")
    func ownLink() {
        var voters = healthy
        (voters.others[0].isAlive, voters.others[0].isUnlinked) = (false, true)
        #expect(voters.finding?.advice?.hasPrefix("first repair the broken link") == true)
        voters.reach["n3"] = [Self.n2, Self.n3]
        #expect(voters.finding == nil)
    }

    @Test("two members that do not reach each other are no majority")
    func otherLink() {
        var voters = healthy
        voters.reach = ["n2": [Self.n2], "n3": [Self.n3]]
        #expect(voters.finding?.advice?.hasPrefix("first repair the broken link") == true)
    }

    @Test("this node must not leave while no other one can be the middle of a detour")
    func onlyMiddle() {
        var voters = healthy
        voters.reach = ["n2": [Self.n2], "n3": [Self.n3]]
        #expect(voters.leaveObstacle == nil)
        voters.detours = ["n2": [Self.n3]]
        #expect(voters.leaveObstacle?.message == "n2 reaches n3 only through this node")
        let n4 = NodeID(octets: [UInt8](repeating: 4, count: 32))!
        voters.others.append(MemberIdentity(id: n4, name: "n4", isAlive: true))
        voters.reach = ["n2": [Self.n2, n4], "n3": [Self.n3, n4], "n4": [Self.n2, Self.n3, n4]]
        #expect(voters.leaveObstacle == nil)
    }

    @Test("a member whose store cannot write has no vote")
    func sickStore() {
        var voters = healthy
        voters.sick = [Self.n3]
        #expect(voters.finding?.advice?.hasPrefix("first repair the store of n3") == true)
    }

    @Test("a drained member counts as stopped")
    func drained() {
        var voters = healthy
        voters.drained = [Self.n2]
        #expect(voters.finding?.advice?.hasSuffix("`chappe undrain` on n2") == true)
    }

    @Test("a new member counts only once it votes")
    func newMember() {
        var voters = healthy
        voters.withoutVote = [Self.n3]
        #expect(voters.finding?.advice?.hasPrefix("first wait for the vote of n3") == true)
    }
}
