import AdminProtocol
import CustomerObjects
import CustomerSupport
import MailValues
import MessageFormat
import QueueEngine
import SMTPProtocol
import Synchronization
import TestSupport
import Testing

@testable import Intake
@testable import RoutingPolicy

/// A directory in which only `yes` exists, and a suppression list with `dead` for the tenant acme.
private final class Servers: RecipientLookup, BounceHandler {
    let (name, isOn) = ("the bounce reader", true)
    let lookups = Mutex(0)
    let dropsSuppressed = false

    func countSuppressed(_ count: Int) {}

    func cached(_ mailbox: Mailbox, source: String) -> Bool? { nil }

    func exists(_ mailbox: Mailbox, source: String, client: IPAddress) -> Bool? {
        lookups.withLock { $0 += 1 }
        return mailbox.localPart == "down" ? nil : mailbox.localPart == "yes"
    }

    func owns(_ recipient: Mailbox) -> Bool { false }
    func judge(_ message: ReceivedMessage) async -> Judgement { Judgement() }

    func refusal(of recipient: Mailbox, sender: ReversePath, tenant: String?) -> Reply? {
        recipient.localPart == "dead" && tenant == "acme" ? Reply(550, nil, "suppressed") : nil
    }

    func fields(
        for id: QueueID, sender: ReversePath, tenant: String?, soleRecipient: Mailbox?, hidesTargets: Bool,
        signedAuthor: () -> Domain?
    ) -> [AddedField] { [] }
}

@Suite("Paths at intake")
struct PathTests {
    private let site = CustomerFixture()
    private let servers = Servers()
    private let fixture: IntakeFixture

    init() {
        fixture = IntakeFixture { [site, servers] in
            ($0.recipients, $0.lookup, $0.bounces) = (.external("example.test"), servers, servers)
            $0.changeRelay = { $0.attach(to: site.directory) }
        }
    }

    private func set(_ tenant: String, aliases: [String: String] = [:], catchAll: [String] = []) {
        var fields: CustomerFixture.Fields = [
            "tenant": .text(tenant), "recipients": ["anna"], "proof": "operator",
        ]
        (fields["aliases"], fields["catchAll"]) = (.table(aliases), .list(catchAll))
        site.set(.tenant, tenant)
        #expect(site.set(.domain, tenant + ".example", fields) == nil)
    }

    private func guest(sender: String? = nil) -> Guest {
        let guest = fixture.guest(from: sender == nil ? IntakeFixture.foreign : IntakeFixture.inside)
        guest.hello()
        guest.mail(sender ?? "sam@far.example")
        return guest
    }

    /// The targets, or the code of the refusal.
    private func result(_ address: String) async -> String {
        let guest = guest()
        var answer = guest.recipient(address)
        if answer == nil {
            await guest.workUntilAnswered()
            answer = guest.lastAnswer
        }
        let targets =
            (guest.session as? IntakeSession)?.transaction?.recipients.map(\.mailbox.localPart) ?? []
        return answer?.refusalCode?.description ?? targets.joined(separator: " ")
    }

    @discardableResult
    private func finish(_ guest: Guest, sizeOctets: Int = 6) async -> Answer? {
        guest.session.beginMessage()
        _ = guest.session.content(Array("\r\nHi\r\n".utf8), asker: guest)
        if let answer = guest.ask(.endOfMessage(MessageFacts(sizeOctets: sizeOctets))) { return answer }
        await guest.workUntilAnswered()
        return guest.lastAnswer
    }

    @Test(
        "an alias needs one target that exists",
        arguments: [
            ("no", "550"), ("no gone", "550"), ("no yes", "yes"), ("no down", "451"),
            ("yes down", "yes down"), ("down yes", "down yes"),
        ])
    func departed(targets: String, expected: String) async {
        set(
            "acme",
            aliases: [
                "info": targets.split(separator: " ").map { "\($0)@example.test" }.joined(separator: ",")
            ])
        #expect(await result("info@acme.example") == expected)
    }

    @Test("each target of a large alias is looked up once", arguments: [("no", "550"), ("yes", "yes")])
    func lookups(last: String, expected: String) async {
        let names = (0..<40).map { "u\($0)" } + [last]
        set("acme", aliases: ["all": names.map { $0 + "@example.test" }.joined(separator: ",")])
        #expect(await result("all@acme.example") == expected)
        #expect(servers.lookups.withLock { $0 } == names.count)
    }

    @Test("the lookups for one address have a time limit")
    func slowLookups() async {
        var now = Timestamp(seconds: 0)
        let wanted = ["a", "b", "c"].map {
            (mailbox: Mailbox(localPart: $0, domain: Domain("x")), source: "x")
        }
        let clock = { now }
        let answers = await RecipientAnswers().adding(wanted, clock: clock) { _, _ in
            now = now + RecipientAnswers.lookupTimeLongest / 2
            return true
        }
        #expect(answers.known.count == 2 && answers.hasFailed)
    }

    @Test("a domain without recipients has only the mailboxes that its own aliases name")
    func emptiedList() async {
        set("acme", aliases: ["info": "anna@shop.example", "sales": "box@shop.example"])
        let shop: CustomerFixture.Fields = ["tenant": "acme", "aliases": .table(["help": "box"])]
        #expect(site.set(.domain, "shop.example", shop) == nil)
        #expect(await [result("info@acme.example"), result("sales+a@acme.example")] == ["550", "box+a"])
    }

    @Test("the last recipient cannot be removed while an alias of its domain leads to it")
    func lastRecipient() {
        func remove(target: String) -> AdminProblem.Code? {
            site.set(.domain, "acme.example", ["recipients": [], "aliases": .table(["info": target])])
        }
        #expect([remove(target: "anna"), remove(target: "a@far.example")] == [.badRequest, nil])
    }

    @Test("long names in a deep alias cannot make an envelope grow without limit", arguments: [1, 2])
    func pathOctets(halves: Int) {
        let (label, depth) = (String(repeating: "a", count: 60), 25)
        let domain = "\(label).\(label).\(label).example"
        let count = halves * Resolution.pathOctetsMost / 2 / depth / domain.count
        var aliases = Dictionary(uniqueKeysWithValues: (1..<depth).map { ("a\($0)", "a\($0 + 1)") })
        aliases["a\(depth)"] = (0..<count).map { "u\($0)@far.example" }.joined(separator: ",")
        #expect(site.set(.domain, domain, ["tenant": "acme", "aliases": .table(aliases)]) == nil)
        let guest = guest()
        let codes = ["a1@", "a1+x@"].map { guest.recipient($0 + domain)?.refusalCode }
        #expect(codes == (halves == 1 ? [nil, 452] : [451, 451]))
    }

    @Test("a limited number of catch-alls follow each other")
    func catchAlls() async {
        for number in 0...TargetCheck.catchAllsMost + 1 {
            set("t\(number)", catchAll: ["x@t\(number + 1).example"])
        }
        #expect(await [result("x@t1.example"), result("x@t0.example")] == ["x", "550"])
    }

    @Test("a tenant cannot break the alias of another by forwarding back to it")
    func circle() async {
        set("acme", aliases: ["all": "anna, back@beta.example", "only": "again@beta.example"])
        set("beta", aliases: ["back": "all@acme.example", "again": "only@acme.example"])
        #expect(await [result("all@acme.example"), result("only@acme.example")] == ["anna", "451"])
    }

    @Test(
        "a stranger cannot tell a suspension from a full quota, and the tenant's own mailbox still receives",
        arguments: [true, false])
    func stoppedForward(isSuspended: Bool) async {
        set("acme", aliases: ["out": "a@far.example, b@far.example", "anna": "anna, out"])
        site.set(.tenant, "acme", isSuspended ? ["suspended": true] : ["maxRecipientsPerDay": 1])
        let guest = guest()
        #expect(guest.recipient("out@acme.example") == .refuse(RelayPolicy.Replies.cannotReceiveNow))
        #expect(guest.recipient("anna@acme.example") == .accept)
        await finish(guest)
        let stored = fixture.feed.arrived
        #expect(stored.map { $0.recipients.map(\.mailbox.localPart) } == [["anna"], ["a", "b"]])
        #expect(stored.map { $0.quarantine?.findings } == [nil, ["forward.stopped"]])
        #expect(stored.last?.keeper == .tenant("acme"))
    }

    @Test(
        "a complaint about a suspended tenant reaches the provider, also if its alias leads nowhere",
        arguments: ["abuse", "postmaster"])
    func roles(name: String) async {
        set("acme", aliases: ["postmaster": "gone@beta.example"])
        site.set(.tenant, "acme", ["suspended": true])
        #expect(await result(name + "@acme.example") == "postmaster")
    }

    @Test("an alias does not forward to a suppressed address, and only its owner is told why")
    func suppression() async {
        set("acme", aliases: ["out": "dead@far.example", "all": "anna, out"])
        #expect(
            guest(sender: "anna@acme.example").recipient("out@acme.example")
                == .refuse(Reply(550, nil, "suppressed")))
        let guest = guest()
        #expect(guest.recipient("out@acme.example") == .refuse(RelayPolicy.Replies.cannotReceive))
        guest.recipient("all@acme.example")
        await finish(guest)
        #expect(fixture.feed.arrived.flatMap(\.recipients).map(\.mailbox.localPart) == ["anna"])
        #expect(fixture.events.lines.last?.contains("the target is on the suppression list") == true)
    }

    @Test("one submission is stored for each of hundreds of tenants, up to a limit")
    func manyTenants() async {
        let (guest, count) = (guest(sender: "anna@acme.example"), Transaction.sequencesMost)
        for number in 0...count {
            set("t\(number)")
            #expect(guest.recipient("anna@t\(number).example")?.refusalCode == (number < count ? nil : 452))
        }
        await finish(guest)
        #expect(
            fixture.feed.arrived.map(\.owners) == (0..<count).map { [.tenant("acme"), .tenant("t\($0)")] })
        #expect(
            fixture.feed.arrived.allSatisfy {
                $0.labels?.hidesTargets == true && $0.labels?.owners.count == 2
            })
    }

    @Test("the copies of a large message have a limit, which a declared size meets at RCPT")
    func storedOctets() async {
        let (guest, size) = (guest(sender: "anna@acme.example"), Transaction.storedOctetsMost / 2 + 1)
        let addresses = ["anna@acme.example", "anna@beta.example"]
        #expect(addresses.map { guest.recipient($0)?.refusalCode } == [nil, nil])
        #expect(await finish(guest, sizeOctets: size)?.refusalCode == 552)
        guest.ask(.mail(MailCommand(reversePath: .null, declaredSize: UInt64(size))))
        #expect(addresses.map { guest.recipient($0)?.refusalCode } == [nil, 452])
    }
}
