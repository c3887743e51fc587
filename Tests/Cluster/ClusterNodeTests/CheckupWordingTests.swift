import AdminProtocol
import Testing

@testable import ClusterNode

@Suite("The cluster's findings in `chappe doctor`")
struct CheckupWordingTests {
    @Test(
        "count connections in the singular and the plural",
        arguments: [(1, "1 connection "), (2, "2 connections ")])
    func strangers(count: Int, start: String) {
        let findings = ClusterService.strangerFindings(atLinks: count, atJoinPort: count)
        #expect(findings.map { $0.what.hasPrefix(start) } == [true, true])
    }
}
