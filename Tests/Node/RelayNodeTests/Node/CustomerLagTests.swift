import CustomerService
import MailValues
import Testing

@testable import RelayNode

@Suite("The customers that a returning node waits for")
struct CustomerLagTests {
    private let delegate = NodeID(octets: 0..<32)!
    private let member = NodeID(octets: 1..<33)!

    private func standing(_ number: UInt64, isLeading: Bool = false) -> RelayNode.Standing {
        var standing = RelayNode.Standing(delegation: 1, isLeading: isLeading)
        standing.head.number = number
        return standing
    }

    /// The node has five changes.
    private func waits(after rounds: [NodeID: RelayNode.Standing?]..., isPatient: Bool = false) -> Bool {
        var lag = CustomerLag()
        for answers in rounds { lag.note(answers) }
        return lag.isBehind(standing(5), isPatient: isPatient) { $0 == delegate }
    }

    @Test("a member that is ahead counts while it is alive, also if it stops answering")
    func ahead() {
        #expect(waits(after: [delegate: standing(6)], [delegate: nil]))
        #expect(!waits(after: [delegate: standing(6)], [:]))
        #expect(waits(after: [member: standing(6)]))
    }

    @Test("neither later changes, nor silence, nor a claim against the writer keep it behind")
    func end() {
        #expect(!waits(after: [delegate: standing(5)], [delegate: standing(6)]))
        #expect(waits(after: [delegate: nil], isPatient: true) && !waits(after: [delegate: nil]))
        #expect(!waits(after: [member: standing(6), delegate: standing(5, isLeading: true)]))
    }
}
