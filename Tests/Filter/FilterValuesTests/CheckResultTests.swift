import FilterValues
import Testing

@Suite("Results of checks")
struct CheckResultTests {
    @Test("merging with an empty result loses nothing, in either order")
    func merging() {
        var full = CheckResult(
            findings: [Finding("a", weight: 1, evidence: "seen")],
            skipped: [SkippedCheck("b", reason: "down")])
        (full.circumstances, full.reverseName) = (.bounce, .missing)
        (full.signingDomains, full.spfDomain) = (["a.test"], "b.test")
        full.entries = [SenderEntryMatch(recipient: 0, isAllowed: true, evidence: "an entry")]
        var (first, second) = (full, CheckResult())
        first.merge(CheckResult())
        second.merge(full)
        #expect([first, second] == [full, full])
    }
}
