import MailValues
import Pacing
import Testing

@Suite("Counting against limits")
struct PacerTests {
    private let start = Timestamp(seconds: 1_800_000_000)
    private let key = PaceKey(.address(.v4(1)), provider: "big")
    private let day = Duration.seconds(86_400)

    private func pacer(_ change: (inout PaceSettings) -> Void) -> Pacer {
        var settings = PaceSettings()
        change(&settings)
        return Pacer(settings)
    }

    /// Sends as much as may go at this moment.
    private func burst(_ pacer: inout Pacer, at now: Timestamp, most: Int = 10_000) -> Int {
        var count = 0
        while count < most, pacer.wait(for: key, now: now) == nil {
            pacer.sent(key, now: now)
            count += 1
        }
        return count
    }

    @Test(
        "a rate is read as people write it",
        arguments: [
            ("10/s", "10/s"), ("500 / Hour", "500/h"), ("1/600s", "1/10m"), ("9/1h30m", "9/90m"),
            ("7/week", "7/7d"),
            ("10", nil), ("0/s", nil), ("1/", nil), ("1/ms", nil), ("1/32d", nil), ("1.5/s", nil),
            ("1,000/d", nil),
        ] as [(String, String?)])
    func rate(text: String, expected: String?) { #expect(Rate(text)?.description == expected) }

    @Test(
        "no period has more than the limit, and a busy sender gets over 90 % of it", arguments: [1, 7, 100],
        [1, 40, 400])
    func exact(limit: Int, stepLongest: Int) {
        var pacer = pacer { $0.limits["default"] = PaceLimits(rates: [Rate(limit, milliseconds: 1000)]) }
        var (now, times, seed) = (start, [Int64](), 1)
        while now < start + .seconds(60) {
            seed = (seed &* 48_271) % 2_147_483_647
            times += repeatElement(
                now.milliseconds, count: burst(&pacer, at: now, most: 1 + seed % (limit * 2)))
            now = pacer.wait(for: key, now: now)?.until ?? now + .milliseconds(1 + seed % stepLongest)
        }
        #expect(zip(times, times.dropFirst(limit)).allSatisfy { $1 - $0 > 1000 })
        #expect(times.count >= limit * 54)
    }

    @Test("the default applies to MX hosts, and not to routes")
    func routes() {
        let pacer = pacer {
            $0.limits = ["default": PaceLimits(connections: 1), "named": PaceLimits(connections: 2)]
        }
        let keys = [
            key, PaceKey(.standard, provider: "big", isRoute: true),
            PaceKey(.standard, provider: "named", isRoute: true),
        ]
        #expect(keys.map { pacer.freeConnections(for: $0, now: start) } == [1, nil, 2])
    }

    @Test("a closed connection counts a moment longer")
    func closing() {
        var pacer = pacer { $0.limits["big"] = PaceLimits(connections: 1) }
        pacer.connecting(key, now: start)
        pacer.disconnected(key, now: start)
        #expect(
            [start, start + Pacer.closingTime].map { pacer.freeConnections(for: key, now: $0) } == [0, 1])
    }

    @Test("a warm-up follows its plan across restarts, and then ends")
    func warmUp() {
        var notes: [[UInt8]: [UInt8]] = [:]
        let counts = [.zero, .seconds(3600), day + .seconds(1), day * 2 + .seconds(2)].map {
            (passed: Duration) in
            var pacer = pacer { ($0.warmUpAddresses, $0.warmUpPlan) = ([.v4(1)], [5, 20]) }
            for (key, note) in notes {
                pacer.restore(key: key, note: note, ahead: .zero, now: start + passed)
            }
            pacer.forgetIdle(now: start + passed)
            defer { for (key, value) in pacer.takeNotes(ahead: .zero) { notes[key] = value } }
            return burst(&pacer, at: start + passed, most: 99)
        }
        #expect(counts == [5, 0, 20, 99])
    }

    @Test("a floating address keeps its day of the warm-up and its count on the next node")
    func floating() {
        let fresh = pacer { ($0.warmUpAddresses, $0.warmUpPlan) = ([.v4(1)], [5, 20]) }
        var (first, next, now) = (fresh, fresh, start + day + .seconds(3600))
        #expect([burst(&first, at: start), burst(&first, at: now, most: 8)] == [5, 8])
        for record in first.records(of: [.v4(1)], ahead: .zero) {
            next.adopt(record, of: [.v4(1)], ahead: .zero, now: now)
        }
        #expect(burst(&next, at: now) == 12)
    }

    @Test("the stored form of this version is read, and is deleted when it no longer matters")
    func stored() {
        var pacer = pacer { $0.limits["big"] = PaceLimits(rates: [Rate(9, milliseconds: 86_400_000)]) }
        let name = Array("pace/mx\nbig\n0.0.0.1".utf8)
        pacer.restore(
            key: name, note: Array("\n86400000 1799999999000 3 9900000000000 4\nx 1 2".utf8), ahead: .zero,
            now: start)
        #expect(burst(&pacer, at: start) == 2)
        pacer.forgetIdle(now: start + day * 2)
        #expect(
            pacer.takeNotes(ahead: .zero).map { [$0.key, $0.value] } == [[name, nil]] && pacer.keys.isEmpty)
    }

    @Test("a matching reply lowers the limits until the rule's time has passed")
    func rules() {
        var rule = ReplyRule(name: "slow")
        (rule.codes, rule.phrases, rule.limits) = (
            ["4.7.28"], ["unusual rate"], PaceLimits(connections: 1, rates: [Rate(2, milliseconds: 1000)])
        )
        var pacer = pacer { $0.rules = [rule] }
        let replies = [
            Reply(421, EnhancedStatus(4, 7, 0), "unusual rate"),
            Reply(421, EnhancedStatus(4, 7, 28), "later"),
            Reply(421, EnhancedStatus(4, 7, 28), "An Unusual\nrate"),
            Reply(450, EnhancedStatus(4, 7, 28), "unusual rate"),
        ]
        #expect(replies.map { pacer.learn(from: $0, key, now: start)?.name } == [nil, nil, "slow", nil])
        #expect(burst(&pacer, at: start) == 2 && pacer.freeConnections(for: key, now: start) == 1)
        #expect(
            pacer.wait(for: key, now: start)?.text(for: key)
                == "the limit of 2/s messages from 0.0.0.1 to big, set by the rule slow")
        #expect(burst(&pacer, at: start + rule.duration, most: 99) == 99)
    }

    @Test(
        "a tenant is slowed down when half of its last recipients are unknown",
        arguments: [
            (Reply(550, EnhancedStatus(5, 1, 1), "No such user"), 2, 31),
            (Reply(550, nil, "No such user"), 1, 16),
            (Reply(550, EnhancedStatus(5, 1, 1), "No such user"), 3, nil),
            (Reply(550, EnhancedStatus(5, 7, 1), "Spam"), 1, nil),
        ] as [(Reply, Int, Int?)])
    func unknownRecipients(reply: Reply, every: Int, slowedAfter: Int?) {
        var pacer = pacer { $0.tenants["default"] = PaceSettings.Tenant() }
        let tenant = PaceKey(.tenant("shop"), provider: "big")
        let count = (1...200).first { number in
            pacer.forgetIdle(now: start)
            return pacer.noteRecipient(refusal: (number - 1) % every == 0 ? reply : nil, tenant, now: start)
                != nil
        }
        #expect(count == slowedAfter)
        #expect(pacer.limits(for: tenant, now: start).rates.isEmpty == (slowedAfter == nil))
        #expect(pacer.limits(for: tenant, now: start + .seconds(1800)).rates.isEmpty)
    }

    @Test("a closed connection counts while the host may keep it")
    func remainsAtHost() {
        var pacer = pacer { $0.limits["default"] = PaceLimits(connections: 1) }
        pacer.connecting(key, now: start)
        pacer.disconnected(key, remainsAtHost: .seconds(60), now: start)
        #expect([59, 60].map { pacer.freeConnections(for: key, now: start + .seconds($0)) } == [0, 1])
    }

    private func rule(_ name: String, threshold: Rate? = nil) -> ReplyRule {
        var rule = ReplyRule(name: name)
        (rule.codes, rule.threshold, rule.limits.connections) = (["421"], threshold, 1)
        return rule
    }

    @Test("a rule begins when its threshold is reached within the period; until then a later rule applies")
    func threshold() {
        var pacer = pacer { $0.rules = [rule("often", threshold: Rate("3/h")), rule("once")] }
        let begun = [0, 10, 65, 68].map { (minute: Int) in
            let now = start + .seconds(minute * 60)
            pacer.forgetIdle(now: now)
            return pacer.learn(from: Reply(421, nil, ""), key, now: now)?.name
        }
        #expect(begun == ["once", nil, "once", "often"])
    }

    @Test("a shipped rule applies only to MX hosts, and only if no rule of the operator matches")
    func shippedRules() {
        let reply = Reply(421, nil, "")
        var pacer = pacer { $0.shippedRules = [rule("shipped")] }
        #expect(
            pacer.learn(from: reply, PaceKey(.standard, provider: "big", isRoute: true), now: start) == nil)
        #expect(!pacer.isActive)
        #expect(pacer.learn(from: reply, key, now: start)?.name == "shipped")
        pacer.stopIfUnneeded(now: start)
        #expect(pacer.isActive)
        pacer.stopIfUnneeded(now: start + day)
        #expect(!pacer.isActive)
        pacer = self.pacer {
            ($0.rules, $0.shippedRules) = ([rule("own", threshold: Rate("2/h"))], [rule("shipped")])
        }
        #expect(pacer.learn(from: reply, key, now: start) == nil)
    }
}
