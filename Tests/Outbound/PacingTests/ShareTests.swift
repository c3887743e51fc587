import MailValues
import Testing

@testable import Pacing

@Suite("Fixed shares of a limit")
struct ShareTests {
    private let now = Timestamp(seconds: 1_800_000_000)
    private let key = PaceKey(.standard, provider: "big")
    private let nodes = (UInt8(1)...9).map { NodeID(octets: [UInt8](repeating: $0, count: 32))! }
    private let daily = Rate(100, milliseconds: Rate.day)

    private func pacer(
        _ limits: PaceLimits, _ book: ShareBook, _ change: (inout PaceSettings) -> Void = { _ in }
    ) -> Pacer {
        var settings = PaceSettings()
        settings.limits["default"] = limits
        change(&settings)
        var pacer = Pacer(settings)
        _ = pacer.adopt(book.shares)
        return pacer
    }

    private func books(_ count: Int) -> [ShareBook] {
        nodes.prefix(count).map { ShareBook(own: $0, members: Set(nodes.prefix(count))) }
    }

    @Test(
        "the shares sum to the limit, and only members that may connect get a part of the rate",
        arguments: 1...9, [1, 2, 7, 40])
    func sums(memberCount: Int, connections: Int) {
        let limits = PaceLimits(connections: connections, rates: [Rate(20, milliseconds: 1000)])
        let parts = books(memberCount).map { pacer(limits, $0).limits(for: key, now: now) }
        #expect(parts.compactMap(\.connections).reduce(0, +) == connections)
        #expect(parts.flatMap(\.rates).map(\.count).reduce(0, +) == 20)
        #expect(parts.allSatisfy { ($0.connections == 0) == $0.rates.isEmpty })
    }

    @Test("all versions give a provider to the same members")
    func ranks() {
        let shares = books(9)[0].finalShares
        #expect(
            ["google", "orange.fr"].map { shares.holders(of: $0, countMost: 3).map { $0.octets[0] } } == [
                [6, 1, 5], [5, 3, 9],
            ])
    }

    @Test(
        "an address of one node is not divided, nor is mail without a pool if each node has its own address")
    func own() {
        let pacer = pacer(PaceLimits(connections: 8), books(8)[0]) {
            ($0.nodeAddresses, $0.isPerNode) = ([.v4(1)], true)
        }
        let origins: [PaceKey.Origin] = [.address(.v4(1)), .standard, .address(.v4(2))]
        #expect(
            origins.map { pacer.limits(for: PaceKey($0, provider: "big"), now: now).connections } == [
                8, 8, 1,
            ])
    }

    @Test(
        "a tenant's rate goes to the members that may connect, unless pools bind its mail to a node",
        arguments: [false, true])
    func tenant(hasNodeAddresses: Bool) {
        let counts = books(8).map { book in
            pacer(PaceLimits(connections: 2), book) {
                $0.tenants["default"] = PaceSettings.Tenant()
                $0.tenants["default"]?.rates = [Rate(6, milliseconds: 1000)]
                $0.nodeAddresses = hasNodeAddresses ? [.v4(1)] : []
            }.limits(for: PaceKey(.tenant("shop"), provider: "big"), now: now).rates.first?.count ?? 0
        }
        #expect(counts.sorted() == (hasNodeAddresses ? [1, 1, 1, 1, 1, 1, 1, 1] : [0, 0, 0, 0, 0, 0, 3, 3]))
    }

    @Test("a new member has no share until all have confirmed, and its mail says who has one")
    func joining() {
        var book = ShareBook(own: nodes[1], members: [])
        book.adopt(own: nodes[1], members: [nodes[0], nodes[1]], wallTime: now)
        book.confirm(.max, by: nodes[1])
        #expect(book.blocking == [nodes[0]])
        #expect(
            pacer(PaceLimits(connections: 4), book).obstacle(for: key, now: now, ahead: .zero)
                == "a member with a share of the limits to big (\(nodes[0]))")
        book.confirm(.max, by: nodes[0])
        #expect(
            book.unconfirmed.isEmpty
                && pacer(PaceLimits(connections: 4), book).limits(for: key, now: now).connections == 2)
    }

    @Test("a member confirms only the periods in which it is within its new shares")
    func confirming() {
        var book = books(1)[0]
        var pacer = pacer(PaceLimits(connections: 2, rates: [daily]), book)
        for _ in 0..<2 { pacer.connecting(key, now: now) }
        for _ in 0..<51 { pacer.sent(key, now: now) }
        book.adopt(own: nodes[0], members: [nodes[0], nodes[1]], wallTime: now)
        pacer.disconnected(key, now: now)
        let times = [now, now + .seconds(1), now + .seconds(86_401)]
        #expect(times.map { book.confirmation(by: pacer, now: $0, wallTime: $0) } == [0, Rate.day, .max])
    }

    @Test("after an eviction the connections are divided anew at once, and a daily rate after a day")
    func eviction() {
        let limits = PaceLimits(connections: 2, rates: [daily])
        var book = books(2)[0]
        book.adopt(own: nodes[0], members: [nodes[0]], wallTime: now)
        for (time, count) in [(now, 50), (now + .seconds(86_000), 50), (now + .seconds(86_401), 100)] {
            book.confirm(book.confirmation(by: pacer(limits, book), now: time, wallTime: time), by: nodes[0])
            let part = pacer(limits, book).limits(for: key, now: time)
            #expect(part.connections == 2 && part.rates.map(\.count) == [count])
        }
    }

    @Test(
        "without the counts of the last holder, the next one waits for a day, unless the operator ends the wait"
    )
    func successor() throws {
        let limits = PaceLimits(connections: 1, rates: [daily])
        var book = try #require(books(2).first { self.pacer(limits, $0).lacksShare(key) })
        book.adopt(own: book.own, members: [book.own], wallTime: now)
        var pacer = self.pacer(limits, book)
        #expect(MemberCounts().earlierUse(for: pacer, book, now: now) == nil)
        #expect(!pacer.waitsForEarlierCounts(key))
        let times = [now, now + .seconds(5)]
        #expect(times.map { book.confirmation(by: pacer, now: $0, wallTime: $0) } == [Rate.day, Rate.day])
        book.confirm(Rate.day, by: book.own)
        _ = pacer.adopt(book.shares)
        #expect(pacer.waitsForEarlierCounts(key))
        let isWaived = pacer.waiveEarlierCounts(provider: "big")
        #expect(isWaived && pacer.limits(for: key, now: now) == limits)
    }

    /// What a member reports after it has sent so many messages, as another one reads it.
    private func report(_ limits: PaceLimits, _ book: ShareBook, sent: Int) throws -> MemberCounts {
        var sender = pacer(limits, book)
        for _ in 0..<sent { sender.sent(key, now: now) }
        let ahead = MemberCounts.aheadInCalls(now: now)
        let note = MemberCounts().report(of: sender, book, now: now).note(ahead: ahead)
        return try #require(MemberCounts(note: note, ahead: ahead, now: now))
    }

    /// The messages that a member may send once all have confirmed the connections.
    private func free(_ pacer: Pacer, _ book: ShareBook, _ counts: MemberCounts) -> Int? {
        var (pacer, book) = (pacer, book)
        for member in book.members { book.confirm(Rate.day, by: member) }
        var shares = book.shares
        shares?.earlierUse = counts.earlierUse(for: pacer, book, now: now)
        _ = pacer.adopt(shares)
        return pacer.lacksShare(key) ? 0 : pacer.freeMessages(for: key, now: now)
    }

    @Test(
        "the next holder of a daily rate gets at once what an evicted one has left", arguments: [0, 30, 100])
    func rest(sent: Int) throws {
        let limits = PaceLimits(connections: 1, rates: [daily])
        let holder = try #require(books(2).first { !pacer(limits, $0).lacksShare(key) })
        var book = try #require(books(2).first { $0 != holder })
        let counts = try report(limits, holder, sent: sent)
        book.adopt(own: book.own, members: [book.own], wallTime: now)
        #expect(free(pacer(limits, book), book, counts) == 100 - sent)
    }

    @Test(
        "after a join the members may together send the rest of a daily rate", arguments: [1, 2], [10, 70])
    func restAfterJoin(connections: Int, sent: Int) throws {
        let limits = PaceLimits(connections: connections, rates: [daily])
        for (first, second) in [(nodes[0], nodes[1]), (nodes[1], nodes[0])] {
            var (old, new) = (ShareBook(own: first, members: [first]), ShareBook(own: second, members: []))
            let counts = try report(limits, old, sent: sent)
            var sender = pacer(limits, old)
            for _ in 0..<sent { sender.sent(key, now: now) }
            old.adopt(own: first, members: [first, second], wallTime: now)
            new.adopt(own: second, members: [first, second], wallTime: now)
            let parts = [free(sender, old, MemberCounts()), free(pacer(limits, new), new, counts)]
            #expect(parts.compactMap { $0 }.reduce(0, +) == 100 - sent)
        }
    }

    @Test("a member reports a bounded number of counters")
    func countersMost() {
        var sender = pacer(PaceLimits(rates: [daily]), books(1)[0])
        for number in 0...MemberCounts.countersMost {
            sender.sent(PaceKey(.standard, provider: "p\(number)"), now: now)
        }
        let note = MemberCounts().report(of: sender, books(1)[0], now: now).note(ahead: .zero)
        #expect(StoredWord.lines(note).count { $0[0].text == "messages" } == MemberCounts.countersMost)
    }

    @Test("too many changes without a confirmation leave no share")
    func formerMost() {
        var book = books(1)[0]
        for number in 0...ShareBook.formerMost {
            let other = NodeID(octets: [UInt8](repeating: UInt8(100 + number), count: 32))!
            #expect(!pacer(PaceLimits(connections: 2), book).lacksShare(key))
            book.adopt(own: nodes[0], members: [nodes[0], other], wallTime: now)
        }
        #expect(pacer(PaceLimits(connections: 2), book).lacksShare(key))
    }

    @Test("the stored form of this version is read and written")
    func stored() throws {
        let (first, second) = (String(repeating: "01", count: 32), String(repeating: "02", count: 32))
        let note = Array("\(first)\n1800000000000\n\(first)\n60000 \(first) \(second)".utf8)
        let book = try #require(ShareBook(note: note))
        #expect(book.note == note)
        var changed = book
        changed.confirm(1000, by: book.own)
        #expect(changed != book && changed.hasSameNote(as: book))
        changed.confirm(Rate.day, by: book.own)
        #expect(changed.note != note && !changed.hasSameNote(as: book))
        #expect(
            pacer(PaceLimits(connections: 2, rates: [daily]), book).limits(for: key, now: now)
                == PaceLimits(connections: 2, rates: [Rate(50, milliseconds: Rate.day)]))
        #expect(ShareBook(note: Array(note.dropLast())) == nil)
    }
}
