import Campaigns
import ClusterInterface
import ConfigurationSupport
import FilterValues
import Intake
import MailValues
import NodeConfiguration
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import FilterService

@Suite("Recognising campaigns in the filter")
struct CampaignPartTests {
    /// One node. Three spam messages make a campaign, and 5 points are spam.
    private final class Node: CampaignRegister {
        let cluster: FakeCluster
        private let store: MemoryQueue?
        private let observed = Mutex<[Fingerprint]>([])
        var reported: [Fingerprint] { observed.withLock { $0 } }

        init(_ cluster: FakeCluster = FakeCluster(), store: MemoryQueue? = nil) {
            (self.cluster, self.store) = (cluster, store)
        }

        func covers(_ fingerprints: [Fingerprint]) -> Bool {
            reported.contains { fingerprints.contains(where: $0.matches) }
        }

        func isInForce(_ fingerprint: Fingerprint) -> Bool { reported.contains(fingerprint) }
        func revokeAll() { observed.withLock { $0 = [] } }

        func observe(_ fact: CampaignFact, about fingerprint: Fingerprint, lifetime: Duration) {
            observed.withLock { $0.append(fingerprint) }
        }

        func filter(_ mode: String = "on", _ own: String = "mode: on", member: Int = 0) throws -> MailFilter {
            var environment = FilterEnvironment { [cluster] in cluster.clock.now }
            (environment.cluster, environment.campaigns, environment.store) = (cluster[member], self, store)
            let filter = MailFilter(environment, parts: [Scorer()], senders: SenderPart(environment))
            let text = """
                relay: {domains: {example.org: {recipients: any}}}
                routes: {example.org: {smarthost: "192.0.2.1:25"}}
                filter: {mode: \(mode), model: {mode: off}, campaigns: {messages: 3, \(own)},
                  thresholds: {incoming: {tag: 5}}}
                """
            filter.adopt(try ConfigurationFixture.parse(ConfigurationFixture.text(text)))
            return filter
        }
    }

    /// The HELO name is the score, and the domain known.test is a known sender.
    private final class Scorer: FilterPart {
        func adopt(_ configuration: Configuration) {}

        func examine(_ message: ExaminedMessage, result: inout CheckResult) {
            let points = message.context.helloName.flatMap { Double($0) } ?? 0
            result.findings.append(Finding("test.points", weight: points, evidence: "seen"))
            if message.context.reversePath?.description.contains("known.test") == true {
                result.circumstances.insert(.knownSender)
            }
        }
    }

    @discardableResult
    private func judge(
        _ filter: MailFilter, _ points: Double, from domain: String = "a.test",
        direction: MailDirection = .incoming, isBounce: Bool = false, link: String = "",
        account: String? = nil, field: String = "", body: String? = nil
    ) async -> Judgement {
        var context = MailContext(receivedAt: Timestamp(seconds: 1000))
        (context.helloName, context.direction, context.account) = ("\(points)", direction, account)
        context.reversePath = isBounce ? .null : .mailbox(Mailbox(written: "x@\(domain)")!)
        context.recipients = [Mailbox(written: "ann@example.org")!]
        let words = "abcdefgh".flatMap { first in "aeioulmn".map { "wo\(first)\($0)" } }
        let body = body ?? "Dear \(domain) \(words.joined(separator: " ")) \(link)"
        let text = "\(field)From: postmaster@\(domain)\r\n\r\n\(body)\r\n"
        return await filter.judge(MessageOctets(Array(text.utf8)), context)
    }

    @Test(
        "spam from three senders is reported once, if both modes are on",
        arguments: [
            ("on", "mode: on", 1, true), ("on", "wait: 5s", 0, true), ("watch", "mode: on", 0, true),
            ("on", "mode: off", 0, false),
        ])
    func modes(mode: String, own: String, reports: Int, hasFingerprints: Bool) async throws {
        let node = Node()
        let filter = try node.filter(mode, own)
        for number in 1...6 {
            let judgement = await judge(filter, 6, from: "sender\(number).test")
            #expect(judgement.fingerprints.map(\.kind) == (hasFingerprints ? [.similar] : []))
        }
        #expect(node.reported.count == reports)
    }

    @Test("the mail of one service, of known senders and bounces make no campaign")
    func spared() async throws {
        let node = Node()
        let filter = try node.filter()
        for number in 1...5 {
            await judge(filter, 6)
            let known = await judge(filter, 6, from: "\(number)known.test")
            #expect(known.isFromKnownSender && known.fingerprints.isEmpty)
            #expect(await judge(filter, 6, from: "host\(number).test", isBounce: true).fingerprints.isEmpty)
        }
        #expect(node.reported.isEmpty)
    }

    @Test(
        "a campaign of a link host or a structure holds no good mail, unless the operator orders it",
        arguments: [Fingerprint.Kind.links, .structure])
    func sharedWithGoodMail(kind: Fingerprint.Kind) async throws {
        let node = Node()
        let filter = try node.filter()
        func fingerprints(_ points: Double, _ name: String) async -> [Fingerprint] {
            await judge(
                filter, points, from: "\(name).test",
                field: kind == .links ? "" : "Content-Type: text/html\r\n",
                body: kind == .links
                    ? "https://calendly.com/\(name)" : String(repeating: "<br>", count: 50) + name
            ).fingerprints
        }
        for name in ["a", "b", "c"] { _ = await fingerprints(6, name) }
        let campaign = try #require(node.reported.first)
        #expect(campaign.kind == kind)
        for (points, name) in [(-0.4, "customer"), (2.4, "customer"), (0, "known")] {
            #expect(await !node.covers(fingerprints(points, name)))
        }
        #expect(await node.covers(fingerprints(2.5, "d")))
        #expect(await fingerprints(0, "customer").contains(where: campaign.orderedForms.contains))
    }

    @Test("links to our own site never count, and no link counts against our own clients' good mail")
    func links() async throws {
        let filter = try Node().filter()
        func counts(_ link: String, _ points: Double, _ direction: MailDirection) async -> Bool {
            await judge(filter, points, direction: direction, link: link).fingerprints.contains {
                $0.kind == .links
            }
        }
        #expect(await !counts("https://www.example.org/", 6, .incoming))
        #expect(await counts("https://www.partner.com/", 0, .incoming))
        #expect(await counts("https://www.partner.com/", 3, .submission))
        #expect(await !counts("https://www.partner.com/", 2, .submission))
    }

    @Test(
        "text does not count against an account's mail or an own client's reply, unless that is spam",
        arguments: [0, 4, 5.0])
    func footer(points: Double) async throws {
        let (filter, reply) = (try Node().filter(), "In-Reply-To: <1@b.test>\r\n")
        #expect(
            await judge(filter, points, direction: .submission, account: "ann").fingerprints.isEmpty
                == (points < 5))
        #expect(
            await judge(filter, points, direction: .outgoing, field: reply).fingerprints.isEmpty
                == (points < 5))
        #expect(await judge(filter, points, direction: .outgoing).fingerprints.count == 1)
        #expect(await judge(filter, points, field: reply).fingerprints.count == 1)
    }

    @Test("only doubtful incoming mail of strangers waits, in the first minute of its kind")
    func waiting() async throws {
        let node = Node()
        let filter = try node.filter()
        #expect(await judge(filter, 2.5).delay == .seconds(5))
        #expect(await judge(filter, 2.4).delay == nil)
        #expect(await judge(filter, 5).delay == nil)
        #expect(await judge(filter, 3, from: "known.test").delay == nil)
        #expect(await judge(filter, 3, direction: .submission).delay == nil)
        node.cluster.clock.advance(by: .seconds(59))
        #expect(await judge(filter, 3).delay == .seconds(5))
        node.cluster.clock.advance(by: .seconds(1))
        #expect(await judge(filter, 3).delay == nil)
        for own in ["mode: on, wait: 0s", "mode: watch"] {
            #expect(await judge(try Node().filter("on", own), 3).delay == nil)
        }
    }

    @Test(
        "a node repeats its report after a restart, unless it has expired or was revoked, or the mode is not on",
        arguments: [(47, false, "on", 1), (48, false, "on", 0), (0, true, "on", 0), (0, false, "watch", 0)])
    func restart(hours: Int, isRevoked: Bool, mode: String, reports: Int) async throws {
        func startAndStop(_ filter: MailFilter) async {
            let running = Task { await filter.campaigns.run() }
            running.cancel()
            await running.value
        }
        let (cluster, store) = (FakeCluster(), MemoryQueue())
        let (before, after) = (Node(cluster, store: store), Node(cluster, store: store))
        let filter = try before.filter()
        for domain in ["a.test", "b.test", "c.test"] { await judge(filter, 6, from: domain) }
        if isRevoked { before.revokeAll() }
        await startAndStop(filter)
        cluster.clock.advance(by: .seconds(hours * 3600))
        await startAndStop(try after.filter(mode))
        #expect(after.reported.count == reports)
    }

    @Test("a report in the first stored form opens")
    func storedForm() async throws {
        let (store, digest) = (MemoryQueue(), [UInt8](repeating: 3, count: 32))
        let value: [UInt8] = [
            0x08, 0x14, 0x10, 0x03, 0x18, 0x02, 0x20, 0x01, 0x28, 0xA0, 0xCB, 0xED, 0xC2, 0xB1, 0x34, 0x30,
            0x80, 0xA0, 0xF1, 0xC2, 0xB1, 0x34, 0x38, 0x01,
        ]
        try await store.commit([.note(key: Array("campaign/".utf8) + [0x03] + digest, value: value)])
        let (node, last) = (Node(), Timestamp(seconds: 1_800_000_000))
        await StoredReports(store: store, register: node).restore(lifetime: .seconds(60), now: last)
        #expect(node.reported == [Fingerprint(.similar, digest: digest)])
        let fact = CampaignFact(
            seen: 20, senders: 3, networks: 2, band: 1, first: last - .seconds(60), last: last,
            isCertain: true)
        #expect(CampaignFact(octets: value) == fact)
    }

    @Test("the messages of one node count on another")
    func shared() async throws {
        let cluster = FakeCluster(members: 2)
        let (first, second, call) = (Node(cluster), Node(cluster), "campaigns/sightings")
        let (batches, inbox) = AsyncStream<[UInt8]>.makeStream()
        cluster[1].answer(call) { batch, _ in
            inbox.yield(batch)
            return []
        }
        let sender = try first.filter()
        for domain in ["a.test", "b.test"] { await judge(sender, 6, from: domain) }
        let running = Task { await sender.campaigns.run() }
        let batch = await batches.first { _ in true }
        running.cancel()
        await running.value

        let receiver = try second.filter(member: 1)
        _ = try await cluster[0].call(call, on: cluster[1].ownMember.id, batch ?? [], timeout: .seconds(60))
        await judge(receiver, 6, from: "c.test")
        #expect(first.reported.isEmpty && second.reported.count == 1)
    }
}
