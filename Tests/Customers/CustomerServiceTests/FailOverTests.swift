import AdminProtocol
import Agreement
import ClusterInterface
import CustomerObjects
import MailValues
import Services
import TestSupport
import Testing

@testable import CustomerService

@Suite("The fail-over of the writer", .timeLimit(.minutes(10)))
struct FailOverTests {
    /// Members whose first one writes. Nothing runs in the background.
    private struct Group {
        let cluster: FakeCluster
        let ids: [NodeID]
        let services: [CustomerService]

        init(
            members: Int = 3, witnesses: Int = 0, delegates: [Int]? = nil, lasting: Duration? = nil
        ) async throws {
            let cluster = FakeCluster(members: members, witnesses: witnesses)
            let ids = cluster[0].voters.map(\.id)
            let clock: @Sendable () -> Timestamp = { cluster.clock.now }
            var delegation = Delegation(
                writer: ids[0], others: delegates?.map { ids[$0] } ?? [], coversAllMembers: delegates == nil,
                until: lasting.map { Moment(clock() + $0) })
            delegation.number = UInt64(clock().milliseconds)
            (self.cluster, self.ids) = (cluster, ids)
            services = try ids.indices.map { index in
                let store = MemoryQueue()
                return CustomerService(
                    ServiceContext(
                        store: store, cluster: cluster[index], events: EventCollector(), clock: clock),
                    CustomerDirectory(clock: clock),
                    agreement: try Agreement(
                        store: store, cluster: cluster[index], .init(uptime: clock, clock: clock))
                ) { false }
            }
            for service in services { service.log.follow(delegation) }
            await work()
        }

        subscript(index: Int) -> ObjectLog { services[index].log }

        var living: [Int] { ids.indices.filter { cluster[$0].ownMember.isAlive } }
        var writers: [Int] { living.filter { self[$0].isLeading } }

        func work(down: [Int] = []) async {
            for index in ids.indices { cluster.setAlive(!down.contains(index), member: index) }
            for log in repeatElement(living, count: 6).joined().map({ self[$0] }) {
                await log.agreement.step()
                await log.lead()
                await log.fetchIfAsked()
                for member in log.membersBehind { _ = await log.send(to: member) }
            }
        }

        /// Adds a tenant, and returns whether that is confirmed.
        func add(_ name: String, at writer: Int, reaching others: [Int]) async throws -> Bool {
            let record = try #require(
                ObjectRecord(
                    .init(.tenant, name, tenant: nil), tenant: name,
                    .init(version: 1, at: cluster.clock.now, by: ""), [:]))
            let (position, _) = try await self[writer].append(by: "", reason: "") { _, _ in ([record], true) }
            for other in others { _ = await self[writer].send(to: ids[other]) }
            return self[writer].isConfirmed(position)
        }

        func tenants(_ index: Int) -> [String] {
            self[index].directory.records(of: .tenant).map(\.name).sorted()
        }
    }

    @Test("the next writer fetches a change that it lacks, and the former writer confirms nothing more")
    func takesOver() async throws {
        let group = try await Group()
        #expect(try await group.add("a", at: 0, reaching: [2]))
        await group.work(down: [0])
        #expect(try await !group.add("late", at: 0, reaching: [1, 2]))
        #expect(try await group.add("b", at: 1, reaching: [2]))
        await group.work()
        #expect(group.writers == [1] && (0..<3).allSatisfy { group.tenants($0) == ["a", "b"] })
    }

    @Test("five members lose two, but never go on without both that have a change", arguments: [1, 4])
    func twoDown(second: Int) async throws {
        let group = try await Group(members: 5)
        #expect(group[0].appointment?.holders?.standbys.count == Standbys.countMost)
        #expect(try await group.add("a", at: 0, reaching: [second]) == (second == 1))
        await group.work(down: [0, second])
        #expect(group.writers == (second == 1 ? [] : [1]))
    }

    @Test("only a delegate takes over", arguments: [[], [2]])
    func restricted(others: [Int]) async throws {
        let group = try await Group(delegates: others)
        #expect(try await group.add("a", at: 0, reaching: [1, 2]))
        await group.work(down: [0])
        #expect(group.writers == others)
        #expect(group.services[1].problems.map(\.alert?.kind) == (others.isEmpty ? [.customers] : []))
    }

    @Test("one of two members writes alone with a witness, and the other then waits for it")
    func witness() async throws {
        let group = try await Group(members: 2, witnesses: 1)
        await group.work(down: [0])
        #expect(try await group.add("a", at: 1, reaching: []))
        await group.work(down: [1])
        #expect(group.writers.isEmpty)
        await group.work()
        #expect(group.tenants(0) == ["a"] && group.tenants(2).isEmpty && group[2].delegation == nil)
    }

    @Test("neither of two members writes alone without a witness", arguments: [0, 1])
    func pair(survivor: Int) async throws {
        let group = try await Group(members: 2)
        await group.work(down: [1 - survivor])
        await #expect(throws: AdminProblem.self) { try await group.add("a", at: survivor, reaching: []) }
    }

    @Test("a writer that leaves hands over, and its last change is confirmed by that")
    func handover() async throws {
        let group = try await Group()
        #expect(try await !group.add("a", at: 0, reaching: []))
        let position = group[0].head
        await group[0].retire()
        await group.work()
        #expect(group.writers == [1] && group.tenants(2) == ["a"] && group[0].isConfirmed(position))
    }

    @Test("a writer that stops gets its last change confirmed, and stores no further one")
    func stopping() async throws {
        let group = try await Group()
        #expect(try await !group.add("a", at: 0, reaching: []))
        await group[0].finishWriting()
        #expect(group[0].isConfirmed(group[0].head))
        await #expect(throws: AdminProblem.self) { try await group.add("b", at: 0, reaching: []) }
        await group.work(down: [0])
        #expect((0..<3).allSatisfy { group.tenants($0) == ["a"] })
    }

    @Test("a node that is still starting raises no alert about the writer", arguments: [false, true])
    func starting(isStarting: Bool) async throws {
        let group = try await Group()
        #expect(try await group.add("a", at: 0, reaching: [1, 2]))
        group[1].distrust(restoredAt: nil) { isStarting }
        await group.work(down: [0, 2])
        #expect(group.services[1].problems.map(\.alert?.kind) == (isStarting ? [] : [.customers]))
    }

    @Test("a restored standby does not prove that the dead writer has nothing newer")
    func restoredStandby() async throws {
        let group = try await Group()
        group[2].distrust(restoredAt: group.cluster.clock.now) { false }
        await group.work(down: [0])
        #expect(group.writers.isEmpty)
    }

    @Test("a member that has returned from a restore can take part in the next fail-over")
    func afterRestore() async throws {
        let group = try await Group()
        await group.work(down: [2])
        group[2].distrust(restoredAt: group.cluster.clock.now) { false }
        await group.work()
        await group.work(down: [0])
        #expect(group.writers == [1])
    }

    @Test("a list of delegates covers their replacements, and no other new member")
    func replacement() {
        let ids = FakeCluster(members: 3)[0].members.map(\.id)
        let delegation = Delegation(writer: ids[0], others: [])
        #expect(
            [[], [ids[1]], [ids[0]]].map { delegation.covers(ids[2], predecessors: $0) } == [
                false, false, true,
            ])
    }

    @Test(
        "the end of a delegation is an alert for 14 days before, unless the operator has ended it",
        arguments: [0, 13, 15])
    func ending(days: Int) async throws {
        let group = try await Group(delegates: [1], lasting: .seconds(days * 86_400))
        let alerts = group.services[2].problems.filter { $0.alert?.kind == .delegation }
        let advice = "renew it with `chappe delegate --for 365d --writer node1 --member node1 --member node2`"
        #expect(alerts.map(\.advice) == (days == 13 ? [advice] : []))
    }
}
