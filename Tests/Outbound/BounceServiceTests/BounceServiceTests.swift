import AdminProtocol
import Bounces
import ClusterInterface
import ClusterSharing
import ConfigurationSupport
import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import Services
import Telemetry
import TestSupport
import Testing

@testable import BounceService

@Suite("The suppression list", .timeLimit(.minutes(10)))
struct BounceServiceTests {
    private let cluster = FakeCluster(members: 2)
    private let events = EventCollector()
    private let sender = ReversePath.mailbox(Mailbox(localPart: "news", domain: Domain("from.example")))
    private let bob = Mailbox(localPart: "Bob", domain: Domain("to.example"))

    private func node(
        _ index: Int = 0, store: MemoryQueue = MemoryQueue(), loads: Bool = true, removal: Timestamp? = nil,
        _ adjust: (inout BounceSettings) -> Void = { _ in }
    ) async -> BounceService {
        var settings = BounceSettings()
        (settings.suppresses, settings.secrets) = (true, [[1]])
        settings.replies = .shipped
        adjust(&settings)
        let service = BounceService(
            ServiceContext(store: store, cluster: cluster[index], events: events) { [cluster] in
                cluster.clock.now
            }, lastRemoval: { _ in removal })
        service.adopt(settings) { $0.name == "own.example" }
        if loads { await service.storeWaiting() }
        return service
    }

    @discardableResult
    private func order(
        _ reason: Suppression.Reason, _ addresses: [String] = ["bob@to.example"], seconds: Int? = nil,
        on service: BounceService
    ) async throws -> SuppressionChangeAnswer {
        cluster.clock.advance(by: .milliseconds(5))
        return try await service.perform(
            SuppressionChange(addresses: addresses, reason: "asked", seconds: seconds), reason,
            by: "operator:0")
    }

    @Test(
        "a running service loads the list, stores a refused recipient and sends it to the members",
        .timeLimit(.minutes(10)))
    func running() async {
        let (first, second) = (await node(loads: false), await node(1))
        let running = Task { await first.run() }
        while !first.list.isLoaded, !Task.isCancelled { await Task.yield() }
        let envelope = Envelope(
            id: QueueID(at: cluster.clock.now, entropyHigh: 1, entropyLow: 1), acceptedAt: cluster.clock.now,
            reversePath: sender, recipients: [Recipient(mailbox: bob)], sizeOctets: 1,
            origin: Envelope.Origin(listener: "inside"))
        first.refused(
            Recipient(mailbox: bob), of: envelope, with: Reply(550, EnhancedStatus(5, 1, 1), "user unknown"))
        while !refuses(second), !Task.isCancelled { await Task.yield() }
        running.cancel()
        await running.value
        #expect(refuses(first))
    }

    @Test("a preview does not count as a refusal")
    func preview() async throws {
        let service = await node()
        try await order(.manual, on: service)
        #expect(refuses(service) && service.refusals.value == 0)
        service.countSuppressed(1)
        #expect(service.refusals.value == 1)
    }

    private func add(
        _ reason: Suppression.Reason, tenant: String? = nil, wasTransactional: Bool = false,
        to service: BounceService
    ) async throws {
        cluster.clock.advance(by: .seconds(1))
        let entry = service.entry(
            for: bob, reason, note: "seen", message: newID, tenant: tenant, wasTransactional: wasTransactional
        )
        _ = try await service.suppress([try #require(entry)])
    }

    @Test("a complaint spares transactional mail, unless it is about such mail", arguments: [true, false])
    func scope(wasTransactional: Bool) async throws {
        let (service, other) = (await node(), await node(1))
        try await add(.complaint, wasTransactional: wasTransactional, to: service)
        try await other.fetch(from: cluster[0].ownMember.id)
        let expected = wasTransactional ? SuppressionReplies.complained : SuppressionReplies.complainedOfBulk
        #expect([service, other].allSatisfy { $0.refusal(of: bob, sender: sender) == expected })
        #expect(try other.list.entry(for: ListAddress(bob))?.note == "seen")
    }

    @Test("a dead address gets no mail, whether it complained before or after", arguments: [true, false])
    func deadAndComplained(bouncesFirst: Bool) async throws {
        let service = await node()
        for reason: Suppression.Reason in bouncesFirst ? [.bounce, .complaint] : [.complaint, .bounce] {
            try await add(reason, to: service)
        }
        let entry = try #require(try service.list.entry(for: ListAddress(bob)))
        #expect(entry.scope == .all && entry.expires == nil)
    }

    @Test("a complaint that an earlier release has stored still stops all mail")
    func storedScope() async throws {
        let service = await node()
        let times = UInt64(cluster.clock.now.milliseconds).bigEndianOctets + UInt64(0).bigEndianOctets
        let record: [UInt8] = [2] + times + Array("bob@to.example\nfeedback: abuse\nID\n".utf8)
        let stored = try #require(Suppression(record: record))
        #expect(stored.record == record && MemoryLayout<Suppression.Stamp>.stride == 16)
        _ = try await service.change([stored]) { entry, _ in entry }
        try await add(.complaint, to: service)
        #expect(service.refusal(of: bob, sender: sender) == SuppressionReplies.complained)
    }

    @Test("a tenant's complaint does not hide the operator's entry")
    func operatorsEntry() async throws {
        let service = await node()
        try await add(.complaint, tenant: "acme", to: service)
        try await order(.manual, on: service)
        #expect(service.refusal(of: bob, sender: sender, tenant: "acme") == SuppressionReplies.added)
    }

    @Test(
        "a dead target enters only the list of the last owner that forwards to it",
        arguments: [nil, .provider, .tenant("acme")] as [MailOwner?], [["beta"], ["acme", "beta"]])
    func forward(from owner: MailOwner?, through tenants: [String]) async {
        let service = await node { $0.senders = ["beta.example"] }
        let aliases = tenants.map {
            RecipientPath.Step(
                Mailbox(localPart: "info", domain: Domain("\($0).example")), owner: .tenant($0))
        }
        var target = Recipient(mailbox: bob)
        target.approach = .init(sender: owner, aliases: aliases, receiver: nil)
        let envelope = Envelope(
            id: newID, acceptedAt: cluster.clock.now, reversePath: sender, recipients: [target],
            sizeOctets: 1,
            origin: Envelope.Origin(listener: "inside"))
        service.refused(target, of: envelope, with: Reply(550, EnhancedStatus(5, 1, 1), "user unknown"))
        await service.storeWaiting()
        let forwarder = ReversePath.mailbox(aliases[aliases.count - 1].address)
        #expect(service.refusal(of: bob, sender: forwarder, tenant: "beta")?.code == 550)
        #expect(service.list.count == 1)
    }

    @Test("a tenant that is added again has an empty list, and the provider can still read the old one")
    func sameName() async throws {
        let (store, oldID) = (MemoryQueue(), newID)
        func add(_ id: QueueID, to service: BounceService) async throws -> Int {
            let entry = service.entry(for: bob, .bounce, note: "", message: id, tenant: "acme")
            return try await service.suppress(entry.map { [$0] } ?? [])
        }
        #expect(try await add(oldID, to: node(store: store)) == 1)
        cluster.clock.advance(by: .seconds(1))
        let service = await node(store: store, removal: cluster.clock.now)
        let listed = try [false, true].map {
            try service.page(
                matching: nil, reason: nil, cursor: nil, limit: nil, tenant: "acme", withEarlierTenants: $0
            ).rows.count
        }
        #expect(listed == [0, 1] && service.refusal(of: bob, sender: sender, tenant: "acme") == nil)
        #expect(try await add(oldID, to: service) == 0)
        #expect(try await add(newID, to: service) == 1)
        #expect(service.refusal(of: bob, sender: sender, tenant: "acme")?.code == 550)
    }

    private func refuses(_ service: BounceService) -> Bool {
        service.refusal(of: bob, sender: sender)?.code == 550
    }

    private var newID: QueueID { QueueID(at: cluster.clock.now, entropyHigh: 0, entropyLow: 1) }

    private func bounce(from service: BounceService) -> [UInt8] {
        let fields = service.fields(for: newID, sender: sender, soleRecipient: bob) { nil }
        return "From: mailer-daemon@to.example\r\n\r\nUser unknown\r\n".utf8 + fields.flatMap(\.octets)
    }

    @Test("a bounce that another member reads suppresses the recipient on both, until the entry expires")
    func report() async throws {
        let (first, second) = (await node(0), await node(1))
        #expect(try await second.read(bounce(from: first), hasSender: false, id: newID))
        while !refuses(first), !Task.isCancelled { await Task.yield() }
        #expect(refuses(first) && refuses(second) && first.refusal(of: bob, sender: .null) == nil)
        #expect(events.lines.last?.contains(#""class":"invalid-recipient""#) == true)
        cluster.clock.advance(by: .seconds(180 * 86_400))
        #expect(!refuses(first))
        await first.list.dropObsolete(now: cluster.clock.now + .seconds(7200))
        #expect(first.list.count == 0)
        #expect(try first.list.entry(for: ListAddress(bob)) == nil)
    }

    @Test(
        "a report from behind another owner's alias names no target, and suppresses nobody",
        arguments: [true, false], [true, false])
    func hiddenTarget(isComplaint: Bool, hasOneAddress: Bool) async throws {
        let service = await node()
        let id = FeedbackID(
            message: newID, recipient: hasOneAddress ? "info@beta.example" : nil, tenant: "acme",
            hidesTargets: true)
        let type = isComplaint ? "feedback-report" : "delivery-status"
        let complaint = [
            "Feedback-Type: abuse", "User-Agent: private", "Original-Rcpt-To: <x@private.example>",
        ]
        let failure = [
            "Reporting-MTA: dns; private.example", "", "Final-Recipient: rfc822; x@private.example",
            "Action: failed",
            "Status: 5.1.1", "Diagnostic-Code: smtp; 550 5.1.1 x@private.example: user unknown",
        ]
        var lines = [
            "From: mailer-daemon@private.example",
            "Content-Type: multipart/report; report-type=\(type); boundary=b", "",
            "--b", "Content-Type: message/\(type)", "",
        ]
        lines += isComplaint ? complaint : failure
        lines += [
            "", "--b", "Content-Type: text/rfc822-headers", "", "CFBL-Feedback-ID: \(id.text(secret: [1]))",
            "", "--b--",
        ]
        #expect(
            try await service.read(Array(lines.joined(separator: "\r\n").utf8), hasSender: false, id: newID))
        let line = try #require(events.lines.last)
        #expect(line.contains(#""tenant":"acme""#) && line.contains("info@beta.example") == hasOneAddress)
        #expect(!line.contains("private") && service.list.count == 0)
    }

    @Test("a report does not undo a later removal, and does not shorten an entry")
    func replay() async throws {
        let service = await node()
        let old = bounce(from: service)
        try await order(.manual, on: service)
        _ = try await service.read(old, hasSender: false, id: newID)
        #expect(try service.list.entry(for: ListAddress(bob))?.reason == .manual)
        try await order(.removed, on: service)
        _ = try await service.read(old, hasSender: false, id: newID)
        #expect(!refuses(service))
        cluster.clock.advance(by: .seconds(1))
        _ = try await service.read(bounce(from: service), hasSender: false, id: newID)
        #expect(refuses(service))
    }

    @Test("if the store fails, the report is not accepted and nothing changes")
    func failedWrite() async {
        let store = MemoryQueue()
        let service = await node(store: store)
        store.fail(1, with: .full)
        await #expect(throws: StoreError.full) {
            try await service.read(bounce(from: service), hasSender: false, id: newID)
        }
        #expect(!refuses(service) && service.list.count == 0)
    }

    @Test("a refusal suppresses only a dead address in a foreign domain, for the configured senders")
    func refusals() async {
        let service = await node { $0.senders = ["from.example"] }
        let envelope = Envelope(
            id: newID, acceptedAt: cluster.clock.now, reversePath: sender, recipients: [], sizeOctets: 1,
            origin: .init(listener: "inside"))
        let unknown = Reply(550, EnhancedStatus(5, 1, 1), "No")
        service.refused(
            Recipient(mailbox: bob), of: envelope, with: Reply(550, EnhancedStatus(5, 2, 2), "Full"))
        service.refused(
            Recipient(mailbox: Mailbox(localPart: "a", domain: Domain("own.example"))), of: envelope,
            with: unknown)
        await service.storeWaiting()
        #expect(service.list.count == 0)
        for _ in 0...BounceService.backlogMost / 1000 {
            service.refused(Recipient(mailbox: bob), of: envelope, with: unknown)
        }
        await service.storeWaiting()
        #expect(refuses(service) && service.refusal(of: bob, sender: .mailbox(bob)) == nil)
    }

    @Test("the list applies after a restart, also before it is loaded")
    func restart() async throws {
        let store = MemoryQueue()
        try await order(.manual, on: await node(store: store))
        #expect(refuses(await node(store: store, loads: false)))
        #expect(refuses(await node(store: store)))
        #expect(!refuses(await node(store: store) { $0.suppresses = false }))
    }

    @Test("a member that was down gets additions and removals, in several batches")
    func catchingUp() async throws {
        let (first, second) = (await node(0), await node(1))
        try await order(.manual, on: first)
        cluster.setAlive(false, member: 1)
        let long = String(repeating: "x", count: 280)
        let many = (0..<Broadcast.batchOctets / 300).map { "\(long)\($0)@to.example" }
        #expect(try await order(.manual, many, on: first).unconfirmed == ["node2"])
        try await order(.removed, on: first)
        cluster.setAlive(true, member: 1)
        try await first.fetch(from: cluster[1].ownMember.id)
        #expect(refuses(second) && !refuses(first))
        try await second.fetch(from: cluster[0].ownMember.id)
        #expect(
            !refuses(second) && second.list.count == many.count && first.list.digests == second.list.digests)
    }

    @Test("a running member fetches what it has missed")
    func comparing() async throws {
        let (first, second) = (await node(0), await node(1))
        cluster.setAlive(false, member: 1)
        try await order(.manual, on: first)
        cluster.setAlive(true, member: 1)
        let running = Task { await second.run() }
        while !refuses(second), !Task.isCancelled { await Task.yield() }
        running.cancel()
        await running.value
        #expect(first.list.digests == second.list.digests)
    }

    @Test("a member with version 0.2.0 can send a record, compare the digests and read it back")
    func releasedCalls() async throws {
        let service = await node()
        func call(_ name: String, _ request: [UInt8]) async throws -> [UInt8] {
            try await cluster[1].call(name, on: cluster[0].ownMember.id, request, timeout: .seconds(600))
        }
        let entry = Suppression(
            ListAddress(bob), .manual, at: cluster.clock.now, expires: nil, note: "", origin: "")
        let batch = [0, UInt8(entry.record.count)] + entry.record
        #expect(try await call("suppress.put", batch).isEmpty && refuses(service))
        let (key, version) = (
            entry.address.key, try #require(Suppression.Stamp(record: entry.record)).version
        )
        let mixed = (key ^ version).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        var digests = [UInt64](repeating: 0, count: 4096)
        digests[Int(key >> 52)] = mixed.high ^ mixed.low
        let zero = [UInt8](repeating: 0, count: 8)
        #expect(try await call("suppress.digests", zero).words == digests)
        #expect(try await call("suppress.read", zero + digests.map { $0 == 0 ? 0 : 1 }) == zero + batch)
    }

    @Test("a record that is dated far ahead is ignored")
    func clockAhead() async {
        let (first, second) = (await node(0), await node(1))
        let later = cluster.clock.now + BounceService.clockLeadLongest
        let entry = Suppression(ListAddress(bob), .manual, at: later, expires: nil, note: "", origin: "")
        #expect(await first.broadcast.sendAndWait([entry.record]).isEmpty)
        #expect(!refuses(second))
    }

    @Test("a full list refuses new entries and says so, and a removal makes room")
    func full() async throws {
        let service = await node { $0.entriesMost = 1 }
        try await order(.manual, on: service)
        await #expect(throws: AdminProblem.self) { try await order(.manual, ["a@to.example"], on: service) }
        #expect(service.problems.count == 1)
        try await order(.removed, on: service)
        #expect(try await order(.manual, ["a@to.example"], on: service).changed == 1)
        await #expect(throws: AdminProblem.self) {
            try await order(.manual, ["a@to.example"], seconds: .max, on: service)
        }
    }

    @Test("a tenant that fills the list leaves room for the others, also after a restart")
    func fullForOneTenant() async throws {
        let store = MemoryQueue()
        var stored: [Int] = []
        for (round, tenant) in ["acme", "acme", "beta", nil, "acme", "gamma", "delta"].enumerated() {
            let list = SuppressionList(store: store)
            try list.load()
            let entries = try (0..<5).map {
                let address = try #require(ListAddress("u\(round).\($0)@to.example"))
                return Suppression(
                    address.of(tenant), .manual, at: Timestamp(seconds: 1), expires: nil, note: "", origin: ""
                )
            }
            stored.append(try await list.change(entries, countMost: 8) { entry, _ in entry }.records.count)
        }
        #expect(stored == [5, 3, 4, 2, 0, 1, 1])
        var all: [Suppression] = []
        try store.notes(under: []) { _, record in
            all += Suppression(record: record).map { [$0] } ?? []
            return true
        }
        let replica = SuppressionList(store: MemoryQueue())
        try replica.load()
        _ = try await replica.change(all, countMost: 8, isMerge: true) { entry, _ in entry }
        #expect(replica.count == 16)
        #expect(MemoryLayout<Suppression.Stamp>.stride == 16)
    }

    @Test("pages list each matching entry once")
    func pages() async throws {
        let service = await node()
        try await order(.manual, (0..<25).map { "u\($0)@to.example" } + ["u@other.example"], on: service)
        var (seen, cursor) = ([String](), String?.none)
        repeat {
            let page = try service.page(
                matching: "@to.example", reason: "manual", cursor: cursor, limit: "10")
            seen += page.rows.map(\.address)
            cursor = page.next
        } while cursor != nil
        #expect(seen.count == 25 && Set(seen).count == 25)
    }
}
