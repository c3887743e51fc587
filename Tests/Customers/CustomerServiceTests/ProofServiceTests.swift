import AdminProtocol
import Agreement
import ClusterInterface
import CustomerObjects
import CustomerSupport
import DNSRecords
import MailValues
import Services
import Synchronization
import TestSupport
import Testing
import Timers

@testable import CustomerService

@Suite("The search for the proofs of domains", .timeLimit(.minutes(10)))
struct ProofServiceTests {
    private static let name = "shop.example"
    private let cluster = FakeCluster(members: 2)
    private let resolver = ZoneResolver()

    /// The first member is the only delegate, and has added the unproved domain.
    private func running(_ body: ([CustomerService], [ProofService]) async -> Void) async throws {
        let clock: @Sendable () -> Timestamp = { [cluster] in cluster.clock.now }
        let nodes = try (0..<2).map { index in
            let store = MemoryQueue()
            let context = ServiceContext(
                store: store, cluster: cluster[index], events: EventCollector(), clock: clock)
            let agreement = try Agreement(
                store: store, cluster: cluster[index], .init(uptime: clock, clock: clock))
            let node = CustomerService(context, CustomerDirectory(clock: clock), agreement: agreement) {
                false
            }
            var delegation = Delegation(writer: cluster[0].ownMember.id, others: [])
            delegation.number = 1
            node.log.follow(delegation)
            return node
        }
        let proofs = nodes.map { ProofService($0, resolver: resolver, uptime: clock) }
        for (index, each) in proofs.enumerated() {
            each.adopt(names: ["mx\(index).relay.example"], addresses: [])
        }
        let tasks = nodes.map { node in Task { await node.run() } }
        await nodes[0].log.progress.wait(atMost: .seconds(200)) { nodes[0].log.isLeading }
        await set(.tenant, ["name": "acme"], nodes)
        await set(.domain, ["name": .text(Self.name), "tenant": "acme", "accepts": "any"], nodes)
        await body(nodes, proofs)
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }

    private func set(_ kind: ObjectKind, _ fields: CustomerFixture.Fields, _ nodes: [CustomerService]) async {
        _ = await nodes[0].change(
            [ObjectChange(kind, ObjectBody(fields))], by: CustomerFixture.provider, reason: "test")
        _ = await agreedProof(nodes)
    }

    private func agreedProof(_ nodes: [CustomerService]) async -> DomainProof? {
        await nodes[1].log.progress.wait(atMost: .seconds(200)) { nodes[1].log.head == nodes[0].log.head }
        return nodes[1].directory.record(.domain, Self.name)?.proof
    }

    private func point(to host: String) {
        resolver.change { $0.mx[Self.name] = [MXRecord(preference: 10, exchange: host)] }
    }

    private func round(_ proofs: ProofService) async {
        cluster.clock.advance(by: .seconds(100))
        await proofs.round()
    }

    @Test("the writer stores a proof for all members, and it stays when the DNS fails or changes")
    func scheduled() async throws {
        try await running { nodes, proofs in
            await round(proofs[0])
            #expect(await agreedProof(nodes) == .pending)
            #expect(await proofs[0].findings().map(\.severity) == [.ok])
            point(to: "mx0.relay.example")
            await round(proofs[0])
            #expect(await proofs[0].findings().isEmpty)
            resolver.change { $0.errors[Self.name] = .temporary(detail: "timeout") }
            await round(proofs[0])
            #expect(await proofs[0].findings().isEmpty)
            resolver.change { $0.errors = [:] }
            point(to: "mx.elsewhere.example")
            #expect(await proofs[0].findings().map(\.severity) == [.degraded])
            #expect(await agreedProof(nodes) == .mx)
        }
    }

    @Test("mail causes a check, also on a member that is no delegate")
    func causedByMail() async throws {
        try await running { nodes, proofs in
            let domain = Domain(Self.name)
            await proofs[1].pendingCheck(of: domain)?.value
            // On a busy machine, the client's wait can end before the check does.
            let check = proofs[1].state.withLock { $0.checks[Self.name]?.task }
            _ = await check?.value
            #expect(proofs[1].pendingCheck(of: domain) == nil)
            point(to: "mx1.relay.example")
            repeat {
                cluster.clock.advance(by: .seconds(100))
                await proofs[1].pendingCheck(of: domain)?.value
            } while await agreedProof(nodes) == .pending && !Task.isCancelled
            #expect(await agreedProof(nodes) == .mx)
        }
    }

    @Test(
        "a key signs once it is published and retires the older one, unless it is locked or waits for a person"
    )
    func startingKeys() async throws {
        try await running { nodes, proofs in
            let keys: [CustomerFixture.Fields] = [
                [:], ["use": "next"], ["use": "next", "whenPublished": true, "locked": true],
                ["use": "next", "whenPublished": true],
            ]
            let names = keys.indices.map { "s\($0)._domainkey." + Self.name }
            for (name, fields) in zip(names, keys) {
                await set(.key, fields.merging(["name": .text(name), "algorithm": "ed25519"]) { $1 }, nodes)
            }
            func records() -> [ObjectRecord] { names.compactMap { nodes[0].directory.record(.key, $0) } }
            await round(proofs[0])
            #expect(records().map(\.keyUse) == ["signs", "next", "next", "next"])
            for key in records() {
                resolver.change { $0.txt[key.name] = key.fields.list("record").map { Array($0.utf8) } }
            }
            await round(proofs[0])
            #expect(records().map(\.keyUse) == ["retired", "next", "next", "signs"])
            #expect(records().map { $0.fields.flag("locked") } == [false, false, true, false])
        }
    }

    @Test("a tenant checks only its own domains, and only a few at a time")
    func liveCheck() async throws {
        try await running { _, proofs in
            let setup = SetupService(proofs[0], resolver: resolver)
            func refusal(_ tenant: String?) async -> AdminProblem.Code? {
                do throws(AdminProblem) { _ = try await setup.records(of: Self.name, for: tenant) } catch {
                    return error.code
                }
                return nil
            }
            #expect(await refusal("acme") == nil)
            #expect(await refusal("beta") == .notFound)
            setup.running.withLock { $0["acme"] = SetupService.checksMost }
            #expect(await refusal("acme") == .unavailable)
            #expect(await refusal(nil) == nil)
        }
    }

    @Test("a published DKIM key proves only a domain that receives no mail")
    func publishedKey() async throws {
        try await running { nodes, proofs in
            let key = "s._domainkey." + Self.name
            await set(.key, ["name": .text(key), "algorithm": "ed25519"], nodes)
            let text = nodes[0].directory.record(.key, key)?.fields.text("record") ?? ""
            resolver.change { $0.txt[key] = [Array(text.utf8)] }
            await round(proofs[0])
            #expect(await agreedProof(nodes) == .pending)
            await set(.domain, ["name": .text(Self.name)], nodes)
            await round(proofs[0])
            #expect(await agreedProof(nodes) == .txt)
        }
    }

    @Test(
        "a record proves the domain only if it names this relay or this tenant",
        arguments: [
            ("192.0.2.25", "", ProofLookup.Outcome.found(.mx)), ("127.0.0.1", "", .absent),
            ("192.0.2.26", " \"Chappe-Proof=acme:1\"", .found(.txt)),
            ("192.0.2.26", "chappe-proof=beta:1", .absent),
        ])
    func records(address: String, text: String, outcome: ProofLookup.Outcome) async {
        point(to: "mail.shop.example")
        resolver.change {
            $0.addresses["mail.shop.example"] = IPAddress(address).map { [$0] }
            $0.txt[Self.name] = [Array(text.utf8)]
        }
        var lookup = ProofLookup(resolver, MailHosts(addresses: ["192.0.2.25", "127.0.0.1"]))
        #expect(await lookup.outcome(for: Self.name, record: "chappe-proof=acme:1") == outcome)
    }

    @Test("a domain with many MX records causes a limited number of lookups")
    func manyHosts() async {
        resolver.change {
            $0.mx[Self.name] = (1...99).map { MXRecord(preference: $0, exchange: "h\($0).example") }
        }
        var lookup = ProofLookup(resolver, MailHosts())
        _ = await lookup.outcome(for: Self.name, record: nil)
        #expect(resolver.questionCount == 1 + 2 * ProofLookup.hostsMost)
    }

    @Test("the waits double up to their limit, and a new domain goes before an import")
    func schedule() throws {
        var (schedule, now) = (ProofSchedule(), Timestamp(seconds: 0))
        schedule.add("a", now: now)
        for round in 0...ProofSchedule.doublingsMost + 2 {
            let due = try #require(schedule.nextDue)
            #expect(due - now == ProofSchedule.waitFirst * (1 << min(round, ProofSchedule.doublingsMost)))
            #expect(schedule.take(atMost: 9, now: now).isEmpty)
            now = due
            #expect(schedule.take(atMost: 9, now: now) == ["a"])
        }
        schedule.remove("a")
        #expect(schedule.nextDue == nil)
        for number in 0...1000 { schedule.add("\(number)", now: now) }
        schedule.remove("999")
        #expect(schedule.take(atMost: 2, now: now + ProofSchedule.waitFirst) == ["1000", "998"])
    }

    @Test("mail causes no check for a while, and for longer after a failure", arguments: [false, true])
    func pause(fails: Bool) async throws {
        if fails { resolver.change { $0.errors[Self.name] = .temporary(detail: "timeout") } }
        try await running { _, proofs in
            let domain = Domain(Self.name)
            while let check = proofs[0].pendingCheck(of: domain) { await check.value }
            cluster.clock.advance(
                by: (fails ? ProofService.pauseAfterFailure : ProofService.pause) - .milliseconds(1))
            #expect(proofs[0].pendingCheck(of: domain) == nil)
            cluster.clock.advance(by: ProofService.pauseAfterFailure)
            let check = proofs[0].pendingCheck(of: domain)
            #expect(check != nil)
            await check?.value
        }
    }

    @Test("one round checks a limited number of domains, and a finding names a limited number")
    func manyDomains() async throws {
        try await running { nodes, proofs in
            for number in 0..<ProofService.domainsPerSecond {
                await set(.domain, ["name": .text("d\(number).example"), "tenant": "acme"], nodes)
            }
            let hidden = ProofService.domainsPerSecond + 1 - ProofService.namesShown
            #expect("\(await proofs[0].findings())".contains("; and \(hidden) more"))
            await round(proofs[0])
            let left = proofs[0].state.withLock { $0.schedule.take(atMost: .max, now: cluster.clock.now) }
            #expect(left == [Self.name])
        }
    }

    @Test("a review stops at its time limit, and the next one continues")
    func reviewLimit() async throws {
        try await running { nodes, _ in
            let stamp = ObjectRecord.Stamp(version: 1, at: Timestamp(seconds: 1), by: "")
            nodes[0].directory.apply(
                (0...ProofService.reviewBatch).compactMap {
                    ObjectRecord(.init(.domain, "d\($0).example", tenant: nil), tenant: "acme", stamp, [:])
                })
            let slow = ProofService(nodes[0], resolver: resolver) { [resolver] in
                Timestamp(seconds: 0) + ProofService.reviewTime * resolver.questionCount
            }
            for count in [ProofService.reviewBatch, ProofService.reviewBatch + 1] {
                _ = await slow.findings()
                let reviewed = slow.state.withLock { $0.reviews.count }
                #expect(reviewed == count)
            }
        }
    }
}
