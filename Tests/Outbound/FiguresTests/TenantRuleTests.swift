import Testing

@testable import Figures

@Suite("The rule for a tenant's complaints and bounces")
struct TenantRuleTests {
    private static func counts(sent: Int, complaints: Int = 0, invalid: Int = 0, blocked: Int = 0) -> Counts {
        var counts = Counts(.sent, sent)
        (counts[.complaints], counts[.invalid], counts[.bounced]) = (complaints, invalid, invalid + blocked)
        return counts
    }

    @Test(
        "as shipped it only warns, above the rate and with enough mail",
        arguments: [
            (counts(sent: 1000, complaints: 4), ["warn complaints"]), (counts(sent: 1000, complaints: 3), []),
            (counts(sent: 999, complaints: 500), []), (counts(sent: 0, invalid: 1000), ["warn bounces"]),
            (counts(sent: 950, invalid: 50), []), (counts(sent: 500, blocked: 500), []),
        ])
    func shipped(counts: Counts, expected: [String]) {
        #expect(TenantRule().excesses(in: counts).map { "\($0.action) \($0.measure)" } == expected)
    }

    @Test("it pauses once, and after a resume only new counts pause again")
    func resume() {
        var (rule, standing) = (TenantRule(), TenantStanding())
        rule.complaints = .init(pause: Percentage(1))
        func review(_ hours: TenantStanding.Hours, isPaused: Bool) -> Bool {
            let due = standing.review(
                hours, isPaused: isPaused, pool: nil, by: rule, hour: hours.keys.max() ?? 0)
            for excess in due { standing.took(excess) }
            return !due.isEmpty
        }
        let old = Self.counts(sent: 2000, complaints: 50)
        #expect(review([1: old], isPaused: false))
        // Complaints about the old mail still arrive during the pause.
        #expect(!review([1: old, 2: Self.counts(sent: 0, complaints: 90)], isPaused: true))
        #expect(!review([1: old, 2: Self.counts(sent: 0, complaints: 99)], isPaused: false))
        #expect(!review([1: old, 2: Self.counts(sent: 1500, complaints: 100)], isPaused: false))
        #expect(standing.causes.isEmpty)
        #expect(review([1: old, 2: Self.counts(sent: 1500, complaints: 115)], isPaused: false))
    }

    @Test("the end of an operator's own pause also starts a new count")
    func operatorsPause() {
        var (rule, standing) = (TenantRule(), TenantStanding())
        rule.complaints = .init(pause: Percentage(1))
        let hours = [1: Self.counts(sent: 2000, complaints: 50)]
        for isPaused in [true, false] {
            let due = standing.review(hours, isPaused: isPaused, pool: nil, by: rule, hour: 1)
            #expect(due.isEmpty)
        }
    }

    @Test("a percentage needs its sign, and is at most 100", arguments: ["0.3", "101%", "-1%", "nan%", "%"])
    func percentage(text: String) {
        #expect(Percentage(text) == nil && Percentage("5%")?.description == "5%")
    }
}
