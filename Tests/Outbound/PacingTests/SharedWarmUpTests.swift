import MailValues
import Testing

@testable import Pacing

@Suite("The warm-up of an address that several nodes use")
struct SharedWarmUpTests {
    private let start = Timestamp(seconds: 1_800_000_000)
    private let day = Duration.seconds(86_400)
    private let key = PaceKey(.address(.v4(1)), provider: "big")
    private let books: [ShareBook] = {
        let nodes = (UInt8(1)...3).map { NodeID(octets: [UInt8](repeating: $0, count: 32))! }
        return nodes.map { ShareBook(own: $0, members: Set(nodes)) }
    }()

    private func members(_ change: (inout PaceSettings) -> Void = { _ in }) -> [Pacer] {
        var settings = PaceSettings()
        (settings.warmUpAddresses, settings.warmUpPlan) = ([.v4(1)], [10, 25])
        change(&settings)
        return books.map { book in
            var pacer = Pacer(settings)
            _ = pacer.adopt(book.shares)
            return pacer
        }
    }

    /// Each member reads the reports of the others. Returns the providers with a new day.
    @discardableResult
    private func exchangeCounts(_ pacers: inout [Pacer], at now: Timestamp) -> [Set<String>] {
        let ahead = MemberCounts.aheadInCalls(now: now)
        let reports = zip(pacers, books).compactMap {
            MemberCounts(
                note: MemberCounts().report(of: $0, $1, now: now).note(ahead: ahead), ahead: ahead, now: now)
        }
        var known = MemberCounts()
        for report in reports { known.merge(report, now: now) }
        return books.indices.map {
            pacers[$0].adopt(WarmUpUse(reports, known, own: books[$0].own, now: now), now: now)
        }
    }

    /// What each member can send, up to 99.
    private func burst(_ pacers: inout [Pacer], at now: Timestamp) -> [Int] {
        pacers.indices.map { index in
            var count = 0
            while count < 99, pacers[index].wait(for: key, now: now) == nil {
                pacers[index].sent(key, now: now)
                count += 1
            }
            return count
        }
    }

    @Test("a plan of 10 sends 10, and all members follow the days of the first sender")
    func plan() {
        var pacers = members()
        for (passed, expected) in [[0, 0, 10], [0, 0, 25], [99, 99, 99]].enumerated() {
            let now = start + (day + .seconds(1)) * passed
            #expect(exchangeCounts(&pacers, at: now).allSatisfy { $0 == (passed == 0 ? [] : ["big"]) })
            #expect(burst(&pacers, at: now).sorted() == expected)
        }
    }

    @Test("each member shows the count of the cluster, and the holder names the warm-up as its limit")
    func rows() {
        var pacers = members()
        _ = burst(&pacers, at: start)
        exchangeCounts(&pacers, at: start)
        let rows = pacers.map { $0.row(key, now: start, ahead: .zero) }
        #expect(rows.allSatisfy { $0.clusterWarmUpDay == 1 && $0.warmUp == .init(rate: "10/d", count: 10) })
        #expect(rows.flatMap(\.rates).map(\.count).sorted() == [0, 0, 10])
        #expect(rows.count { $0.waitsFor?.contains("warm-up limit of 10/d") == true } == 1)
    }

    @Test("the other members keep the day if the first sender has lost its store")
    func restart() throws {
        var pacers = members()
        let sender = try #require(burst(&pacers, at: start).firstIndex(of: 10))
        exchangeCounts(&pacers, at: start)
        pacers[sender] = members()[sender]
        exchangeCounts(&pacers, at: start + day * 2)
        #expect(burst(&pacers, at: start + day * 2) == [99, 99, 99])
    }

    @Test("the next holder does not wait for a count that the evicted one has never reported")
    func evicted() throws {
        var pacers = members()
        let holder = try #require(burst(&pacers, at: start).firstIndex(of: 10))
        let rest = books.filter { $0.own != books[holder].own }
        var survivors = rest.map { old in
            var (book, pacer) = (old, Pacer(pacers[0].settings))
            book.adopt(own: old.own, members: Set(rest.map(\.own)), wallTime: start)
            for member in rest { book.confirm(60_000, by: member.own) }
            _ = pacer.adopt(book.shares)
            return pacer
        }
        #expect(burst(&survivors, at: start).sorted() == [0, 10])
    }

    @Test("of the plan and a daily rate, the lower one holds", arguments: [4, 400])
    func dailyRate(count: Int) {
        var pacers = members { $0.limits["big"] = PaceLimits(rates: [Rate(count, milliseconds: Rate.day)]) }
        #expect(burst(&pacers, at: start).reduce(0, +) == min(count, 10))
    }

    @Test("the node of an address has the whole plan")
    func ownAddress() {
        var pacers = members { $0.nodeAddresses = [.v4(1)] }
        #expect(burst(&pacers, at: start) == [10, 10, 10])
    }

    @Test("etcd grants the limit of the day, and a new day ends the wait for the old one")
    func grants() {
        var pacers = members()
        _ = burst(&pacers, at: start)
        exchangeCounts(&pacers, at: start)
        let (rate, later) = (Rate(10, milliseconds: Rate.day), start + day)
        pacers[0].useGrants()
        #expect(pacers[0].takeDemands(ready: [key: 5], now: start)[key]?.limits.rates == [rate])
        pacers[0].grants[key, default: Grant()].exhausted[.messages] = PaceWait(
            until: later + day, cause: .rate(rate))
        #expect(pacers[0].wait(for: key, now: start)?.cause == .warmUp(rate, day: 1))
        exchangeCounts(&pacers, at: later + .seconds(1))
        #expect(pacers[0].wait(for: key, now: later + .seconds(1))?.cause == .grant)
    }

    @Test("a report has a bounded number of starts, and later reports have the others")
    func startsMost() {
        var pacer = members()[0]
        let keys = (0...MemberCounts.startsMost).map { PaceKey(key.origin, provider: "p\($0)") }
        for key in keys { pacer.lanes[key] = PaceLane(warmSince: start) }
        // Each report has the starts in a random order, so two can leave out the same one.
        let reports = (0..<8).map {
            MemberCounts().report(of: pacer, books[0], now: start + .milliseconds(500 * $0)).warmUpStarts
        }
        #expect(reports.allSatisfy { $0.count == MemberCounts.startsMost })
        #expect(Set(reports.flatMap(\.keys)) == Set(keys))
    }
}
