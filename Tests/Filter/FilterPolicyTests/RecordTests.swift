import FilterValues
import MailValues
import MessageFormat
import Testing

@testable import FilterPolicy

/// The decisions themselves are tested with their configuration, in `Tests/Scripts/Decision`.
@Suite("The record of a decision")
struct RecordTests {
    @Test("it is bounded, and its sum still adds up")
    func bounded() {
        var result = CheckResult()
        var context = MailContext(receivedAt: Timestamp(seconds: 0))
        for index in 0..<200 {
            result.findings.append(
                Finding("f\(index)", weight: 0.33333, evidence: String(repeating: "x", count: 999)))
            context.recipients.append(Mailbox(localPart: "u\(index)", domain: Domain("a")))
            result.entries.append(
                SenderEntryMatch(recipient: index, isAllowed: true, evidence: "\(index % 20)"))
        }
        result.findings.append(Finding("broken", weight: .nan, evidence: ""))
        let verdict = DecisionPolicy().decide(result, context, goodMessages: 0) { nil }
        let record = verdict.sheet.record
        let points: [Double] = record.compactMap { Double($0.split(separator: " ")[1].dropLast()) }
        #expect([points.reduce(0, +), verdict.sheet.score].map(Points.text) == ["66.6", "66.6"])
        let stars = verdict.fields(for: verdict.recipients[0])[1].octets.count { $0 == 0x2A }
        let counts: [Int] = [record.count - 1, record[0].count { $0 == "x" }, stars]
        #expect(counts == [ScoreSheet.recordedMost, ScoreSheet.evidenceOctetsLongest, Verdict.starsMost])
        let steps = verdict.record(for: context.recipients)
        #expect(steps[1] == "u0@a, u20@a, u40@a, u60@a, u80@a, 5 more: accept: 0")
        #expect(steps.last == "40 more recipients are not listed")
    }

    @Test("it is printed as a sum")
    func page() {
        let lines = ScorePage.lines(
            score: "11.875", findings: ["a.b 12.0: x: y", "c -0.125: z"], notChecked: ["d: e"],
            decision: ["tag"])
        #expect(
            lines == [
                "  12.0    a.b  x: y", "  -0.125  c    z", "  11.875  score", "not checked: d: e", "tag",
            ])
    }
}
