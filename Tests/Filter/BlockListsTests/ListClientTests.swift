import ClusterInterface
import DNSRecords
import FilterValues
import MailValues
import Synchronization
import TestSupport
import Testing

@testable import BlockLists

/// A DNS list whose answer to a name is computed: addresses with spaces between them, or "timeout".
private final class ListServer: DNSResolver {
    let answer = Mutex<@Sendable (String) -> String>({ $0.hasPrefix("2.0.0.127.") ? "127.0.0.2" : "" })

    func addressesV4(_ name: String) async throws(DNSError) -> DNSAnswer<IPAddress> {
        let text = answer.withLock { $0(name) }
        if text == "timeout" { throw .temporary(detail: "DNS lookup of \(name) timed out") }
        return DNSAnswer(
            values: text.split(separator: " ").compactMap { IPAddress($0) }, isSecure: false,
            timeToLive: .seconds(900))
    }
    func prefetch(listed names: [String]) -> Bool { names.count == 1 }
    func areUnlisted(_ names: [String], within limit: Duration) -> [Bool] {
        names.map { name in answer.withLock { $0(name).isEmpty } }
    }
    func mx(_ name: String) throws(DNSError) -> DNSAnswer<MXRecord> { throw .badName }
    func addressesV6(_ name: String) throws(DNSError) -> DNSAnswer<IPAddress> { throw .badName }
    func names(of address: IPAddress) throws(DNSError) -> DNSAnswer<String> { throw .badName }
    func txt(_ name: String) throws(DNSError) -> DNSAnswer<[UInt8]> { throw .badName }
}

@Suite("DNS lists")
struct ListClientTests {
    private let server = ListServer()
    private let cluster = FakeCluster(members: 2)

    private func client(_ member: Int = 0, limit: Int? = nil) -> ListClient {
        var list = DNSList(name: "bl")
        (list.zone, list.key, list.dailyLimit) = ("bl.example", DNSList.Key("secret"), limit)
        list.refusals = [AnswerCode("127.0.0.1")!]
        for (name, code, weight) in [
            ("spam", "127.0.0.2-3", 4.0), ("proxy", "bit 8", 4), ("good", "127.0.*.64", -1),
        ] {
            var answer = DNSList.Answer(finding: name)
            (answer.codes, answer.listing.weight) = ([AnswerCode(code)!], weight)
            list.answers.append(answer)
        }
        var settings = ListClient.Settings()
        settings.knownGood = [IPAddress("203.0.113.25")!]
        return ListClient(list, settings: settings, resolver: server, cluster: cluster[member]) { [cluster] in
            cluster.clock.now
        }
    }

    /// Returns which clients ran a test.
    @discardableResult
    private func tick(_ clients: ListClient..., after time: Duration = .zero) async -> [Bool] {
        cluster.clock.advance(by: time)
        var tested: [Bool] = []
        for client in clients {
            tested.append(client.synchronize())
            if tested.last == true { client.record(test: await client.test()) }
        }
        return tested
    }

    @Test("a prefetch counts as one query with the later lookup, and as none if the resolver is busy")
    func prefetch() async throws {
        let client = client()
        ListClient.prefetch([(client, .host(.v4(1))), (client, .host(.v4(2)))])
        ListClient.prefetch([(client, .host(.v4(3)))])
        #expect(client.row.queriesToday == 1)
        _ = try await client.hits(for: .host(.v4(3)))
        #expect(client.row.queriesToday == 1)
    }

    private func lookup(_ client: ListClient, _ host: UInt32 = 0xC633_6407) async -> String {
        do {
            return try await client.hits(for: .host(.v4(host))).map(\.listing.name).joined(separator: " ")
        } catch { return "\(error)" }
    }

    @Test("answers are read by their codes, and no error names the key")
    func codes() async {
        let cases = [
            "": "", "127.0.0.3": "spam", "127.0.0.2 127.0.0.24": "spam proxy", "127.0.9.64": "good",
            "127.0.0.2 127.0.0.4": "answers with the unknown code 127.0.0.4",
            "192.0.2.8": "answers with the unknown code 192.0.2.8", "timeout": "no answer from DNS",
            "127.0.0.1": "\(ListFault.refused(.v4(0x7F00_0001)))",
        ]
        for (answer, expected) in cases {
            server.answer.withLock { $0 = { $0 == "7.100.51.198.secret.bl.example" ? answer : "" } }
            #expect(await lookup(client()) == expected)
        }
        #expect(!"\(client().list)".contains("secret"))
    }

    @Test("a batch counts each miss as one query, and leaves the hits open")
    func batch() async {
        let client = client()
        let hosts: [UInt32] = [0xC633_6407, 0x7F00_0002, 0xC633_6407, 0xC633_6408]
        let misses = await ListClient.misses(
            among: hosts.map { (client, .host(.v4($0))) }, within: .seconds(1))
        #expect(misses.map { try? $0?.get().count } == [0, nil, 0, 0])
        #expect(await lookup(client) == "")
        #expect(client.state.withLock { $0.queries.own } == 2)
    }

    @Test("the health test finds each kind of broken list")
    func health() async {
        let cases: [(prefix: String, answer: String, fault: ListFault?)] = [
            ("7.", "127.0.0.2", nil), ("", "", .empty(.host(.v4(0x7F00_0002)))),
            ("", "127.0.0.2", .listsEverybody),
            ("", "127.255.255.254", .refused(.v4(0x7FFF_FFFE))), ("", "timeout", .noAnswer),
            ("25.113.", "127.0.0.2", .listsGoodHost(.v4(0xCB00_7119))),
            ("1.2.0.192.", "127.0.0.64", .listsEverybody),
        ]
        for (prefix, answer, fault) in cases {
            server.answer.withLock {
                $0 = { $0.hasPrefix(prefix) ? answer : $0.hasPrefix("2.0.0.127.") ? "127.0.0.2" : "" }
            }
            #expect(await client().test() == fault)
        }
    }

    @Test(
        "a list that begins to list everybody between two tests gives no hit, also not from the DNS cache later"
    )
    func canary() async {
        let client = client()
        await tick(client)
        server.answer.withLock { $0 = { $0.hasPrefix("1.0.0.127.") ? "" : "127.0.0.2" } }
        #expect(await lookup(client) == "lists everybody" && client.obstacle() == .listsEverybody)
        server.answer.withLock {
            $0 = { $0.hasPrefix("2.0.0.127.") || $0.hasPrefix("7.100.") ? "127.0.0.2" : "" }
        }
        await tick(client, after: client.settings.testInterval)
        #expect(await lookup(client) == "lists everybody" && client.obstacle() == nil)
    }

    @Test("one member tests for all, and another takes over if it stops")
    func sharedHealth() async {
        let (first, second) = (client(0), client(1))
        #expect(await tick(second) == [false] && second.obstacle() == .untested)
        #expect(await tick(first, second) == [true, false] && second.obstacle() == nil)
        server.answer.withLock { $0 = { _ in "timeout" } }
        #expect(
            await tick(first, second, after: .seconds(300)) == [true, false] && second.obstacle() == .noAnswer
        )
        #expect(await tick(first, after: TestSchedule.retryInterval) == [true])
        await tick(second, after: .seconds(3600))
        #expect(await tick(second, after: TestSchedule.takeoverDelay) == [true])
    }

    @Test("a node whose own resolver is cut off stops waiting for the list")
    func timeouts() async {
        let client = client()
        await tick(client)
        server.answer.withLock { $0 = { _ in "timeout" } }
        for _ in 0..<ListClient.timeoutsInRowMost { _ = await lookup(client) }
        #expect(client.obstacle() == .noAnswer)
    }

    @Test("the queries of all members count against the limit, across a restart, until the next day")
    func limit() async {
        let (first, second) = (client(0, limit: 100), client(1, limit: 100))
        await tick(first, second)
        for host: UInt32 in 0..<150 { _ = await lookup(second, host / 2) }
        await tick(second, first, after: QueryCount.publishInterval)
        #expect(first.row.queriesToday == 80 && first.obstacle() == nil && first.fault == .nearLimit)
        let restarted = client(1, limit: 100)
        await tick(restarted)
        for host: UInt32 in 0..<20 { _ = await lookup(restarted, host) }
        #expect(restarted.obstacle() == .overLimit)
        await tick(first, restarted, after: QueryCount.day)
        #expect(restarted.fault == nil)
    }

    @Test("the table of recent lookups is bounded")
    func bounded() {
        let client = client()
        for host in 0...UInt32(ListClient.recentMost) { _ = client.beginLookup(of: .host(.v4(host))) }
        #expect(client.state.withLock { $0.recent.count } == 1)
    }

    @Test("a jump or an end of the hits is a fault until the usual rate returns")
    func hitRate() {
        var rate = HitRate()
        let faults = [20, 45, 100, 100, 20, 0, 0, 20].map { percent in
            for number in 0..<HitRate.windowAnswers { rate.count(isHit: 99 - number % 100 < percent) }
            return rate.fault
        }
        #expect(faults == [nil, nil, .hitRateJumped, .hitRateJumped, nil, nil, .hitsStopped, nil])
    }

    @Test("a mail address is queried by the SHA-1 of its canonical form")
    func addresses() {
        let name = client().list.queryName(ListSubject("A.B+tag@GoogleMail.com")!)
        #expect(name == "f9dd041bcea08ab0e3f65783dd04990691e2f4a2.secret.bl.example")
    }
}
