import FilterValues
import MailValues

/// A week of a company's mail from a seed, with three attacks. It begins on a Saturday, and Wednesday is a holiday.
struct CompanyWeek {
    enum Source: CaseIterable {
        case user, invoiceRun, newsletter, alarm, forwarding, webSite
        case bot, stolenMailbox, hackedSite

        var isAttack: Bool { [.bot, .stolenMailbox, .hackedSite].contains(self) }
    }

    enum Step {
        case mail(Letter, Source, node: Int)
        case restart(node: Int)
    }

    /// SplitMix64.
    private struct Dice: RandomNumberGenerator {
        var state: UInt64

        mutating func next() -> UInt64 {
            state &+= 0x9E37_79B9_7F4A_7C15
            var value = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
            value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
            return value ^ value >> 31
        }
    }

    static let (nodes, users, spamsEach) = (3, 30, 60)
    private static let (hour, day, workdays) = (3600, 86_400, [2, 3, 5, 6])

    /// By the second of the week.
    private(set) var steps: [(second: Int, step: Step)] = []
    private var dice: Dice
    private var serial = 0

    init(seed: Int) {
        dice = Dice(state: UInt64(seed))
        for day in 0..<7 {
            addUsers(on: day)
            addMachines(on: day)
        }
        addRuns()
        // Over the seeds, each attack comes in each style.
        addAttack(.bot, style: seed % 4)
        addAttack(.stolenMailbox, style: (seed + 1) % 4)
        addAttack(.hackedSite, style: (seed + 2) % 4)
        for _ in 1...4 { steps.append((number(0..<7 * Self.day), .restart(node: number(0..<Self.nodes)))) }
        steps.sort { $0.second < $1.second }
    }

    private mutating func number(_ range: Range<Int>) -> Int { Int.random(in: range, using: &dice) }

    private mutating func chance(_ percent: Int) -> Bool { number(0..<100) < percent }

    private mutating func officeTime(on day: Int) -> Int {
        day * Self.day + number(8 * Self.hour..<17 * Self.hour)
    }

    private mutating func outsiders(_ count: Int = 1, deadPercent: Int) -> [String] {
        (0..<count).map { _ in
            serial += 1
            return "\(chance(deadPercent) ? "nobody" : "reader")\(serial)@far\(serial % 50).example"
        }
    }

    /// No two of these texts are similar.
    private mutating func freshText() -> String {
        (1...25).map { _ in String((1...5).map { _ in Array("aeioulmnrst")[number(0..<11)] }) }.joined(
            separator: " ")
    }

    private mutating func add(_ letter: Letter, _ source: Source, at second: Int) {
        steps.append((second, .mail(letter, source, node: number(0..<Self.nodes))))
    }

    /// The filter is wrong about 4 % of their mail, far more than its thresholds promise. One user is new on Friday.
    private mutating func addUsers(on day: Int) {
        for _ in 0..<(Self.workdays.contains(day) ? 150 : 10) {
            let user = number(1..<Self.users + (day == 6 ? 1 : 0))
            var letter = Letter(from: "user\(user)@\(user % 5 == 0 ? "brand\(user).example" : "example.org")")
            // Some send from their PCs, and some log in.
            if user < 4 {
                letter.client = "192.0.2.10\(user)"
            } else if user < 7 {
                letter.account = letter.from
            }
            if user >= 7 { letter = letter.relayed }
            letter.to =
                chance(30) ? ["user\(number(1..<Self.users))"] : outsiders(number(1..<4), deadPercent: 3)
            if chance(4) {
                letter = chance(25) ? letter.rated(model: 1.1, .pressure) : letter.rated(model: 1.6)
                letter.text = freshText()
            }
            add(letter, .user, at: officeTime(on: day))
        }
    }

    private mutating func addMachines(on day: Int) {
        let storm = day * Self.day + number(0..<Self.day - 200)
        for count in 0..<(day % 3 == 1 ? 200 : 5) {
            var alarm = Letter(client: "192.0.2.90", from: "root@web\(count % 40).corp.example").rated(
                model: 1.2)
            (alarm.to, alarm.subject) = (["user7", "user8", "user9"], "Disk \(count) is full")
            add(alarm, .alarm, at: storm + count)
        }
        for count in 0..<25 {
            var letter = Letter(
                from: "writer\(count)@far\(day).example", to: ["home\(count % 6)@private.example"])
            if count % 2 == 0 { letter = letter.spam.with { $0.subject = "Offer \(count)" } }
            letter.fields =
                "Received: from mx by mail.example.org with ESMTP id 1 for <user\(10 + count % 6)@example.org>\r\n"
            if count % 3 == 0 {
                (letter.author, letter.from) = (letter.from, "SRS0=\(count)=ab=far.example=writer")
            }
            add(letter, .forwarding, at: day * Self.day + 9 * Self.hour + 60 * count)
        }
        for _ in 0..<25 {
            var letter = Letter(from: "shop@site\(number(1..<5)).example").script("PHPMailer.php").invoice(
                .page)
            letter.to = outsiders(deadPercent: 5)
            add(letter, .webSite, at: day * Self.day + number(0..<Self.day))
        }
    }

    /// A node restarts in the middle of each.
    private mutating func addRuns() {
        let billing = Letter(from: "billing").relayed
        let runs: [(Letter, Source, messages: Int, recipients: Int, deadPercent: Int)] = [
            (billing.invoice(), .invoiceRun, 120, 1, 8), (billing.invoice(.pressure), .invoiceRun, 40, 1, 8),
            (Letter(client: "192.0.2.30", from: "payroll").invoice(.password), .invoiceRun, 40, 1, 3),
            (
                Letter(
                    client: "192.0.2.40", from: "bounce-7", author: "news",
                    fields: "List-Id: <news.example.org>\r\n"
                )
                .rated(model: 1.2), .newsletter, 100, 20, 10
            ),
        ]
        for (run, day) in zip(runs, Self.workdays) {
            let start = officeTime(on: day)
            steps.append((start + run.messages / 2, .restart(node: number(0..<Self.nodes))))
            for count in 0..<run.messages {
                var letter = run.0
                letter.to = outsiders(run.recipients, deadPercent: run.deadPercent)
                letter.subject += " \(count)"
                add(letter, run.1, at: start + count)
            }
        }
    }

    /// The filter passes all of this spam on. The styles: one text; one text from changing senders; changing texts
    /// that are only doubtful; one doubtful text to a list with many dead addresses.
    private mutating func addAttack(_ source: Source, style: Int) {
        let (start, pause) = (officeTime(on: number(3..<6)), number(1..<20))
        for count in 0..<Self.spamsEach {
            let forged = style == 1 ? "x\(count)@forged\(count).example" : nil
            var letter =
                switch source {
                case .bot: Letter(client: Letter.pc, from: forged ?? "user0")
                case .hackedSite: Letter(from: forged ?? "shop@site0.example").script("x.php")
                default: Letter(from: forged ?? "victim").relayed
                }
            if source == .stolenMailbox, style == 1 {
                letter.fields = "Received: from pc (Authenticated sender: victim) by mail.example.org\r\n"
            }
            if count == 0, forged == nil { add(letter, .user, at: start - Self.day) }
            letter = letter.spam
            if style >= 2 { letter = letter.rated(model: 1, .pressure) }
            if style == 2 { letter.text = freshText() }
            letter.to = outsiders(deadPercent: style == 3 ? (count % 2 == 0 ? 100 : 0) : 10)
            add(letter, source, at: start + count * pause)
        }
    }
}
