import AdminProtocol
import BlockLists
import ClusterInterface
import DNSRecords
import MailValues
import SourceAddresses
import Synchronization
import TestSupport
import Testing

@testable import SourceWatch

@Suite("The watch over source addresses")
struct SourceWatchTests {
    @Test("one member asks, and after its second answer no member uses the address")
    func listing() async {
        let fixture = WatchFixture()
        fixture.list(3)
        fixture.zone { $0.txt["3.2.0.192.bl.example"] = [Array("spam\u{1B} seen".utf8)] }
        await fixture.run(3)
        #expect(fixture.unused().isEmpty)
        await fixture.run(1)
        #expect((0..<3).map(fixture.unused) == [[3], [3], [3]])
        await fixture.run(120, step: 5)
        #expect(fixture.resolvers.map { $0.questionCount > 0 } == [true, false, false])
        #expect(fixture.problems() == ["degraded: source addresses on a block list: 192.0.2.3"])
        let row = fixture.watches[2].overview.addresses[2]
        #expect(row.state == .listed && row.node == "node2")
        #expect(row.listings.map { [$0.text, $0.removal] } == [["spam? seen", "https://bl.example/remove"]])
    }

    @Test(
        "status warns before the limit of watched domains, and beyond it",
        arguments: [
            (9, nil), (10, "10 domains, and at most 10 can be"),
            (12, "12 domains, and only the first 10 are"),
        ])
    func domainLimit(count: Int, warning: String?) {
        let fixture = WatchFixture {
            ($0.domains, $0.domainsMost) = ((0..<count).map { Domain("d\($0).example") }, 10)
            $0.limitDomains()
        }
        #expect(fixture.problems().first == warning.map { "degraded: `outbound` names \($0) watched" })
    }

    @Test("a single wrong answer changes nothing")
    func glitch() async {
        let fixture = WatchFixture()
        fixture.list(3)
        await fixture.run(1)
        fixture.list(3, as: nil)
        await fixture.run(10)
        #expect(fixture.unused().isEmpty && fixture.watches[0].overview.addresses[2].listings.isEmpty)
    }

    @Test("a delisted address returns in steps")
    func steps() async {
        let fixture = WatchFixture { $0.returnOver = .seconds(300) }
        fixture.list(3)
        await fixture.run(4)
        fixture.list(3, as: nil)
        var percents: [Int] = []
        for _ in 0..<40 {
            await fixture.run(10, step: 5)
            guard let condition = fixture.condition(3), condition.isUsable(for: nil) else { continue }
            if percents.last != condition.percent { percents.append(condition.percent) }
        }
        #expect(percents == [10, 25, 50, 100])
    }

    @Test(
        "a sick list removes no address",
        arguments: [
            "does not list its test entry", "lists everybody", "refuses queries", "suddenly lists 5 of 6",
            "no answer",
        ])
    func sick(problem: String) async {
        let fixture = WatchFixture()
        await fixture.run(1)
        fixture.list(3)
        switch problem {
        case "does not list its test entry": fixture.zone { $0.addresses["2.0.0.127.bl.example"] = nil }
        case "lists everybody": fixture.zone { $0.addresses["1.0.0.127.bl.example"] = [.v4(0x7F00_0002)] }
        case "refuses queries": fixture.list(4, as: 0x7FFF_FFFE)
        case "no answer": fixture.zone { $0.errors["2.0.0.127.bl.example"] = .temporary(detail: "timeout") }
        default: fixture.list(1, 2, 4, 5)
        }
        await fixture.run(300, step: 3)
        #expect(fixture.unused().isEmpty)
        #expect(fixture.problems().count == 1 && fixture.problems().allSatisfy { $0.contains(problem) })
    }

    @Test("a jump counts if it lasts, and a node without a clean address is critical")
    func lastingJump() async {
        let fixture = WatchFixture { $0.jumpWait = .seconds(100) }
        fixture.list(1, 2, 3, 4)
        await fixture.run(110, step: 5)
        #expect(fixture.unused() == [1, 2, 3, 4])
        #expect(
            fixture.problems(on: 0).first
                == "critical: pool default has no clean source address on this node, so its mail waits")
        #expect(fixture.problems(on: 2).count == 1)
    }

    @Test("a listing outlasts one failed test of its list, and ends after two")
    func listFails() async {
        let fixture = WatchFixture()
        fixture.list(3)
        await fixture.run(4)
        fixture.zone { $0.addresses["2.0.0.127.bl.example"] = nil }
        await fixture.run(70, step: 5)
        #expect(fixture.unused() == [3])
        await fixture.run(30, step: 5)
        #expect(
            fixture.unused().isEmpty
                && fixture.watches[1].overview.addresses[2].listings.map(\.isDropped) == [true])
    }

    @Test("one member's broken DNS ends no listing, and the others take over", arguments: [true, false])
    func ownFault(isSilent: Bool) async {
        let fixture = WatchFixture()
        fixture.list(3)
        await fixture.run(4)
        fixture.list(5)
        fixture.resolvers[0].change { zone in
            zone.addresses["2.0.0.127.bl.example"] = [.v4(0x7FFF_FFFE)]
            if isSilent { zone.errors["2.0.0.127.bl.example"] = .temporary(detail: "timeout") }
        }
        for _ in 0..<60 {
            await fixture.run(5, step: 5)
            #expect(fixture.unused().contains(3))
        }
        #expect(fixture.unused() == [3, 5] && fixture.problems().count == 1)
    }

    @Test("a listing outlasts a silent list for six hours")
    func silence() async {
        let fixture = WatchFixture()
        fixture.list(3)
        await fixture.run(4)
        fixture.zone { $0.errors["2.0.0.127.bl.example"] = .temporary(detail: "timeout") }
        await fixture.run(6 * 3600, step: 1800)
        #expect(fixture.unused() == [3])
        await fixture.run(1800, step: 1800)
        #expect(fixture.unused().isEmpty)
    }

    @Test("neither a lost answer nor addresses that the list cannot contain hide a jump")
    func hiddenJump() async {
        let fixture = WatchFixture { settings in
            for number in 1...6 { settings.addresses[IPAddress("2001:db8::\(number)")!] = .init() }
        }
        fixture.list(1, 2, 3, 4)
        await fixture.run(10)
        fixture.zone { $0.errors["4.2.0.192.bl.example"] = .temporary(detail: "timeout") }
        await fixture.run(300, step: 10)
        #expect(fixture.unused().isEmpty)
    }

    @Test("a pool with only IPv6 left is critical")
    func onlyIPv6() async {
        let fixture = WatchFixture { settings in
            settings.addresses[IPAddress("2001:db8::1")!] = .init()
            settings.pools["default"]?.weights[IPAddress("2001:db8::1")!] = 1
        }
        fixture.list(1, 2)
        await fixture.run(4)
        #expect(fixture.problems(on: 0).first?.hasPrefix("critical: pool default has no clean IPv4") == true)
    }

    @Test("a listed address that a reload removes does not look clean to delivery")
    func removed() async {
        let fixture = WatchFixture()
        fixture.list(5)
        await fixture.run(4)
        fixture.watches[2].adopt(SourceSettings(), hostname: Domain("node3"))
        #expect(fixture.unused() == [5])
    }

    @Test(
        "another member takes over from one that is dead, or that does not watch", arguments: [true, false])
    func takeover(isDead: Bool) async {
        let fixture = WatchFixture()
        fixture.list(3)
        await fixture.run(4)
        fixture.running = [1, 2]
        fixture.cluster.setAlive(!isDead, member: 0)
        fixture.list(3, as: nil)
        fixture.list(5)
        await fixture.run(1)
        #expect(fixture.unused() == [3])
        await fixture.run(isDead ? 3 : 180, step: 3)
        #expect(fixture.unused() == [5])
    }

    @Test("a provider's refusal reaches all members, causes a lookup at once, and ends after the pause")
    func refusal() async {
        let fixture = WatchFixture { ($0.interval, $0.refusalPause) = (.seconds(3600), .seconds(60)) }
        await fixture.run(5)
        fixture.list(6)
        let reply = Reply(554, EnhancedStatus(5, 7, 1), "blocked using bl.example")
        fixture.deliveries[2].report.withLock {
            $0.refusals = [5, 6].map { .init(of: WatchFixture.address($0), by: "big", reply) }
        }
        await fixture.run(1)
        #expect(fixture.condition(5, on: 0)?.refusedBy == ["big"])
        #expect(
            fixture.problems().contains("degraded: a pool has no clean source address on this node for big"))
        await fixture.run(4)
        #expect(fixture.unused() == [6])
        await fixture.run(60, step: 10)
        #expect(fixture.condition(5) == SourceCondition())
    }

    @Test("orders suspend an address, for all mail or one provider, or override a listing")
    func orders() async {
        let fixture = WatchFixture(missing: WatchFixture.address(6))
        fixture.list(3)
        for text in [
            "suspend 192.0.2.1", "suspend 192.0.2.2 Big", "use 192.0.2.3", "suspend", "use 192.0.2.4 big",
        ] {
            fixture.cluster.add(text, to: .sourceAddresses)
        }
        await fixture.run(4)
        #expect(fixture.unused() == [1, 6] && fixture.condition(2)?.suspendedFor == ["big"])
        #expect(
            fixture.watches[0].overview.addresses.map(\.state) == [
                .suspended, .active, .forced, .active, .active, .missing,
            ])
    }

    @Test("a suspension that a member has missed applies before its next round")
    func ordersArrived() async {
        let fixture = WatchFixture()
        await fixture.run(1)
        fixture.cluster.add("suspend 192.0.2.1", to: .sourceAddresses)
        #expect(fixture.unused(on: 0).isEmpty)
        fixture.watches[0].ordersArrived()
        #expect(fixture.unused(on: 0) == [1])
    }

    @Test("every member shows what each address has sent, by day")
    func counts() async {
        let fixture = WatchFixture()
        for counts in [SourceReport.Counts(delivered: 5, bounced: 1), .init(delivered: 2, deferred: 3)] {
            fixture.cluster.clock.advance(by: .seconds(86_400))
            fixture.deliveries[0].report.withLock { $0.counts[WatchFixture.address(1)] = counts }
            await fixture.run(1)
        }
        #expect(
            fixture.watches[2].overview.addresses[0].sent.map(\.recipients)
                == [.init(delivered: 2, deferred: 3), .init(delivered: 5, bounced: 1)])
    }

    @Test("a listed domain is reported, and a subscription key in a list's text is not")
    func domain() async {
        let fixture = WatchFixture { settings in
            (settings.lists[0].kind, settings.lists[0].key) = (.domains, .init("secretkey"))
            settings.domains = [Domain("example.org")]
        }
        fixture.zone { zone in
            for name in ["test", "example.org"] {
                zone.addresses["\(name).secretkey.bl.example"] = [.v4(0x7F00_0102)]
            }
            zone.txt["example.org.secretkey.bl.example"] = [Array("see /SecretKey/example.org".utf8)]
        }
        await fixture.run(4)
        #expect(fixture.problems() == ["degraded: sending domains on a block list: example.org"])
        #expect(
            fixture.watches[1].overview.domains.map(\.text) == ["see /*/example.org"]
                && fixture.unused().isEmpty)
    }

    @Test("listed domains leave room in the table for the addresses, and the limit is reported")
    func manyDomains() async {
        let names = (0...ListingRecord.domainRecordsMost).map { "d\($0).org" }
        let fixture = WatchFixture { settings in
            (settings.lists[0].kind, settings.domains) = (.domains, names.map { Domain($0) })
        }
        fixture.zone { zone in
            for name in names + ["test"] { zone.addresses["\(name).bl.example"] = [.v4(0x7F00_0102)] }
        }
        await fixture.run(6, step: 3)
        #expect(fixture.watches[1].overview.domains.count == ListingRecord.domainRecordsMost)
        #expect(fixture.problems().contains { $0.contains("reports no new ones") })
    }

    @Test("the largest records fit their tables")
    func sizes() {
        let (long, late) = (String(repeating: "x", count: 1000), Timestamp(milliseconds: 1 << 47))
        var listing = ListingRecord(points: 10_000, text: long, at: late, after: nil)
        (listing.count, listing.isDropped) = (1 << 20, true)
        let days = Array(
            repeating: SourceReport.Counts(delivered: .max, deferred: .max, bounced: .max), count: 7)
        let all = [
            listing.octets, RoundRecord(at: late, problem: long).octets,
            UseRecord.refusal(.init(provider: long, reply: long, since: late, until: late)).octets,
            UseRecord.sent(.init(newestDay: 1 << 20, days: days, isMissing: true)).octets,
        ]
        #expect(all.allSatisfy { $0.count <= SharedValue.shortOctetsLongest })
    }
}
