import MailValues
import Testing

@testable import HostProfiles

struct SignRulesTests {
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let expected: Restriction
        let part: SenderPart?
        var hour = SenderHour()

        init(
            _ title: String, _ expected: Restriction, messages: Int, of part: SenderPart? = nil,
            _ change: (inout SenderHour) -> Void = { _ in }
        ) {
            (testDescription, self.expected, self.part) = (title, expected, part)
            (hour.activity.messages, hour.activity.recipients) = (messages, messages)
            (hour.usual, hour.hasHabits) = (
                Habits.Peak(recipients: 10, helloNames: 1, countries: ["DE"]), true
            )
            change(&hour)
        }
    }

    static let spam = [
        Case("one clear text, twice", .none, messages: 2) { $0.add(.spam, 2, isClear: true) },
        Case("one clear text, 3 times", .slow, messages: 400) { $0.add(.spam, 3, isClear: true) },
        Case("one clear text, 5 times", .hold, messages: 400) { $0.add(.spam, 5, isClear: true) },
        Case("one clear text, 8 times", .isolate, messages: 400) { $0.add(.spam, 8, isClear: true) },
        Case("one doubtful text, 60 times", .unusual, messages: 60) { $0.add(.spam, 60) },
        Case("the same, with volume", .slow, messages: 6000) { $0.add(.spam, 60) },
        Case("the same, with 10 % dead addresses", .unusual, messages: 60) {
            $0.add(.spam, 60)
            $0.add(.unknownRecipient, 6, items: 6)
        },
        Case("the same, with a third", .hold, messages: 15) {
            $0.add(.spam, 15)
            $0.add(.unknownRecipient, 5, items: 5)
        },
        Case("the same, from 3 domains", .hold, messages: 5) { $0.add(.spam, 5, senders: 3) },
        Case("4 texts of 13 messages", .hold, messages: 13) { $0.add(.spam, 4, items: 4) },
        Case("4 texts of 14 messages", .none, messages: 14) { $0.add(.spam, 14, items: 4) },
        Case("7 texts of 14 messages", .isolate, messages: 14) { $0.add(.spam, 7, items: 7) },
        Case("7 texts in a partial window", .none, messages: 7) {
            $0.add(.spam, 7, items: 7)
            $0.missed = 32
        },
        Case("5 clear texts of 100 messages", .hold, messages: 100) {
            $0.add(.spam, 5, items: 5, isClear: true)
        },
        Case("9 texts to one reader", .none, messages: 9) {
            $0.add(.spam, 9, items: 9, isClear: true)
            for index in 0..<9 { $0.evidence[index].recipients = 1 }
        },
    ]

    static let filesAndTraps = [
        Case("one infected file, to 2", .unusual, messages: 2) { $0.add(.virus, 2) },
        Case("one infected file, to 8", .isolate, messages: 8) { $0.add(.virus, 8) },
        Case("3 infected files", .hold, messages: 3) { $0.add(.virus, 3, items: 3) },
        Case("one trap, 9 times", .unusual, messages: 9) { $0.add(.trap, 9) },
        Case("2 traps of 20", .hold, messages: 20) { $0.add(.trap, 2, items: 2) },
        Case("3 traps of 400", .unusual, messages: 400) { $0.add(.trap, 3, items: 3) },
    ]

    static let recipients = [
        Case("15 unknown of 45", .slow, messages: 45) { $0.add(.unknownRecipient, 15, items: 15) },
        Case("25 unknown of 50", .hold, messages: 50) { $0.add(.unknownRecipient, 25, items: 25) },
        Case("35 refused at RCPT", .isolate, messages: 0) { $0.add(.unknownRecipient, 35, items: 35) },
        Case("40 unknown in one message", .none, messages: 40) {
            $0.add(.unknownRecipient, 1)
            $0.activity.unknownRecipients = 40
        },
    ]

    static let changes = [
        Case("at the limit", .none, messages: 500),
        Case("above the limit", .unusual, messages: 501),
        Case("to our own recipients", .none, messages: 9000) { $0.activity.ownRecipients = 8500 },
        Case("three times the busiest hour", .none, messages: 3000) { $0.usual?.recipients = 1000 },
        Case("many new recipients", .unusual, messages: 251) { $0.activity.newRecipients = 251 },
        Case("6 HELO names", .unusual, messages: 30) { $0.activity.helloNames = DistinctHashes(1...6) },
        Case("any volume, names and domains, from a new country", .unusual, messages: 1_000_000) {
            ($0.activity.helloNames, $0.activity.senderDomains) = (
                DistinctHashes(1...64), DistinctHashes(1...64)
            )
            ($0.activity.newRecipients, $0.activity.countries) = (1_000_000, ["BR"])
        },
        Case("3 new countries", .hold, messages: 3) { $0.activity.countries = ["BR", "VN", "US"] },
        Case("3 countries on the first day", .unusual, messages: 3) {
            ($0.activity.countries, $0.usual) = (["BR", "VN", "US"], nil)
        },
    ]

    static let groups = [
        Case("a group's spam from 2 senders", .none, messages: 9, of: .newSenders) {
            $0.add(.spam, 9, senders: 2, isClear: true)
        },
        Case("a group with one kind of evidence", .hold, messages: 60, of: .newSenders) {
            $0.add(.spam, 60, senders: 60, isClear: true)
        },
        Case("a group with two kinds", .isolate, messages: 9, of: .newSenders) {
            $0.add(.spam, 9, senders: 9, isClear: true)
            $0.add(.unknownRecipient, 5, items: 5, senders: 5)
        },
    ]

    @Test(
        "the signs of an hour add up to a restriction",
        arguments: [spam, filesAndTraps, recipients, changes, groups].flatMap { $0 })
    func restriction(_ row: Case) {
        #expect(Restriction(for: SignRules().signs(in: row.hour, of: row.part), of: row.part) == row.expected)
    }

    @Test("after a lift, only viruses, traps and stopped mail count")
    func lifted() {
        func restriction(_ row: Case, isStopped: Bool = false) -> Restriction {
            var hour = row.hour
            hour.isLifted = true
            for index in hour.evidence.indices { hour.evidence[index].isStopped = isStopped }
            return Restriction(for: SignRules().signs(in: hour))
        }
        for row in Self.spam + Self.recipients + Self.changes { #expect(restriction(row) == .none) }
        for row in Self.filesAndTraps { #expect(restriction(row) == row.expected) }
        for row in Self.spam.prefix(5) { #expect(restriction(row, isStopped: true) == row.expected) }
    }

    @Test("`hold-above` holds, and never isolates")
    func holdAbove() {
        var (rules, hour, held) = (SignRules(), SenderHour(), Activity())
        (rules.recipientsMost, hour.activity.recipients, held.recipients) = (100, 5000, 4900)
        hour.activity.helloNames = DistinctHashes(1...9)
        #expect(Restriction(for: rules.signs(in: hour)) == .hold)
        #expect(rules.sign(whileHeld: held, in: hour) == nil)
    }
}

extension SenderHour {
    /// Different messages to different recipients.
    fileprivate mutating func add(
        _ kind: Evidence.Kind, _ count: Int, items: Int = 1, senders: Int = 1, isClear: Bool = false
    ) {
        if kind == .unknownRecipient { activity.unknownRecipients += count }
        for number in 0..<count {
            var fact = Evidence(kind, item: UInt32(number % items))
            (fact.message, fact.recipients, fact.isClear) = (UInt32(number), UInt32(number), isClear)
            (fact.address, fact.domain) = ("a@d\(number % senders).example", UInt32(number % senders))
            evidence.append(fact)
        }
    }
}
