import MailValues
import RoutingPolicy
import SMTPProtocol
import Testing

@testable import Intake

private struct FixedLookup: RecipientLookup {
    func cached(_ mailbox: Mailbox, source: String) -> Bool? { mailbox.localPart == "cached" ? true : nil }

    func exists(_ mailbox: Mailbox, source: String, client: IPAddress) -> Bool? {
        ["yes": true, "no": false, "a%else.example": true][mailbox.localPart]
    }
}

@Suite("Intake with a source of recipients")
struct RecipientLookupTests {
    @Test(
        "the source decides, except about postmaster and address tricks; a cached answer comes at once",
        arguments: [
            ("cached", 250), ("yes", 250), ("no", 550), ("down", 451), ("Postmaster", 250),
            ("a%else.example", 550),
        ])
    func decides(name: String, code: Int) async {
        let fixture = IntakeFixture {
            ($0.recipients, $0.lookup) = (.external("example.test"), FixedLookup())
        }
        let guest = fixture.guest(from: .v4(0xCB00_7163))
        guest.hello()
        guest.mail()
        let mailbox = Mailbox(localPart: name, domain: Domain("example.test"))
        var answer = guest.askOnly(
            .recipient(RecipientCommand(mailbox: mailbox, rawPath: Array("\(mailbox)".utf8))))
        if answer == nil, name != "cached" {
            await guest.workUntilAnswered()
            answer = guest.lastAnswer
        }
        #expect((answer == .accept ? 250 : answer?.refusalCode.map { Int($0) }) == code)
        #expect((guest.session as? IntakeSession)?.transaction?.recipients.count == (code == 250 ? 1 : 0))
    }

    @Test("guesses push old guesses out of the cache, but no recipient; that one is forgotten by age")
    func bounds() {
        func address(_ number: Int) -> LookupAddress {
            LookupAddress(Mailbox(localPart: "\(number)", domain: Domain("a")))
        }
        var cache = RecipientCache(RecipientSource(.verify(hosts: [], replacesRoute: false)))
        let (now, last) = (Timestamp(seconds: 1), 2 * RecipientCache.unknownMost + 1)
        for number in 0...last { cache.note(address(number), exists: number == 0, now: now) }
        #expect([0, 1, last].map { cache.answer(for: address($0), now: now) } == [true, nil, false])
        #expect(!cache.wasKnown(address(0), now: now + RecipientCache.fallbackLife))
    }
}
