import AdminProtocol
import Agreement
import ClusterInterface
import CustomerObjects
import MailValues
import QueueEngine
import Services
import TestSupport
import Testing
import Timers

@testable import CustomerService

@Suite("The log of the customer objects", .timeLimit(.minutes(10)))
struct CustomerServiceTests {
    private static let author = ChangeAuthor(name: "anna", role: .administrator, tenant: nil)
    private let cluster = FakeCluster(members: 3)
    private let stores = [MemoryQueue(), MemoryQueue(), MemoryQueue()]

    private func node(
        _ index: Int, delegates: [Int] = [0, 1], kinds: [ObjectKind]? = nil, order: UInt64 = 1
    ) -> CustomerService {
        let clock: @Sendable () -> Timestamp = { [cluster] in cluster.clock.now }
        let context = ServiceContext(
            store: stores[index], cluster: cluster[index], events: EventCollector(), clock: clock)
        // The agreement never runs, as in a cluster with a member of version 0.3.0.
        let agreement = try! Agreement(
            store: stores[index], cluster: cluster[index], .init(uptime: clock, clock: clock))
        let service = CustomerService(context, CustomerDirectory(clock: clock), agreement: agreement) {
            false
        }
        let ids = delegates.map { cluster[$0].ownMember.id }
        var delegation = Delegation(writer: ids[0], others: ids, kinds: kinds)
        delegation.number = order
        service.log.follow(delegation)
        return service
    }

    private func add(
        _ kind: ObjectKind = .tenant, _ names: String..., fields: [String: ObjectBody.Value] = [:],
        at node: CustomerService,
        token: String? = nil
    ) async -> [AdminProblem.Code?] {
        let changes = names.map { ObjectChange(kind, ObjectBody(fields.merging(["name": .text($0)]) { $1 })) }
        return await node.change(changes, by: Self.author, token: token, reason: "test").map(\.problem?.code)
    }

    private func running(_ nodes: [CustomerService], _ body: () async -> Void) async {
        let tasks = nodes.map { node in Task { await node.run() } }
        await nodes[0].log.progress.wait(atMost: .seconds(200)) { nodes[0].log.isLeading }
        await body()
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }

    /// The first of `holders` begins a term and adds a tenant, and the others fetch it.
    private func write(_ name: String, on holders: [Int], delegates: [Int], order: UInt64 = 1) async throws {
        let nodes = (0..<3).map { node($0, delegates: delegates, order: order) }
        let record = try tenant(name)
        await nodes[holders[0]].log.lead()
        _ = try await nodes[holders[0]].log.append(by: "", reason: "") { _, _ in ([record], true) }
        for index in holders { try await nodes[index].log.fetch(from: cluster[holders[0]].ownMember.id) }
    }

    private func tenant(_ name: String) throws -> ObjectRecord {
        try #require(
            ObjectRecord(
                .init(.tenant, name, tenant: nil), tenant: name,
                .init(version: 1, at: cluster.clock.now, by: ""), [:]))
    }

    @Test(
        "an empty writer waits for the member with the customers, which is down or lacks the order",
        arguments: [false, true])
    func shorterLog(isDown: Bool) async throws {
        try await write("a", on: [0], delegates: [0])
        let nodes = [node(0, delegates: [0])] + [1, 2].map { node($0, delegates: [2, 1, 0], order: 2) }
        cluster.setAlive(!isDown, member: 0)
        await nodes[2].log.lead()
        #expect(!nodes[2].log.isLeading)
        cluster.setAlive(true, member: 0)
        nodes[0].log.follow(nodes[2].log.delegation)
        await nodes[2].log.lead()
        #expect(nodes[2].log.isLeading && nodes[2].directory.count(of: .tenant) == 1)
    }

    @Test(
        "two of three delegates begin without the writer, unless it wrote alone in a later term",
        arguments: [false, true])
    func absentWriter(hasLaterTerm: Bool) async throws {
        try await write("a", on: [0, 1, 2], delegates: [0, 1, 2])
        if hasLaterTerm { try await write("b", on: [0], delegates: [0], order: 2) }
        let nodes = (0..<3).map { node($0, delegates: [2, 1, 0], order: 3) }
        cluster.setAlive(false, member: 0)
        await nodes[2].log.lead()
        #expect(nodes.map(\.log.isLeading) == [false, false, !hasLaterTerm])
    }

    @Test("objects that another term replaces are kept and reported, until they return or are discarded")
    func replaced() async throws {
        var store = LogStore(stores[0], CustomerDirectory { Timestamp(seconds: 0) })
        let (records, term) = (try ["a", "b", "c"].map(tenant), LogPosition.Term(order: 2, round: 1))
        try await store.replace(with: records, at: LogPosition(.init(order: 1, round: 1), 5))
        try await store.replace(with: [records[0]], at: LogPosition(term, 2))
        #expect(node(0).log.stored.replaced.values.map(\.name).sorted() == ["b", "c"])
        #expect(node(0).problems.map(\.severity) == [.degraded])
        try await store.append([LogEntry(LogPosition(term, 3), at: cluster.clock.now, records: [records[1]])])
        try await store.replace(with: [], at: LogPosition(term, 9))
        #expect(node(0).log.stored.replaced.values.map(\.name) == ["c"])
        try await store.discardReplaced()
        #expect(node(0).problems.isEmpty)
    }

    @Test("objects that a restore undoes are kept until the member has caught up")
    func undoneByRestore() async throws {
        try await write("a", on: [0, 1], delegates: [0])
        try await write("b", on: [0], delegates: [0])
        #expect(try await CustomerService.keepReplaced(of: stores[0], in: stores[1]).replacedCount == 1)
        let (writer, restored) = (node(0), node(1))
        #expect(restored.log.stored.replaced.values.map(\.name) == ["b"] && restored.log.awaitsImport)
        try await restored.log.fetch(from: cluster[0].ownMember.id)
        #expect(restored.log.stored.replaced.isEmpty && restored.log.head == writer.log.head)
        #expect(!restored.log.awaitsImport)
    }

    @Test("an undo offers no old object, also if the logs have no common entry any more")
    func undoAfterManyChanges() async throws {
        let (now, term) = (cluster.clock.now, LogPosition.Term(order: 1, round: 1))
        var logs = stores.prefix(2).map { LogStore($0, CustomerDirectory { now }) }
        try await logs[0].replace(with: [try tenant("removed")], at: LogPosition(term, 5))
        try await logs[1].replace(with: [], at: LogPosition(term, 20_000))
        try await logs[1].append([
            LogEntry(LogPosition(term, 20_001), at: now + .seconds(60), records: [try tenant("later")])
        ])
        let newer = try await CustomerService.keepReplaced(of: stores[0], in: stores[1])
        #expect(newer.replacedCount == 0 && newer.removals.isEmpty)
    }

    @Test(
        "a second restore lists a removal that the first one has taken out of the log",
        arguments: [false, true])
    func removalBeforeTwoRestores(isCreatedAgain: Bool) async throws {
        let (term, gone) = (LogPosition.Term(order: 1, round: 1), try tenant("gone"))
        var logs = stores.map { LogStore($0, CustomerDirectory { Timestamp(seconds: 0) }) }
        var entries = [[try tenant("a")], [gone], [gone.removal]].enumerated().map {
            LogEntry(LogPosition(term, UInt64($0 + 1)), at: cluster.clock.now, records: $1)
        }
        try await logs[0].append(entries)
        try await logs[1].append([entries[0]])
        cluster.clock.advance(by: .seconds(1))
        entries.append(LogEntry(LogPosition(term, 4), at: cluster.clock.now, records: [try tenant("gone")]))
        try await logs[2].append(Array(entries.prefix(isCreatedAgain ? 4 : 2)))
        #expect(try await CustomerService.keepReplaced(of: stores[0], in: stores[1]).removals.isEmpty)
        let second = try await CustomerService.keepReplaced(of: stores[1], in: stores[2])
        #expect(second.removals == (isCreatedAgain ? [] : ["tenant gone with its objects"]))
    }

    @Test(
        "an erasure outlives a restore, and reaches the members unless they are another cluster",
        arguments: [false, true])
    func erasureAfterRestore(joinsAnother: Bool) async throws {
        try await write("a", on: [0, 1, 2], delegates: [0])
        let (present, now) = (MemoryQueue(), cluster.clock.now)
        var log = LogStore(present, CustomerDirectory { now })
        let records = ["a", "late"].compactMap {
            Erasure(ErasureSubject(address: nil, tenant: $0), key: "key", at: now).record(number: 9)
        }
        try await log.replace(with: records, at: LogPosition(.init(order: 1, round: 1), 9))
        let foreign = try await CustomerService.keepReplaced(of: present, in: stores[0], isOfOtherNode: true)
        #expect(foreign.erasureCount == 0)
        let newer = try await CustomerService.keepReplaced(of: present, in: stores[0])
        #expect(newer.erasureCount == 1 && newer.removals == ["tenant a with its objects"])
        #expect(newer.unerasedTenants == ["a"])
        let nodes = (0..<3).map { node($0, delegates: [0]) }
        #expect(nodes.map(\.erasures.isEmpty) == [false, true, true])
        if joinsAnother {
            try await nodes[0].log.inTurn { try await $0.replace(with: [], at: LogPosition()) }
            try await nodes[0].enter("another", isFounding: false)
            #expect(nodes[0].erasures.isEmpty)
        } else {
            await nodes[0].log.lead()
            try await nodes[1].log.fetch(from: cluster[0].ownMember.id)
            #expect(["a", "late"].map(nodes[1].erasures.current.time(ofTenant:)) == [nil, now])
        }
        #expect(node(0).log.stored.keptErasures.isEmpty)
    }

    @Test("an acknowledged change is on a second disk, and a wrong one is refused alone")
    func confirmed() async {
        let nodes = (0..<3).map { node($0) }
        await running(nodes) {
            #expect(await add(.tenant, "a", "no name", "b", at: nodes[1]) == [nil, .badRequest, nil])
        }
        #expect(node(1).directory.records(of: .tenant).map(\.name).sorted() == ["a", "b"])
    }

    @Test("after a restore, the writer waits for all members")
    func restored() async throws {
        try await write("a", on: [0, 1, 2], delegates: [0, 1])
        let nodes = (0..<3).map { node($0) }
        nodes[0].log.distrust(restoredAt: cluster.clock.now) { false }
        cluster.setAlive(false, member: 2)
        await nodes[0].log.lead()
        #expect(!nodes[0].log.isLeading)
        cluster.setAlive(true, member: 2)
        await nodes[0].log.lead()
        #expect(nodes[0].log.isLeading && !nodes[0].log.mayBeOld(nodes[0].log.stored))
    }

    @Test("a member without a delegation can pass on only a request with a token")
    func undelegated() async {
        let (nodes, secret) = (
            (0..<3).map { node($0, kinds: [.tenant, .token]) }, String(repeating: "s", count: 32)
        )
        await running(nodes) {
            #expect(
                await add(
                    .token, "t", fields: ["role": .text("administrator"), "secret": .text(secret)],
                    at: nodes[0]) == [nil])
            #expect(await add(.tenant, "a", at: nodes[2]) == [.forbidden])
            #expect(await add(.tenant, "a", at: nodes[2], token: "guessed") == [.forbidden])
            #expect(await add(.tenant, "a", at: nodes[2], token: secret) == [nil])
            #expect(await add(.domain, "a.example", at: nodes[0]) == [.forbidden])
        }
    }

    @Test("no member takes changes from one that only claims to be the writer")
    func forged() async throws {
        let (honest, forger) = ([node(0), node(1)], node(2, delegates: [2]))
        var store = LogStore(stores[2], forger.directory)
        let record = try #require(
            ObjectRecord(
                .init(.tenant, "evil", tenant: nil), tenant: "evil",
                .init(version: 1, at: cluster.clock.now, by: ""), [:]))
        let entry = LogEntry(
            LogPosition(.init(order: 1, round: 9), 1), at: cluster.clock.now, records: [record])
        try await store.append([entry])
        let restarted = node(2, delegates: [2])
        for other in honest {
            let id = other.log.cluster.ownMember.id
            let (answer, _) = try await restarted.log.call(
                .push, on: id, .init(term: entry.position.term, after: LogPosition()), [entry.octets])
            try await other.log.fetch(from: cluster[2].ownMember.id)
            #expect(!answer.isAccepted && other.directory.isEmpty)
        }
    }

    @Test("the store refuses a downgrade as long as a domain has a field that 0.3.0 would ignore")
    func downgrade() async throws {
        let steps = [
            ("a", "digest", false), ("a", "verify", true), ("b", "ldap", true), ("a", "digest", true),
            ("c", "digest", true), ("b", "digest", false),
        ]
        for (name, field, expected) in steps {
            var store = LogStore(stores[0], CustomerDirectory { Timestamp(seconds: 0) })
            let (number, now) = (store.state.head.number + 1, cluster.clock.now)
            let record = try #require(
                ObjectRecord(
                    .init(.domain, name, tenant: nil), tenant: nil, .init(version: number, at: now, by: ""),
                    [field: ["true"]]))
            try await store.append([
                LogEntry(LogPosition(.init(order: 1, round: 1), number), at: now, records: [record])
            ])
            var isSet = false
            try stores[0].notes(under: DowngradeGuard.key) { _, _ in
                isSet = true
                return false
            }
            #expect(isSet == expected, "\(name) \(field)")
        }
    }

    @Test("without the writer or a second delegate, a change is refused at once")
    func alone() async {
        let nodes = (0..<3).map { node($0) }
        await running(nodes) {
            cluster.setAlive(false, member: 1)
            #expect(await add(.tenant, "a", at: nodes[0]) == [.unavailable])
            cluster.setAlive(true, member: 1)
            cluster.setAlive(false, member: 0)
            #expect(await add(.tenant, "a", at: nodes[1]) == [.unavailable])
        }
        #expect(nodes.allSatisfy { $0.directory.isEmpty })
    }

    @Test(
        "the store keeps a limited number of changes, and a member that lacks older ones copies all objects")
    func copying() async throws {
        var store = LogStore(stores[0], CustomerDirectory { Timestamp(seconds: 0) })
        let now = cluster.clock.now
        try await store.append(
            (1...LogStore.entriesKept + 5).map { number in
                let record = ObjectRecord(
                    .init(.tenant, "t\(number % 7)", tenant: nil), tenant: nil,
                    .init(version: number, at: now, by: ""), [:])
                return LogEntry(LogPosition(.init(order: 1, round: 1), number), at: now, records: [record!])
            })
        let (writer, late) = (node(0), node(1))
        #expect(writer.log.stored.entries(after: LogPosition()) == nil)
        try await late.log.fetch(from: cluster[0].ownMember.id)
        #expect(late.log.head == writer.log.head && late.directory.count(of: .tenant) == 7)
    }
}
