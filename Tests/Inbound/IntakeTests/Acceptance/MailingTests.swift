import AdminProtocol
import CustomerObjects
import CustomerSupport
import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Intake

/// `dead` has bounced, and `angry` has complained about a newsletter. The refusal of `alike` only has the same text.
private final class List: BounceHandler {
    let (name, isOn) = ("the bounce reader", true)
    let dropsSuppressed: Bool
    let count = Mutex(0)

    init(drops: Bool) { dropsSuppressed = drops }

    func owns(_ recipient: Mailbox) -> Bool { false }
    func judge(_ message: ReceivedMessage) async -> Judgement { Judgement() }
    func countSuppressed(_ more: Int) { count.withLock { $0 += more } }

    func refusal(of recipient: Mailbox, sender: ReversePath, tenant: String?) -> Reply? {
        [
            "dead": SuppressionReplies.bounced, "angry": SuppressionReplies.complainedOfBulk,
            "alike": Reply(550, SuppressionReplies.bounced.enhanced, SuppressionReplies.bounced.text),
        ][
            recipient.localPart]
    }

    func fields(
        for id: QueueID, sender: ReversePath, tenant: String?, soleRecipient: Mailbox?, hidesTargets: Bool,
        signedAuthor: () -> Domain?
    ) -> [AddedField] { [] }
}

@Suite("Mailings, kinds and schedules at intake")
struct MailingTests {
    private static let day = Duration.seconds(86_400)

    /// Returns the first refusal, or the last reply.
    @discardableResult
    private func send(
        _ fields: String = "", to names: [String] = ["bob"], with fixture: IntakeFixture,
        body: String = "Hello",
        from client: IPAddress = IntakeFixture.inside, ask: (inout DeliveryRequest) -> Void = { _ in }
    ) async -> Reply? {
        let guest = fixture.guest(from: client)
        guest.hello()
        var mail = MailCommand(
            reversePath: .mailbox(Mailbox(localPart: "anna", domain: Domain("acme.example"))))
        ask(&mail.request)
        if case .refuse(let reply)? = guest.ask(.mail(mail)) { return reply }
        for name in names {
            if case .decline(let reply)? = guest.recipient("\(name)@example.test") { return reply }
        }
        let content = Array("Subject: x\r\n\(fields.isEmpty ? "" : fields + "\r\n")\r\n\(body)\r\n".utf8)
        guest.session.beginMessage()
        if !guest.session.content(content, asker: guest) { guest.work() }
        if let answer = guest.askOnly(.endOfMessage(MessageFacts(sizeOctets: content.count))) {
            return answer.anyReply
        }
        await guest.workUntilAnswered()
        return guest.lastAnswer?.anyReply
    }

    @Test(
        "the header names the mailing and the kind, and those fields do not leave",
        arguments: [
            ("", Mailing()), ("X-Mailing:", Mailing()),
            (
                "X-Campaign: old\r\nx-mailing:  spring sale\r\nX-Mailing: second",
                Mailing(label: "spring sale")
            ),
            ("X-Campaign: =?utf-8?q?Fr=C3=BChling?=", Mailing(label: "Frühling")),
            (
                "X-Campaign: x" + String(repeating: "ü", count: 100),
                Mailing(label: "x" + String(repeating: "ü", count: 99))
            ),
            ("X-Mailing: a\r\n\tb", Mailing(label: "a b")), ("X-Mailing: =?utf-8?q?a=01?=", Mailing()),
            ("X-Mail-Kind: urgent", Mailing()),
            ("X-Mail-Kind: Bulk", Mailing(kind: .bulk)), ("List-Id: <a.example>", Mailing(kind: .bulk)),
            ("Precedence: List", Mailing(kind: .bulk)), ("Precedence: junk", Mailing()),
            ("List-Unsubscribe: <https://a.example>", Mailing(kind: .bulk)),
            (
                "List-Unsubscribe: <https://a.example>\r\nX-Mail-Kind: transactional",
                Mailing(kind: .transactional)
            ),
        ] as [(String, Mailing)])
    func header(fields: String, expected: Mailing) async {
        let fixture = IntakeFixture()
        await send(fields, with: fixture)
        #expect(fixture.feed.arrived.map(\.mailing) == [expected])
        let content = fixture.onlyContent ?? ""
        #expect(!content.lowercased().contains("\nx-") && content.hasSuffix("\r\n\r\nHello\r\n"))
    }

    @Test("a message in chunks loses only these fields")
    func large() async {
        let fixture = IntakeFixture { $0.chunkOctets = 4096 }
        let body = String(repeating: "a line of text\r\n", count: 1000)
        await send("X-Mailing: big", with: fixture, body: body)
        #expect(fixture.onlyContent?.hasSuffix("\r\nSubject: x\r\n\r\n\(body)\r\n") == true)
    }

    @Test("a field that the client has signed stays")
    func signed() async {
        let fixture = IntakeFixture()
        let signature = "DKIM-Signature: v=1; bh=x-mail-kind; h = from :\r\n X-Mailing; b=abc"
        await send(signature + "\r\nX-Mailing: a\r\nX-Mail-Kind: bulk", with: fixture)
        #expect(fixture.feed.arrived.map(\.mailing) == [Mailing(label: "a", kind: .bulk)])
        #expect(fixture.onlyContent?.hasSuffix("b=abc\r\nX-Mailing: a\r\n\r\nHello\r\n") == true)
    }

    @Test(
        "a stranger's fields mean nothing and stay, also if a mailbox forwards them",
        arguments: [true, false])
    func stranger(isForwarded: Bool) async {
        let fixture = IntakeFixture()
        let fields = "X-Mailing: a\r\nX-Mail-Kind: transactional\r\nX-Schedule: nonsense"
        let trace = "Delivered-To: anna@example.test\r\nReceived: from far.example by mail.example.test\r\n"
        await send(
            trace + fields, with: fixture, from: isForwarded ? IntakeFixture.inside : IntakeFixture.foreign)
        #expect(fixture.feed.arrived.map(\.mailing) == [Mailing()])
        #expect(fixture.onlyContent?.contains(fields) == true)
        #expect(await send(with: fixture, from: IntakeFixture.foreign) { $0.priority = 9 }?.code == 555)
    }

    @Test(
        "a field that the node cannot obey refuses the message",
        arguments: [
            "X-Schedule: 1970-11-31T09:00:00Z", "X-Schedule: {tomorrow",
            #"X-Schedule: {"first_attempt": "soon"}"#,
            #"X-Schedule: {"first_attempt": "2999-01-01T00:00:00Z"}"#,
            #"X-Schedule: {"expires": "1960-01-01T00:00:00Z"}"#,
            #"X-Schedule: {"dow": "Mon", "tz": "UTC", "start": "09:00:00", "end": "17:00:00"}"#,
            "X-Schedule: {" + String(repeating: "\r\n" + String(repeating: " ", count: 100), count: 10) + "}",
        ])
    func refused(field: String) async {
        let fixture = IntakeFixture()
        #expect(await send(field, with: fixture)?.code == 550 && fixture.feed.arrived.isEmpty)
    }

    @Test("a plain time in X-Schedule is the start, and another program's value stays")
    func plainSchedule() async {
        let fixture = IntakeFixture()
        await send("X-Schedule: daily", with: fixture)
        #expect(fixture.onlyContent?.contains("X-Schedule: daily") == true)
        let start = fixture.clock.now + Self.day
        await send("X-Schedule: \(start.rfc3339)", with: fixture)
        #expect(fixture.feed.arrived.map(\.notBefore) == [nil, start])
    }

    @Test("a Date that the node writes has the start time, unless that has passed", arguments: [1, -1])
    func date(days: Int) async {
        let fixture = IntakeFixture()
        let now = fixture.clock.now
        await send("X-Schedule: \((now + Self.day * days).rfc3339)", with: fixture)
        var field: [UInt8] = []
        SubmissionFields.appendDate(days > 0 ? now + Self.day : now, to: &field)
        #expect(fixture.onlyContent?.contains(String(decoding: field, as: UTF8.self)) == true)
    }

    @Test("MAIL decides before the header, and the lifetime counts from the start")
    func schedule() async throws {
        let fixture = IntakeFixture()
        let now = fixture.clock.now
        let field = #"X-Schedule: {"first_attempt": "\#((now + Self.day).rfc3339)"}"#
        await send(field + "\r\nX-Mailing: header", with: fixture) {
            ($0.start, $0.priority, $0.mailing) = (.after(Self.day * 7), 3, "call")
        }
        await send(field, with: fixture) { $0.expiry = .after(Self.day * 2) }
        await send(with: fixture) {
            ($0.start, $0.expiry) = (.at((now - Self.day).rfc3339), .after(Self.day * 9))
        }
        let arrived = fixture.feed.arrived
        #expect(arrived.map(\.notBefore) == [now + Self.day * 7, now + Self.day, nil])
        #expect(arrived.map(\.deadline) == [now + Self.day * 12, now + Self.day * 2, now + Self.day * 5])
        let expiries: [Timestamp?] = [nil, now + Self.day * 2, now + Self.day * 9]
        #expect(arrived.map(\.expiry) == expiries)
        #expect(arrived.first?.priority == 3 && arrived.first?.mailing.label == "call")
        #expect(await send(with: fixture) { $0.start = .after(Self.day * 7 + .seconds(1)) }?.code == 501)
        #expect(
            await send(with: fixture) { ($0.start, $0.expiry) = (.after(Self.day), .after(Self.day)) }?.code
                == 501)
    }

    @Test("an account's fields apply before its tenant's")
    func terms() {
        let site = CustomerFixture()
        site.set(.tenant, "acme", ["onSuppressed": "drop"])
        let fields: CustomerFixture.Fields = ["password": "a long password", "mailKind": "transactional"]
        for (mailing, isValid) in [(String(repeating: "x", count: 201), false), ("resets", true)] {
            let all = fields.merging(["mailing": .text(mailing), "onSuppressed": "refuse"]) { $1 }
            #expect(
                (site.set(.account, "shop@acme.example", all, by: CustomerFixture.acme) == nil) == isValid)
        }
        let own = site.directory.sendingTerms(account: "shop@acme.example", tenant: "acme")
        #expect(own.mailing == "resets" && own.kind == .transactional && own.dropsSuppressed == false)
        #expect(site.directory.sendingTerms(account: nil, tenant: "acme").dropsSuppressed == true)
        #expect(site.directory.sendingTerms(account: nil, tenant: "beta") == SendingTerms())
    }

    @Test("the text of a refusal does not make it a suppression")
    func sameText() async {
        let list = List(drops: false)
        let fixture = IntakeFixture { $0.bounces = list }
        #expect(await send(to: ["alike", "bob"], with: fixture)?.code == 250)
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == ["bob"])
        #expect(list.count.withLock { $0 } == 0)
    }

    struct Case: Sendable {
        var to: [String]
        var kind: String?
        var drops = false
        var code: UInt16 = 250
        var queued: [String] = []
        var suppressed = 0
    }

    @Test(
        "a complaint stops all but transactional mail, and a bounce stops all",
        arguments: [
            Case(to: ["angry"], kind: "transactional", queued: ["angry"]),
            Case(to: ["angry"], kind: "bulk", code: 550, suppressed: 1),
            Case(to: ["angry"], code: 550, suppressed: 1),
            Case(to: ["angry", "bob"], queued: ["bob", "angry"]),
            Case(to: ["dead"], kind: "transactional", code: 550, suppressed: 1),
            Case(to: ["dead"], drops: true, suppressed: 1),
            Case(to: ["dead", "angry", "bob"], drops: true, queued: ["bob"], suppressed: 2),
            Case(
                to: ["dead", "angry"], kind: "transactional", drops: true, queued: ["angry"], suppressed: 1),
        ])
    func suppression(_ sample: Case) async {
        let list = List(drops: sample.drops)
        let fixture = IntakeFixture { $0.bounces = list }
        let reply = await send(sample.kind.map { "X-Mail-Kind: \($0)" } ?? "", to: sample.to, with: fixture)
        #expect(reply?.code == sample.code && list.count.withLock { $0 } == sample.suppressed)
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == sample.queued)
        // Delivery returns a recipient that is queued although it is suppressed.
        #expect(fixture.feed.arrived.allSatisfy { $0.notBefore == nil })
        let rechecked = fixture.feed.arrived.filter(\.wasSuppressed).flatMap(\.recipients)
        let expected: [String] = sample.kind == nil ? sample.queued.filter { $0 == "angry" } : []
        #expect(rechecked.map(\.mailbox.localPart) == expected)
        let reports = fixture.queue.contents.ledger.values.joined().map {
            String(decoding: $0.line, as: UTF8.self)
        }
        .filter { $0.contains(#""operation":"suppress""#) }
        let reported = sample.to.filter { name in reports.contains { $0.contains(name + "@") } }
        #expect(reported == (sample.code == 250 ? sample.to.filter { !sample.queued.contains($0) } : []))
    }
}

extension Answer {
    fileprivate var anyReply: Reply? {
        switch self {
        case .reply(let reply), .refuse(let reply), .decline(let reply): reply
        case .accept, .challenge, .authenticated: nil
        }
    }
}
