import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterValues
import HostProfiles
import MailValues
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import HostWatch

@Suite("A host that sends for many", .timeLimit(.minutes(10)))
struct SharedHostTests {
    let anna = Letter(from: "anna")
    let bob = Letter(from: "bob")
    let annaName = "anna@example.org via \(Letter.mailServer)"

    /// The server has sent good mail for anna and bob.
    func server(_ settings: String = "mode: on", members: Int = 1) throws -> HostWatchFixture {
        let world = try HostWatchFixture(settings, queues: (1...members).map { _ in MemoryQueue() })
        world.submit(anna)
        world.submit(bob)
        world.share()
        return world
    }

    func delivered(_ count: Int, in world: HostWatchFixture, _ letter: (Int) -> Letter) -> Int {
        (0..<count).count { world.submit(letter($0)) == .delivered }
    }

    @Test(
        "invoices, receipts, payslips and sharp reminders all leave, also to some dead addresses",
        arguments: [nil, Finding.page, .password, .pressure])
    func invoices(finding: Finding?) throws {
        let world = try HostWatchFixture()
        let letter = finding.map { anna.invoice($0) } ?? anna.invoice()
        let count = delivered(100, in: world) { number in
            letter.with {
                $0.to = [world.stranger(number % 10 == 0 ? "nobody" : "customer")]
                $0.text = $0.text + " Customer \(number), contact \(["Li", "Roe", "Diaz"][number % 3])."
            }
        }
        #expect(count == 100 && world.submit(bob) == .delivered)
        #expect(world.rulings == (finding == .pressure ? ["\(Letter.mailServer): unusual"] : []))
    }

    @Test("after a quiet Saturday, a busy Monday with six domains gives a notice at most")
    func monday() throws {
        let world = try server()
        #expect(delivered(18, in: world) { _ in anna } == 18)
        world.nodes[0].learn()
        world.cluster.clock.advance(by: .seconds(2 * 86_400))
        world.nodes[0].learn()
        #expect(delivered(1200, in: world) { Letter(from: "office@firm\($0 % 6).example") } == 1200)
        #expect(world.rulings == ["\(Letter.mailServer): unusual"])
    }

    @Test("alarms to our own people are never delayed", arguments: [1, 40])
    func alarms(machines: Int) throws {
        let world = try HostWatchFixture()
        let count = delivered(400, in: world) { number in
            Letter(
                from: "root@web\(number % machines).corp.example", to: ["anna", "bob", "carl"],
                subject: "\(number)"
            )
            .rated(model: 2)
        }
        #expect(count == 400 && world.rulings.isEmpty)
    }

    @Test("an infected file that is tried twice is reported with its user, and all other mail leaves")
    func infectedFile() throws {
        let world = try server()
        for _ in 1...2 { world.submit(anna.infected) }
        #expect(world.rulings == ["\(annaName): unusual"])
        #expect(world.nodes[0].restricted[0].reasons[0].hasPrefix("1 infected file from anna@example.org"))
        #expect(world.submit(anna) == .delivered && world.submit(bob) == .delivered)
    }

    @Test("a node that has restarted judges no share from its own counts", arguments: [1, 3], [1, 40])
    func partialWindow(members: Int, messages: Int) async throws {
        let world = try server(members: members)
        for number in 0..<300 {
            world.submit(anna, on: number % members)
            world.share()
        }
        try await world.restart(0)
        for _ in 1...messages {
            world.submit(anna.with { $0.to = (1...40 / messages).map { _ in world.stranger("nobody") } })
            world.share()
        }
        #expect(world.submit(anna) == .delivered)
        #expect(
            world.nodes[0].restricted.flatMap(\.reasons) == [
                "251 new recipients in an hour; the limit is 250"
            ])
    }

    @Test("a sender that was quiet before a restart is judged at once")
    func wholeWindow() async throws {
        let world = try server()
        try await world.restart(0)
        for _ in 1...40 { world.submit(anna.with { $0.to = [world.stranger("nobody")] }) }
        #expect(world.rulings == ["\(annaName): isolate"] && world.submit(bob) == .delivered)
    }

    @Test("a stolen mailbox is stopped alone, also on the first day", arguments: [true, false])
    func stolenMailbox(isFirstDay: Bool) throws {
        let world = isFirstDay ? try HostWatchFixture() : try server()
        #expect(delivered(50, in: world) { _ in anna.spam.relayed } == 4)
        #expect(world.rulings == ["\(annaName): isolate"] && world.submit(anna) == .deferred)
        #expect(world.submit(bob) == .delivered && world.submit(Letter(from: "newcomer")) == .delivered)
    }

    @Test("the same spam message, sent again and again, counts once")
    func repetition() throws {
        let world = try server()
        #expect(delivered(50, in: world) { _ in anna.spam.with { $0.to = ["x@far.example"] } } == 50)
        #expect(world.rulings.isEmpty)
    }

    @Test("forged senders are held as a group, and the known senders' mail flows", arguments: [1, 4, 6])
    func forgedSenders(messagesEach: Int) throws {
        let world = try server()
        let count = delivered(100, in: world) { Letter(from: "x@forged\($0 / messagesEach).example").spam }
        #expect(count <= 8 && world.rulings.contains("new-senders via \(Letter.mailServer): hold"))
        #expect(world.submit(anna.invoice(.pressure)) == .delivered && world.submit(anna.spam) == .held)
        #expect(world.submit(Letter(from: "newcomer")) == .held)
        #expect(world.submit(Letter(from: "root@web41.corp.example", to: ["bob"])) == .delivered)
    }

    @Test("with two kinds of evidence the new senders are deferred, and the known ones still are not")
    func twoKinds() throws {
        let world = try server()
        for number in 1...9 { world.submit(Letter(from: "x@forged\(number).example").spam) }
        for number in 1...3 { world.submit(Letter(from: "y@forged\(number).example").infected) }
        #expect(world.rulings.first == "new-senders via \(Letter.mailServer): isolate")
        #expect(
            world.submit(Letter(from: "z@forged.example")) == .deferred && world.submit(bob) == .delivered)
    }

    @Test("a login with changing addresses is held, and a new colleague is not")
    func login() throws {
        let world = try server()
        let received =
            "Received: from pc (pc [10.1.0.9])\r\n\t(Authenticated sender: Anna)\r\n\tby mail.example.org\r\n"
        #expect(
            delivered(50, in: world) { Letter(from: "x@forged\($0).example", fields: received).spam } == 4)
        #expect(world.rulings.first == "login anna via \(Letter.mailServer): hold")
        #expect(world.submit(Letter(from: "newcomer")) == .delivered)
    }

    @Test(
        "a hacked site is held, and other sites with the same address or script are not",
        arguments: [("noreply@sites.example", "x.php"), ("club@club.example", "PHPMailer.php")])
    func script(address: String, script: String) throws {
        let world = try HostWatchFixture()
        let shop = Letter(from: "noreply@sites.example").script("PHPMailer.php")
        world.submit(shop)
        #expect(delivered(50, in: world) { _ in Letter(from: address).script(script).spam } == 4)
        #expect(world.rulings == ["\(address) script 33:\(script) via \(Letter.webServer): hold"])
        #expect(world.submit(shop) == .delivered)
    }

    @Test("a server is recognised if its first two senders reach two members at the same time")
    func simultaneous() throws {
        let world = try HostWatchFixture(queues: [MemoryQueue(), MemoryQueue()])
        world.submit(anna)
        world.submit(bob, on: 1)
        world.share()
        #expect(delivered(20, in: world) { _ in anna.spam } == 4 && world.submit(bob) == .delivered)
    }

    @Test("a PC stays one sender, whatever addresses and Received fields its spam has")
    func pc() throws {
        let world = try HostWatchFixture()
        world.submit(anna.with { $0.client = Letter.pc })
        let count = delivered(50, in: world) {
            Letter(client: Letter.pc, from: "x@forged\($0).example").spam.relayed
        }
        #expect(count == 4 && world.rulings == ["\(Letter.pc): isolate"])
    }

    @Test(
        "a drop by the server's name deletes only the held sender's mail, and a release delivers it",
        arguments: [Ruling.Kind.dropped, .released])
    func queue(kind: Ruling.Kind) async throws {
        let world = try server()
        for letter in [bob, Letter(from: "newcomer")] { world.submit(letter, isQueued: true) }
        for number in 1...6 { world.submit(Letter(from: "x@forged\(number).example").spam, isQueued: true) }
        await world.nodes[0].settle()
        #expect(world.queued.count { $0.hasSuffix("!") } == 6 && world.queued.count == 8)
        world.cluster.clock.advance(by: .seconds(10))
        #expect(try await world.decide(kind, about: Letter.mailServer).messages == ["node1": 6])
        #expect(
            world.queued.count == (kind == .dropped ? 2 : 8) && !world.queued.contains { $0.hasSuffix("!") })
        #expect(world.submit(Letter(from: "latecomer")) == .delivered)
    }

    @Test("a released text does not hold its sender again, and a dropped one does", arguments: [true, false])
    func releasedText(isReleased: Bool) async throws {
        let world = try server()
        for _ in 1...6 { world.submit(anna.spam) }
        try await world.decide(isReleased ? .released : .dropped, about: annaName)
        world.cluster.clock.advance(by: .seconds(30 * 86_400))
        #expect(delivered(20, in: world) { _ in anna.spam } == (isReleased ? 20 : 4))
    }

    @Test("an exemption covers the senders behind a host")
    func exemption() throws {
        let world = try server("mode: on, exempt-networks: [\(Letter.mailServer)]")
        #expect(delivered(20, in: world) { _ in anna.spam } == 20)
    }

    @Test("one client cannot fill the tables of senders and rulings")
    func bounds() throws {
        let world = try server()
        for number in 0..<Profile.additionsMost + 20 {
            world.submit(Letter(from: "user\(number)", to: ["bob"]))
        }
        #expect(world.nodes[0].known.table.count <= Profile.additionsMost + 4)
        for number in 1...30 { world.submit(Letter(from: "user\(number)", to: ["bob"]).infected) }
        #expect(world.rulings.count == Profile.noticesMost)
    }

    @Test("a message keeps its attribution under a new id")
    func newID() {
        var (all, attribution) = (Attributions(), Attribution(client: .account("anna"), reversePath: nil))
        attribution.origin = "script x.php"
        let (old, new) = (QueueID(high: 0, low: 1), QueueID(high: 0, low: 2))
        all.add(attribution, of: old)
        all.message(old, isStoredAs: [new])
        #expect(all.of(new, from: anna.sender)?.origin == "script x.php")
    }

    @Test("the attributions of old messages are forgotten")
    func attributionLimit() {
        var (all, attribution) = (Attributions(), Attribution(client: .account("anna"), reversePath: nil))
        attribution.origin = "script x.php"
        for number in 0...2 * Attributions.generationMost {
            all.add(attribution, of: QueueID(high: 0, low: UInt64(number)))
        }
        let origins = [0, Attributions.generationMost].map {
            all.of(QueueID(high: 0, low: UInt64($0)), from: anna.sender)?.origin
        }
        #expect(origins == [nil, "script x.php"])
    }
}
