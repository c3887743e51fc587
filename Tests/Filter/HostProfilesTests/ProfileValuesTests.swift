import AdminProtocol
import Foundation
import HostProfiles
import MailValues
import Testing

struct ProfileValuesTests {
    let start = Timestamp(seconds: 1_800_000_000)

    func activity(recipients: Int) -> Activity {
        var activity = Activity()
        activity.recipients = recipients
        return activity
    }

    @Test("a peak is usual from the next day, for more than a year, until later peaks replace it")
    func habits() {
        var habits = Habits(now: start)
        habits.learn(activity(recipients: 20_000), now: start)
        var later = habits
        let peaks = [0, 1, 400, 800].map { days in
            later.learn(activity(recipients: 5), now: start + .seconds(days * 86_400))
            return later.usual(now: start + .seconds(days * 86_400))?.recipients
        }
        #expect(peaks == [nil, 20_000, 20_000, 5])
        habits.forgetToday(now: start)
        #expect(habits.usual(now: start + .seconds(86_400)) == nil)
    }

    @Test("activity counts for at most an hour")
    func window() {
        var recent = RecentActivity(now: start)
        recent.add(activity(recipients: 1), now: start)
        recent.add(activity(recipients: 10), now: start + .seconds(3599))
        #expect(recent.total.recipients == 11 && recent.since == start)
        recent.advance(to: start + .seconds(3600))
        #expect(recent.total.recipients == 10 && recent.since == start + RecentActivity.half)
        recent.advance(to: start + .seconds(9000))
        #expect(recent.total == Activity())
    }

    @Test("hashes count once, and travel as a JSON array in any order")
    func hashes() throws {
        let hashes = try JSONDecoder().decode(DistinctHashes.self, from: Data("[3,1,3,2]".utf8))
        #expect(hashes == DistinctHashes(1...3) && hashes.count == 3 && DistinctHashes().count == 0)
        #expect(try JSONEncoder().encode(hashes) == Data("[3,1,2]".utf8))
    }

    @Test("another member's counts cannot overflow, subtract or grow without limit")
    func bounds() {
        var (sum, other) = (Activity(), activity(recipients: .max))
        (other.spam, other.helloNames, other.countries) = (-5, DistinctHashes(1...1000), ["not a code"])
        sum.add(other)
        sum.add(other)
        #expect(sum.recipients == 1 << 40 && sum.spam == 0 && sum.countries.isEmpty)
        #expect(sum.helloNames.count == Activity.distinctMost)
    }

    @Test("a sender is one address or one account")
    func names() {
        let longest = "account " + String(repeating: "a", count: InsideSender.nameOctetsLongest)
        for text in ["192.0.2.7", "2001:db8::1", longest] { #expect(InsideSender(text)?.description == text) }
        for text in ["", "anna", "account ", "192.0.2.0/24", longest + "a"] {
            #expect(InsideSender(text) == nil)
        }
    }

    @Test("a sender behind a client has a name that is safe to paste into a shell")
    func partNames() {
        let good = [
            "anna@example.org via 192.0.2.7", "new-senders via account mail server",
            "login via via 2001:db8::1",
            "shop@example.org script 33:mail.php via 192.0.2.7",
        ]
        for text in good {
            #expect(InsideSender(text)?.part != nil && InsideSender(text)?.description == text)
        }
        let bad = [
            "via 192.0.2.7", "a@b via", "a@b via c@d via 192.0.2.7", "$(id)@b via 192.0.2.7",
            "script via 192.0.2.7",
            "-a@b via 192.0.2.7",
        ]
        for text in bad { #expect(InsideSender(text) == nil, "\(text)") }
        #expect(SenderPart.address(localPart: "-Ä ;", domain: "B.example") == "%2d%c3%a4%20%3b@b.example")
        #expect(
            SenderPart.Origin.script.named(String(repeating: "$", count: 999)).utf8.count
                == "script ".count + SenderPart.nameOctetsLongest)
    }

    @Test(
        "an envelope sender names its author, unless a program has made it",
        arguments: [
            ("Anna+news", "anna@example.org"), ("prvs=1234abcd=anna", "anna@example.org"), ("www-data", nil),
            ("SRS0=ab=cd=far.example=x", nil), ("bounce-1234", nil),
        ] as [(String, String?)])
    func authors(localPart: String, author: String?) {
        #expect(
            SenderPart.address(of: .mailbox(Mailbox(localPart: localPart, domain: Domain("example.org"))))
                == author)
    }

    @Test("the evidence of each kind is bounded, and a repetition counts once")
    func evidence() {
        var log = EvidenceLog()
        for _ in 1...2 { log.add(Evidence(.virus, item: 1), now: start) }
        for item in 1...200 { log.add(Evidence(.unknownRecipient, item: UInt32(item)), now: start) }
        #expect(log.all(since: start).count == 1 + EvidenceLog.entriesMost)
        #expect(log.all(since: start + .seconds(1)).isEmpty)
    }

    @Test("the strictest ruling applies until a release, also if rulings arrive late")
    func standing() {
        func found(_ restriction: Restriction, after: Moment? = nil) -> Ruling {
            var ruling = Ruling(.account("anna"), .found, at: start, by: "node1", reasons: [])
            (ruling.restriction, ruling.after) = (restriction, after)
            return ruling
        }
        var standing = Standing()
        standing.apply(found(.isolate))
        standing.apply(found(.hold))
        #expect(standing.current(now: start)?.restriction == .isolate)
        let release = Ruling(.account("anna"), .released, at: start, by: "operator:0", reasons: [])
        standing.apply(release)
        standing.apply(found(.isolate))
        #expect(standing.current(now: start) == nil)
        standing.apply(found(.hold, after: release.at))
        #expect(standing.current(now: start)?.restriction == .hold)
    }
}
