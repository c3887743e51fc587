import AdminProtocol
import BlockLists
import ClusterInterface
import ConfigurationSupport
import DNSRecords
import DNSResolution
import FilterValues
import Glibc
import MailValues
import MessageAnalysis
import NodeConfiguration
import OpenRelays
import Reputation
import SmallFiles
import Synchronization
import TestSupport
import Testing
import Timers

@testable import FilterService

/// The block of a single host.
private final class OneBlock: RelayBlocks {
    let state = Mutex(RelayBlockState.free)
    func relayState(of host: IPAddress) -> RelayBlockState { state.withLock { $0 } }
    func blockRelay(_: IPAddress, reason: String, since: Timestamp, lifetime: Duration) {
        state.withLock { $0 = .blockedHere }
    }
    func watchRelays(_ watcher: @escaping @Sendable (IPAddress, Duration) -> Void) {}
}

/// Both parts with the shipped catalogue. The client and the hop before it are in ZEN.
private struct ListNode {
    static let host = IPAddress("198.51.100.7")!
    static let files = ConfigurationFiles(
        inspect: { _ in .init(mode: 0o600) },
        read: { path, limit in
            path.hasPrefix(ShippedFiles.folder)
                ? ConfigurationFiles.system.read(path, limit)
                : Array((path.hasSuffix("/bad") ? "\nbad entry" : "").utf8)
        })

    let blocks = OneBlock()
    let resolver = ZoneResolver(asked: { if $0.hasPrefix("overloaded.") { _ = DNSOverload.report() } })
    let lists: ListPart
    let relays: OpenRelayPart
    var context = MailContext(receivedAt: Timestamp(seconds: 0))
    var known = CheckResult()
    var files = FileContents()

    static func text(_ settings: String) -> String {
        ConfigurationFixture.text("filter: {mode: on, rules: {mode: off}, model: {mode: off}, \(settings)}")
    }

    init(zen code: String = "127.0.0.4", dbl: String = "on", _ settings: String = "") async throws {
        var environment = FilterEnvironment { Timestamp(seconds: 0) }
        (environment.resolver, environment.cluster, environment.relayBlocks) = (
            resolver, FakeCluster()[0], blocks
        )
        lists = ListPart(environment)
        relays = OpenRelayPart(environment, lists: lists)
        let answers = [
            "2.0.0.127.zen": "127.0.0.2", "7.100.51.198.zen": code, "1.0.0.10.zen": code,
            "9.113.0.203.zen": "127.0.0.10",
            "dbltest.com.dbl": "127.0.1.2", "bad.example.dbl": "127.0.1.4",
            "shop.hacked.example.dbl": "127.0.1.102", "7.100.51.198.dbl": "127.0.1.2",
        ]
        resolver.change { zone in
            for (name, code) in answers {
                zone.addresses["\(name).spamhaus.org"] = IPAddress(code).map { [$0] }
            }
        }
        let text = Self.text(
            "lists: {defaults: false, timeout: 30s, dns: {zen: on, dbl: \(dbl)}}, \(settings)")
        let configuration = try ConfigurationFixture.parse(text, files: Self.files)
        lists.adopt(configuration)
        relays.adopt(configuration)
        await lists.test(lists.plan.clients)
        context.client = Self.host
        context.reversePath = .mailbox(Mailbox(localPart: "a", domain: Domain("sender.example")))
        context.recipients = [Mailbox(localPart: "bob", domain: Domain("us.example"))]
    }

    var isBlocked: Bool { blocks.relayState(of: Self.host).isBlocked }

    /// The findings, with "!" for a hard reason, and then the reasons of skipped checks.
    @discardableResult
    func receive(_ body: String = "", for recipient: String = "bob@alumni.example") async -> [String] {
        let text =
            "Received: from pc ([203.0.113.9]) by mx.relay.example with ESMTP for <\(recipient)>; x\r\n\r\n\(body)"
        let octets = MessageOctets(Array(text.utf8))
        var view = MessageView(octets)
        view.adopt(files)
        let message = ExaminedMessage(context: context, octets: octets, view: view)
        let parts: [any FilterPart] = [lists, relays]
        var result = known
        for part in parts { result.merge(await part.query(for: message)?() ?? CheckResult()) }
        for part in parts { part.examine(message, result: &result) }
        let action: FilterAction = result.findings.contains { $0.hardReason != nil } ? .reject : .accept
        for part in parts { part.decided(message, result: result, score: 0, actions: [action]) }
        return result.findings.map { $0.name + ($0.hardReason == nil ? "" : "!") }
            + result.skipped.map(\.reason)
    }
}

@Suite("Lists and open relays")
struct ListsAndRelaysTests {
    @Test(
        "a lasting overload defers mail unless the list is only watched, and pauses no list",
        arguments: ["on", "watch"])
    func overload(mode: String) async throws {
        let node = try await ListNode(dbl: mode)
        node.resolver.change { zone in
            for name in ["sender.example", "dbltest.com"] {
                zone.errors["\(name).dbl.spamhaus.org"] = .overloaded
            }
        }
        await node.lists.test(node.lists.plan.clients)
        let octets = MessageOctets(Array("Subject: x\r\n\r\n".utf8))
        let message = ExaminedMessage(context: node.context, octets: octets, view: MessageView(octets))
        for _ in 0..<30 {
            let result = await node.lists.query(for: message)?()
            #expect(result?.skipped.map(\.action) == [mode == "on" ? .tempfail : .accept])
        }
    }

    @Test("if the resolver stays overloaded, mail that looks relayed is deferred")
    func overloadedRelayCheck() async throws {
        var node = try await ListNode()
        node.context.recipients = [Mailbox(localPart: "bob", domain: Domain("overloaded.example"))]
        let text =
            "Received: from pc ([203.0.113.9]) by mx.relay.example with ESMTP for <bob@overloaded.example>; x\r\n\r\n"
        let octets = MessageOctets(Array(text.utf8))
        let message = ExaminedMessage(context: node.context, octets: octets, view: MessageView(octets))
        for _ in 0..<2 {
            let query = try #require(node.relays.query(for: message))
            let result = await Timeout.run(within: .zero, query)
            #expect(result.skipped.map(\.action) == [.tempfail])
        }
    }

    @Test("mail from another provider's home user gets no points for its first hop")
    func firstHop() async throws {
        #expect(try await ListNode(zen: "").receive() == [])
        var node = try await ListNode(zen: "127.0.0.10")
        node.context.forwarder = .v4(1)
        #expect(await node.receive() == [])
    }

    @Test("own users and private addresses get no points from host lists, but their links do")
    func ownClients() async throws {
        var node = try await ListNode(zen: "127.0.0.9")
        #expect(await node.receive("http://www.bad.example/") == ["list.zen.drop!", "list.dbl.phishing"])
        node.context.direction = .submission
        #expect(await node.receive("http://www.bad.example/") == ["list.dbl.phishing"])
        (node.context.direction, node.context.client) = (.incoming, IPAddress("10.0.0.1"))
        #expect(await node.receive() == [])
    }

    @Test("a list is asked about host names and addresses of links if it has them, also for a QR code")
    func linkHosts() async throws {
        var node = try await ListNode(zen: "")
        #expect(await node.receive("http://shop.hacked.example/") == ["list.dbl.abused"])
        #expect(await node.receive("http://hacked.example/ http://198.51.100.7/") == [])
        node.files.codes = [Array("https://bad.example/".utf8)]
        #expect(await node.receive() == ["list.dbl.phishing"])
        let other = try await ListNode(zen: "", dbl: "{host-names: false, link-addresses: true}")
        #expect(await other.receive("http://shop.hacked.example/") == [])
        #expect(await other.receive("http://198.51.100.7/") == ["list.dbl.spam"])
    }

    @Test("with the resolver cut off, the message shows what was not checked, and status shows why")
    func cutOff() async throws {
        let node = try await ListNode()
        node.resolver.change { $0.errors = $0.addresses.mapValues { _ in .temporary(detail: "") } }
        #expect(await node.receive() == ["no answer from DNS"])
        await node.lists.test(node.lists.plan.clients)
        #expect(node.lists.problems.map(\.what) == ["DNS lists zen, dbl not counted: no answer from DNS"])
    }

    @Test("a message with many links causes a limited number of queries")
    func manyLinks() async throws {
        let links = (0...MessageSubjects.domainsMost).map {
            "http://d\($0).example/ http://w3.org/ http://192.0.2.1/ "
        }
        #expect(
            try await ListNode(zen: "").receive(links.joined()) == [
                "2 domains after the first 20 were not looked up"
            ])
    }

    @Test("a mistake in the configuration is explained, and a key is not repeated")
    func mistakes() {
        let cases = [
            "dns: {a: {zone: dnsbl.sorbs.net}}": "sorbs.net was shut down",
            "dns: {zne: on}": "a shipped list: zen,",
            "dns: {a: {zone: s3cret.zen.dq.spamhaus.net}}": "key-file",
            "dns: {a: {zone: s3cret.example=127.0.0.2}}": "`codes`",
            "dns: {a: {zone: a.example, codes: 10.0.0.2}}": "expects an answer",
            "local: {a: {path: bad}}": "/etc/chappe/bad:2: ",
        ]
        for (settings, expected) in cases {
            let problems = ConfigurationFixture.problems(
                ListNode.text("lists: {\(settings)}"), files: ListNode.files
            ).joined()
            #expect(problems.contains(expected) && !problems.contains("s3cret"), "\(problems)")
        }
    }

    @Test("a changed file is read again, and an invalid one leaves the old entries")
    func changedFile() throws {
        try withFolder { folder in
            var list = LocalList(name: "own")
            list.path = folder + "/list"
            var watch = ListFileWatch(ListReplica(list, cluster: nil))
            let rows = try ["a.example", "a.example\nb.example", "<html>"].map { text in
                try SmallFile(list.path).replace(with: Array(text.utf8))
                for _ in 0..<2 { watch.poll(now: Timestamp(seconds: 0)) }
                return "\(watch.replica.row.entries ?? 0) \(watch.replica.row.state)"
            }
            #expect(rows == ["1 healthy", "2 healthy", "2 failing"])
        }
    }

    @Test("a file is read again after an error of the system")
    func readError() throws {
        try withFolder { folder in
            var list = LocalList(name: "own")
            list.path = folder + "/list"
            try Folder(list.path).create(owner: nil)
            var watch = ListFileWatch(ListReplica(list, cluster: nil))
            watch.poll(now: Timestamp(seconds: 0))
            watch.replica.update(nil, modified: nil)
            watch.poll(now: Timestamp(seconds: 0))
            #expect(watch.replica.row.state == .failing)
        }
    }

    @Test("a file that is dated ahead keeps the time of its first offer after a restart")
    func datedAhead() async throws {
        var list = LocalList(name: "own")
        list.path = "/tmp/chappe-list-\(UInt64.random(in: 0 ... .max))"
        try SmallFile(list.path).replace(with: Array("a.example".utf8))
        defer { unlink(list.path) }
        let cluster = FakeCluster(members: 2)
        for now in [100, 200].map({ Timestamp(seconds: $0) }) {
            var watch = ListFileWatch(ListReplica(list, cluster: cluster[0]))
            watch.poll(now: now)
            await watch.replica.synchronize(now: now)
            #expect(watch.replica.row.updatedAt?.timestamp == Timestamp(seconds: 100))
        }
    }

    @Test("a listed host that relays for a stranger is blocked, and the evidence is kept")
    func blocked() async throws {
        let node = try await ListNode()
        #expect(
            await node.receive(for: "bob@us.example") == ["list.zen.xbl", "relay.open!"] && node.isBlocked)
        #expect(node.relays.relays(nil).first?.reports.first?.signs.count == 2)
    }

    @Test(
        "the same message does not block an honest, protected or only watched host",
        arguments: [
            "spf", "list", "backup", "provider", "protected", "dns", "open-relays: {mode: watch}",
            "findings: {list.zen.xbl: watch}",
        ])
    func notBlocked(_ reason: String) async throws {
        var node = try await ListNode(reason.contains(":") ? reason : "")
        switch reason {
        case "spf": node.known.spfDomain = "sender.example"
        case "list": node.known.circumstances = .mailingList
        case "dns": node.known.skipped = [SkippedCheck("spf", reason: "timeout")]
        case "protected": node.blocks.state.withLock { $0 = .exempt }
        case "backup":
            node.resolver.change { zone in
                zone.mx["us.example"] = [MXRecord(preference: 20, exchange: "mx.partner.example")]
                zone.addresses["mx.partner.example"] = [ListNode.host]
            }
        case "provider":
            node.known.circumstances = .authenticated
            for _ in 0..<10 { await node.receive() }
            node.known.circumstances = []
        default: break
        }
        await node.receive(for: "bob@us.example")
        #expect(!node.isBlocked)
    }

    @Test(
        "a node confirms another member's report only with evidence of its own",
        arguments: ["127.0.0.4", "127.0.0.10", ""])
    func confirmation(_ code: String) async throws {
        let node = try await ListNode(zen: code)
        node.blocks.state.withLock { $0 = .reported }
        await node.relays.confirm(ListNode.host, until: Timestamp(seconds: 60))
        #expect(node.isBlocked == (code == "127.0.0.4"))
    }
}
