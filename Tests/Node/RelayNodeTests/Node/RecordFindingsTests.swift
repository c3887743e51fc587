import AdminProtocol
import MailAuthentication
import Testing

@testable import RelayNode

@Suite("DNS records in chappe doctor")
struct RecordFindingsTests {
    @Test("correct records are confirmed, and unchecked ones are not")
    func confirms() {
        #expect(RelayNode.findings(ofRecords: []).map(\.severity) == [.ok])
        #expect(RelayNode.findings(ofRecords: nil).map(\.severity) == [.degraded])
    }
}
