import AdminProtocol
import Membership
import Testing

@testable import ClusterNode

@Suite("A member's row in the list of members")
struct MemberRowTests {
    @Test("other members get the size of the quarantine, but no report for each message")
    func quarantine() throws {
        var (before, sent) = (MemberLoad(), MemberLoad())
        (before.quarantinedMessages, sent.quarantinedMessages) = (40, 41)
        #expect(sent.isNews(after: MemberLoad()) && !sent.isNews(after: before))
        let load = try #require(MemberLoad(octets: sent.octets))
        #expect(MemberRow.Load(load, hasSections: true).quarantinedMessages == 41)
    }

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

    @Test("the state of the filter and the named sections reach other members, within the size of a load")
    func namedSections() throws {
        var sent = MemberLoad()
        (sent.isFilterDown, sent.namedSections) = (true, ["filter": 1, "pace": .max])
        #expect(MemberLoad(octets: sent.octets) == sent)
        for number in 0..<100 { sent.namedSections["section-\(number)"] = 7 }
        #expect(sent.octets.count <= MemberLoad.namedSectionOctetsMost + 3)
    }
}
