import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterService
import FilterValues
import HostProfiles
import MailValues
import MessageAnalysis
import QueueEngine
import Services
import Synchronization
import TestSupport
import Testing

@testable import HostWatch

@Suite(.timeLimit(.minutes(10)))
struct HostWatchTests {
    let client = HostWatchFixture.client

    @Test("only a sender of more than 5,000 recipients an hour has larger batches of counts")
    func batches() {
        #expect([0, 5000, 1_000_000].map(HostWatch.unsentRecipientsMost) == [50, 50, 10_000])
    }

    @Test("spam leads from slow to hold to isolate, for this sender only")
    func steps() throws {
        let world = try HostWatchFixture()
        let node = world.nodes[0]
        world.send(3, score: 20)
        let delays = (1...200).map { _ in node.delay(of: "anna") }
        #expect(
            delays.prefix { $0 == nil }.count == Int(Profile.burst) && delays.last == Profile.delayLongest)
        world.send(2, score: 20)
        #expect(node.holds("anna"))
        #expect(!node.defers("anna"))
        world.send(3, score: 20)
        #expect(node.restrictsAnybody && node.defers("anna"))
        #expect(!node.defers("carl") && !node.defers(nil))
    }

    @Test("the members add up their counts, and all isolate the sender")
    func cluster() async throws {
        let world = try HostWatchFixture(queues: [MemoryQueue(), MemoryQueue(), MemoryQueue()])
        for index in 0..<3 { world.send(3, on: index, score: 20) }
        #expect(!world.nodes.contains { $0.defers("anna") })
        for node in world.nodes { node.sendCounts() }
        while !Task.isCancelled, !world.nodes.allSatisfy({ $0.defers("anna") }) {
            await Task.yield()
        }
        #expect(
            try await world.nodes[0].report(on: .account("anna")).nodes.map(\.messages.count) == [3, 3, 3])
    }

    @Test(
        "by default, and for an exempt account, no mail is stopped",
        arguments: ["", "mode: on, exempt-accounts: [anna]"])
    func notEnforced(settings: String) async throws {
        let world = try HostWatchFixture(settings)
        world.enqueue()
        world.send(30, score: 20)
        await world.nodes[0].settle()
        await world.nodes[0].sendNotices()
        #expect(!world.nodes[0].defers("anna") && world.queued == ["anna>bob"])
        let report = try await world.nodes[0].report(on: .account("anna"))
        #expect(report.host.stateText == (settings.isEmpty ? "would be isolated" : "not restricted"))
        #expect(report.nodes[0].messages.count == 2 * Profile.samplesMost)
    }

    @Test(
        "queued mail is held on all members, and released or deleted",
        arguments: [Ruling.Kind.released, .dropped])
    func queue(kind: Ruling.Kind) async throws {
        let world = try HostWatchFixture(queues: [MemoryQueue(), MemoryQueue()])
        world.enqueue()
        world.enqueue(on: 1)
        world.enqueue(to: "postmaster")
        world.enqueue(as: "carl")
        await #expect(throws: AdminProblem.self) { try await world.decide(.dropped) }
        try await world.decide(.isolated)
        #expect(world.queued == ["anna>bob!", "anna>bob!", "anna>postmaster", "carl>bob"])
        #expect(try await world.decide(kind).messages == ["node1": 1, "node2": 1])
        #expect(
            world.queued == (kind == .dropped ? [] : ["anna>bob", "anna>bob"]) + [
                "anna>postmaster", "carl>bob",
            ])
        let askers = world.queues.flatMap(\.contents.envelopes.values).compactMap(\.droppingMember)
        #expect(askers == (kind == .dropped ? ["node1", "node1"] : []))
    }

    @Test("the administrator and the owner get one notice each, and only the first quotes the mail")
    func notices() async throws {
        let world = try HostWatchFixture("mode: on, owners: {anna: home@example.org}")
        world.send(10, score: 20)
        for _ in 1...2 { await world.nodes[0].sendNotices() }
        #expect(world.queued == [">home", ">postmaster"])
        let contents = world.queues[0].contents
        for (id, envelope) in contents.envelopes {
            let text = String(decoding: (contents.pieces[id] ?? []).joined(), as: UTF8.self)
            #expect(
                text.contains("Cheap pills") == (envelope.recipients[0].mailbox.localPart == "postmaster"))
        }
    }

    @Test("volume gives a notice, and a lift ends that")
    func volume() async throws {
        let world = try HostWatchFixture()
        world.learnHabits()
        world.send(20, recipients: 1000)
        #expect(world.restriction() == .unusual)
        try await world.decide(.lifted, seconds: 3600)
        world.send(20, recipients: 1000)
        #expect(world.restriction() == .none)
        await #expect(throws: AdminProblem.self) {
            try await world.decide(.lifted, seconds: HostWatch.liftLongest.seconds + 1)
        }
    }

    @Test(
        "volume strengthens a sign only for a sender with habits",
        arguments: [(1, Restriction.slow), (Habits.daysLeast, .hold)])
    func strengthening(days: Int, restriction: Restriction) throws {
        let world = try HostWatchFixture()
        world.learnHabits(days: days)
        world.send(recipients: 600)
        world.send(3, score: 20)
        #expect(world.restriction() == restriction)
    }

    @Test("a slowed sender is free again after a while")
    func slowEnds() throws {
        let world = try HostWatchFixture()
        world.send(3, score: 20)
        #expect(world.restriction() == .slow)
        world.cluster.clock.advance(by: HostWatch.slowFor)
        #expect(world.restriction() == .none)
    }

    @Test("an isolated sender is reported, and is no ill health of the node")
    func health() throws {
        let world = try HostWatchFixture()
        world.send(8, score: 20)
        #expect(world.nodes[0].problems.map(\.severity) == [.ok])
        #expect(world.nodes[0].problems[0].what.hasPrefix("account anna is isolated"))
    }

    @Test("a busy sender is held by the first message above its limit")
    func busy() throws {
        let world = try HostWatchFixture("mode: on, hold-above: 1001")
        world.send(1001)
        #expect(world.restriction() == .unusual)
        world.send()
        #expect(world.restriction() == .hold)
        #expect(world.nodes[0].row(of: .account("anna")).lastHour.messages == 1002)
    }

    @Test("the slow rate counts recipients")
    func slowRate() throws {
        let world = try HostWatchFixture()
        world.send(3, score: 20)
        world.send(recipients: Int(Profile.burst) + 5)
        #expect(world.nodes[0].delay(of: "anna") == .seconds(5))
    }

    @Test("a day with abuse does not raise the limits", arguments: [0.0, 20])
    func learning(score: Double) throws {
        let world = try HostWatchFixture()
        world.send(recipients: 400)
        world.nodes[0].learn()
        world.send(3, score: score)
        world.nodes[0].learn()
        world.cluster.clock.advance(by: .seconds(86_400))
        #expect(world.nodes[0].row(of: .account("anna")).recipientLimit == (score == 0 ? 1209 : 500))
    }

    @Test("a held sender that goes on is isolated, sooner if it guesses addresses", arguments: [true, false])
    func whileHeld(isGuessing: Bool) async throws {
        let world = try HostWatchFixture()
        if isGuessing {
            world.send(recipients: 50)
            for count in 21...25 { world.bounce(world.enqueue(), addresses: count) }
        } else {
            world.send(5, score: 20)
        }
        world.send(isGuessing ? 10 : 500)
        #expect(world.restriction() == .hold)
        world.send()
        #expect(world.restriction() == .isolate)
        try await world.decide(.released)
        world.send()
        #expect(world.restriction() == .none)
    }

    @Test("a dead address counts once, and not at all for a bounce or an automatic reply")
    func deadAddresses() throws {
        let world = try HostWatchFixture()
        var counted: Int { world.nodes[0].row(of: .account("anna")).lastHour.unknownRecipients }
        var envelope = world.enqueue()
        world.send(recipients: 1000)
        for _ in 1...2 { world.bounce(envelope, addresses: Profile.deadAddressesMost) }
        #expect(counted == Profile.deadAddressesMost)
        world.bounce(envelope, addresses: Profile.deadAddressesMost + 1)
        world.bounce(envelope, addresses: 1)
        #expect(counted == Profile.deadAddressesMost + 2)
        envelope.reversePath = .null
        world.bounce(envelope, addresses: 10)
        #expect(counted == Profile.deadAddressesMost + 2)
    }

    @Test("learned points are no sign", arguments: [(14.0, Restriction.none), (20, .isolate)])
    func learnedPoints(score: Double, restriction: Restriction) throws {
        let world = try HostWatchFixture()
        world.send(10, score: score, findings: [Finding("learned.spam", weight: 10, evidence: "")])
        #expect(world.restriction() == restriction)
    }

    @Test("the dead addresses of an earlier mailing do not isolate its sender", arguments: [true, false])
    func lateBounces(isReleased: Bool) async throws {
        let world = try HostWatchFixture()
        let envelopes = (1...5).map { _ in world.enqueue() }
        world.send(recipients: 400)
        world.cluster.clock.advance(by: .seconds(isReleased ? 10 : 3600))
        if isReleased { try await world.decide(.released) }
        for (index, envelope) in envelopes.enumerated() { world.bounce(envelope, addresses: 40 + index) }
        #expect(world.restriction() == .none)
    }

    @Test("bounces that outlast their mailing in the counts are no share of the next message")
    func bouncesOfDroppedHalf() throws {
        let world = try HostWatchFixture()
        world.send(recipients: 2000)
        let envelopes = (1...5).map { _ in world.enqueue() }
        world.cluster.clock.advance(by: RecentActivity.half)
        for (index, envelope) in envelopes.enumerated() { world.bounce(envelope, addresses: 100 + index) }
        world.cluster.clock.advance(by: RecentActivity.half)
        world.send()
        world.bounce(world.enqueue(), addresses: 105)
        #expect(world.nodes[0].row(of: .account("anna")).lastHour.unknownRecipients == 105)
        #expect(world.restriction() < .slow)
    }

    @Test("an isolation survives a restart")
    func restart() async throws {
        let before = try HostWatchFixture()
        before.send(8, score: 20)
        await before.nodes[0].rulings.flush()
        let node = try HostWatchFixture(queues: before.queues).nodes[0]
        await node.load()
        #expect(node.restrictsAnybody && node.defers("anna"))
    }

    @Test("stored rulings and habits of the first released form open")
    func storedForm() async throws {
        let queue = MemoryQueue()
        func store(_ table: String, key: [UInt8], _ json: String) async throws {
            let time: [UInt8] = [0x00, 0x00, 0x01, 0xA3, 0x18, 0x5C, 0x50, 0x00]
            try await queue.commit([.note(key: Array(table.utf8) + key, value: key + time + Array(json.utf8))]
            )
        }
        try await store(
            "table/host-rulings/", key: [0x41, 0x09, 0xD2, 0x32, 0xC1, 0x6D, 0x07, 0x75],
            """
            {"sender":"account anna","kind":"dropped","restriction":"none","at":"2027-01-14T08:00:00.250+00:00",
            "by":"operator:0","reasons":["cleaned"],"droppedUntil":"2027-01-14T08:00:00.250+00:00"}
            """)
        try await store(
            "table/host-rulings/", key: [0x3E, 0x4E, 0x3D, 0xDC, 0x12, 0x97, 0x55, 0x7E],
            """
            {"sender":"account anna","kind":"found","restriction":"isolate","at":"2027-01-15T07:00:00.000+00:00",
            "by":"node2","reasons":["8 of 8 messages look like spam"],"after":"2027-01-14T08:00:00.250+00:00"}
            """)
        try await store(
            "table/host-habits/", key: [0xD6, 0x95, 0xCD, 0xE3, 0xCE, 0x82, 0x42, 0x15],
            """
            {"day":20830,"lastPeriod":{"recipients":900,"newRecipients":7,"helloNames":1,"senderDomains":1,"networks":2,
            "countries":["DE"]},"today":{"recipients":4,"newRecipients":0,"helloNames":1,"senderDomains":1,"networks":1,
            "countries":["FR"]}}
            """)
        let node = try HostWatchFixture(queues: [queue]).nodes[0]
        await node.load()
        await node.habits.load()
        let report = try await node.report(on: .account("anna"))
        #expect(node.defers("anna") && report.history.map(\.kind) == [.dropped, .found])
        #expect(report.history[0].droppedUntil == report.history[0].at)
        #expect(report.host.recipientLimit == 2700 && report.host.usual?.countries == ["DE", "FR"])
        #expect(node.habits(of: .account("anna"))?.isSettled(now: node.context.clock()) == true)
    }

    @Test("senders beyond the limit get no profile")
    func profileLimit() throws {
        let world = try HostWatchFixture()
        let profile = Profile(habits: nil, now: world.cluster.clock.now)
        world.nodes[0].state.withLock {
            for number in 0..<HostWatch.profilesMost { $0.profiles[.account(String(number))] = profile }
        }
        world.send()
        #expect(world.nodes[0].state.withLock { $0.profiles.count } == HostWatch.profilesMost)
    }

    @Test(
        "spam that a host forwards, returns, or reports to an abuse desk, is no sign, also after a lift",
        arguments: [
            ("bob", "", true), ("abuse", "", false),
            ("bob", "Received: x\r\nResent-From: a@b.test\r\n", false),
            ("bob", "X-MS-Exchange-Inbox-Rules-Loop: a@b.test\r\n", false),
            ("bob", "Content-Type: multipart/report; boundary=x\r\n", false),
        ], [true, false])
    func forwarding(_ mail: (String, String, Bool), isLifted: Bool) async throws {
        let (recipient, fields, isIsolated) = mail
        let world = try HostWatchFixture()
        if isLifted { try await world.decide(.lifted, seconds: 3600) }
        var context = MailContext(receivedAt: world.cluster.clock.now)
        (context.account, context.reversePath) = ("anna", .null)
        (context.direction, context.client, context.recipients) = (
            .outgoing, client, [HostWatchFixture.mailbox(recipient + "@far.example")]
        )
        for number in 1...10 {
            let octets = MessageOctets(Array("\(fields)Subject: Cheap pills \(number)\r\n\r\ntext\r\n".utf8))
            let message = ExaminedMessage(context: context, octets: octets, view: MessageView(octets))
            _ = world.nodes[0].hold(after: message, result: CheckResult(), score: 20, actions: [.hold])
        }
        #expect(world.nodes[0].defers("anna") == isIsolated)
    }

    @Test(
        "a member that was down follows the rulings before it delivers, and keeps mail that was released",
        arguments: [
            ([.released, .isolated, .dropped], ["anna>bob"]),
            ([.released, .isolated, .dropped, .isolated, .released], ["anna>bob"]),
            ([.released, .isolated, .dropped, .isolated], ["anna>bob!"]),
            ([.dropped, .isolated, .released], []),
        ] as [([Ruling.Kind], [String])], [true, false])
    func catchingUp(_ missed: ([Ruling.Kind], [String]), hasSeenIsolation: Bool) async throws {
        let world = try HostWatchFixture(queues: [MemoryQueue(), MemoryQueue()])
        world.enqueue(on: 1)
        if hasSeenIsolation {
            try await world.decideWhileSecondIsDown([.isolated])
            #expect(world.queued == ["anna>bob!"])
        }
        try await world.decideWhileSecondIsDown((hasSeenIsolation ? [] : [.isolated]) + missed.0)
        await world.nodes[1].settle()
        #expect(world.queued == missed.1)
    }

    @Test("released mail is dropped if it was held again")
    func heldAgain() async throws {
        let world = try HostWatchFixture()
        world.enqueue()
        for kind in [Ruling.Kind.isolated, .released, .isolated, .dropped] {
            world.cluster.clock.advance(by: .seconds(10))
            try await world.decide(kind)
        }
        #expect(world.queued.isEmpty)
    }

    @Test("after a start, a member applies the rulings that it has missed; a lone one does not wait")
    func lateMembers() async throws {
        let world = try HostWatchFixture(queues: [MemoryQueue(), MemoryQueue()])
        world.enqueue(on: 1)
        world.cluster.setAlive(false, member: 1)
        try await world.decide(.isolated)
        world.cluster.setAlive(false, member: 0)
        await world.nodes[0].catchUp(waiting: .seconds(3600))
        world.cluster.setAlive(true, member: 0)
        await world.nodes[1].catchUp(waiting: .seconds(3600))
        #expect(world.queued == ["anna>bob!"])
        try await HostWatchFixture().nodes[0].catchUp(waiting: .seconds(3600))
    }

    @Test("mail that is handed over after a decision follows it")
    func handedOver() async throws {
        let world = try HostWatchFixture()
        try await world.decide(.isolated)
        await world.nodes[0].settle()
        let envelope = world.enqueue()
        world.nodes[0].handedOver(envelope)
        await world.nodes[0].settle()
        #expect(world.queued == ["anna>bob!"])
        #expect(world.nodes[0].row(of: .account("anna")).decidedAt != nil)
        #expect(world.nodes[0].hold(forAdopted: envelope)?.isBySender == true)
        world.cluster.clock.advance(by: .seconds(10))
        try await world.decide(.dropped)
        #expect(world.nodes[0].hold(forAdopted: envelope) != nil)
        #expect(world.nodes[0].hold(forAdopted: world.enqueue()) == nil)
    }
}
