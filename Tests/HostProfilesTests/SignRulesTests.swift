import MailValues
import Testing

@testable import HostProfiles

struct SignRulesTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let expected: Restriction
        var hour = Activity()
        let usual: Habits.Peak?

        init(
            _ title: String, _ expected: Restriction, messages: Int, usual: Habits.Peak? = known,
            _ change: (inout Activity) -> Void = { _ in }
        ) {
            (testDescription, self.expected, self.usual) = (title, expected, usual)
            (hour.messages, hour.recipients) = (messages, messages)
            change(&hour)
        }
    }

    static let known = Habits.Peak(recipients: 10, helloNames: 1, countries: ["DE"])
    static let cases = [
        Case("2 spam", .none, messages: 2) { $0.spam = 2 },
        Case("3 spam of 10", .slow, messages: 10) { $0.spam = 3 },
        Case("3 spam of 11", .none, messages: 11) { $0.spam = 3 },
        Case("5 spam of 12", .hold, messages: 12) { $0.spam = 5 },
        Case("8 spam of 16", .isolate, messages: 16) { $0.spam = 8 },
        Case("8 spam of 17", .hold, messages: 17) { $0.spam = 8 },
        Case("one virus on a busy server", .unusual, messages: 400) { $0.viruses = 1 },
        Case("one trap of 10", .slow, messages: 10) { $0.traps = 1 },
        Case("two viruses of 20", .isolate, messages: 20) { $0.viruses = 2 },
        Case("14 unknown", .none, messages: 14) { $0.unknownRecipients = 14 },
        Case("15 unknown of 50", .slow, messages: 50) { $0.unknownRecipients = 15 },
        Case("25 unknown of 50", .hold, messages: 50) { $0.unknownRecipients = 25 },
        Case("35 refused at RCPT", .isolate, messages: 0) { $0.unknownRecipients = 35 },
        Case("at the limit", .none, messages: 500),
        Case("above the limit", .slow, messages: 501),
        Case("any volume", .slow, messages: 1_000_000) { $0.newRecipients = 1_000_000 },
        Case("volume on the first day", .unusual, messages: 20_000, usual: nil),
        Case("three times the busiest hour", .none, messages: 3000, usual: .init(recipients: 1000)),
        Case("a newsletter with dead addresses", .unusual, messages: 20_000) {
            ($0.bulkRecipients, $0.newRecipients, $0.unknownRecipients) = (18_000, 20_000, 2000)
        },
        Case("many new recipients", .unusual, messages: 251) { $0.newRecipients = 251 },
        Case("6 HELO names", .unusual, messages: 30) { $0.helloNames = DistinctHashes(1...6) },
        Case("21 sender domains", .slow, messages: 30) { $0.senderDomains = DistinctHashes(1...21) },
        Case("a new gateway", .unusual, messages: 30, usual: nil) {
            ($0.helloNames, $0.senderDomains) = (DistinctHashes(1...30), DistinctHashes(1...30))
        },
        Case("a journey", .unusual, messages: 3) { $0.countries = ["DE", "FR", "ES"] },
        Case("3 new countries", .hold, messages: 3) { $0.countries = ["BR", "VN", "US"] },
        Case("volume from a new country", .hold, messages: 501) { $0.countries = ["BR"] },
    ]

    @Test("the signs of an hour add up to a restriction", arguments: cases)
    func restriction(_ row: Case) {
        #expect(
            Restriction(for: SignRules().signs(in: row.hour, usual: row.usual, isLifted: false))
                == row.expected)
    }

    @Test("after a lift, only viruses, traps and stopped mail count", arguments: cases)
    func lifted(_ row: Case) {
        var hour = row.hour
        func restriction() -> Restriction {
            Restriction(for: SignRules().signs(in: hour, usual: row.usual, isLifted: true))
        }
        #expect(restriction() == (hour.viruses + hour.traps > 0 ? row.expected : .none))
        hour.stopped = hour.spam
        if hour.spam > 0 { #expect(restriction() == row.expected) }
    }

    @Test("`hold-above` holds, and never isolates")
    func holdAbove() {
        var (rules, hour) = (SignRules(), Activity())
        (rules.recipientsMost, hour.recipients, hour.bulkRecipients) = (100, 5000, 5000)
        #expect(Restriction(for: rules.signs(in: hour, usual: nil, isLifted: false)) == .hold)
        #expect(rules.sign(recipientsWhileHeld: 4900, in: hour, usual: nil) == nil)
    }
}
