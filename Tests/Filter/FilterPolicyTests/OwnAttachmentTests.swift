import FilterValues
import MailValues
import Testing

@testable import FilterPolicy

struct OwnAttachmentTests {
    @Test(
        "a plain HTML file or a password cannot make the filter hold our own mail",
        arguments: [
            ("file.page", FilterAction.accept), ("file.encrypted-archive", .accept),
            ("file.encrypted-document", .accept), ("file.double-extension", .hold),
        ])
    func ownMail(name: String, action: FilterAction) {
        var (policy, context) = (DecisionPolicy(), MailContext(receivedAt: Timestamp(seconds: 0)))
        (policy.thresholds.outgoing, context.direction) = (Thresholds([.hold: .points(10)]), .outgoing)
        var result = CheckResult(findings: [
            Finding("model.content", weight: 9, evidence: ""), Finding(name, weight: 2, evidence: ""),
        ])
        #expect(policy.scoring.sheet(for: result).score == 11)
        result.circumstances = .ownClient
        #expect(policy.decide(result, context, goodMessages: 0) { nil }.action == action)
    }
}
