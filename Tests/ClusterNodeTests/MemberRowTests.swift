import AdminProtocol
import Membership
import Testing

@testable import ClusterNode

@Suite("A member's row in the list of members")
struct MemberRowTests {
    @Test("a full disk is shown as a full disk, and only a drained member as draining")
    func fullDisk() throws {
        var sent = MemberLoad()
        #expect(MemberRow.Load(sent, hasSections: true).isDiskFull == nil)
        sent.isDiskFull = true
        #expect(sent.isNews(after: MemberLoad()))
        let load = try #require(MemberLoad(octets: sent.octets))
        #expect(!load.isReady && MemberRow.Load(load, hasSections: true).isDiskFull == true)
        #expect(MemberRow.State(.alive, load) == .alive)
        #expect(MemberRow.State(.draining, load) == .draining)
    }
}
