import MailValues
import QueueEngine
import SMTPProtocol
import Testing

@testable import Delivery

@Suite("Turns at a site")
struct TurnQueueTests {
    private var queue = TurnQueue()
    private var seats: [TurnQueue.Seat] = []

    @discardableResult
    private mutating func add(tenant: UInt16, _ rank: MailStream.Rank) -> DomainIndex {
        seats.append(TurnQueue.Seat(tenant: tenant, rank: rank))
        let domain = DomainIndex(rawValue: UInt32(seats.count - 1))
        queue.append(domain, seats[seats.count - 1])
        return domain
    }

    /// Each domain has more mail, except for `last`.
    private mutating func turns(_ count: Int, last: DomainIndex? = nil) -> [TurnQueue.Seat] {
        (0..<count).compactMap { _ in
            guard let domain = queue.popFirst() else { return nil }
            if domain != last { queue.append(domain, seats[Int(domain.rawValue)]) }
            return seats[Int(domain.rawValue)]
        }
    }

    @Test("a tenant with many domains and mailings gets no more turns than one with a single one")
    mutating func shares() {
        for _ in 0..<50 { add(tenant: 1, .ordinary) }
        add(tenant: 2, .bulk)
        add(tenant: 0, .ordinary)
        let all = turns(300)
        #expect((0...2).map { tenant in all.count { $0.tenant == tenant } } == [100, 100, 100])
    }

    @Test("transactional mail takes one of the next two turns among 200 tenants, again and again")
    mutating func urgent() {
        for tenant in UInt16(1)...200 { add(tenant: tenant, .bulk) }
        for round in 0..<100 {
            _ = turns(150 + round)
            let reset = add(tenant: 77, .urgent)
            #expect(turns(2, last: reset).contains { $0.rank == .urgent }, "round \(round)")
        }
    }

    @Test("a tenant that declares all its mail transactional gains only its credit")
    mutating func credit() {
        add(tenant: 1, .urgent)
        for tenant in UInt16(2)...10 { add(tenant: tenant, .bulk) }
        let all = turns(10_000)
        #expect((1_000...1_000 + TurnQueue.debtMost).contains(all.count { $0.tenant == 1 }))
        #expect(all.prefix(TurnQueue.earlyInRowMost + 1).contains { $0.tenant != 1 })
    }

    @Test("higher ranks pass the tenant's bulk mail, and no rank starves")
    mutating func ranks() {
        for rank in [MailStream.Rank.bulk, .ordinary, .urgent] { add(tenant: 1, rank) }
        let all = turns(100).map(\.rank)
        #expect(all.first == .urgent)
        #expect([.urgent, .ordinary, .bulk].map { rank in all.count { $0 == rank } } == [80, 10, 10])
    }

    @Test(
        "after any changes it holds exactly the domains that were added and not removed",
        arguments: UInt64(1)...5)
    mutating func contents(seed: UInt64) {
        var (random, expected) = (SplitMix(seed: seed), Set<DomainIndex>())
        for _ in 0..<3_000 {
            let (draw, first) = (Int.random(in: 0..<100, using: &random), queue.peek())
            if draw < 52 {
                let rank = MailStream.Rank(rawValue: .random(in: 0...2, using: &random)) ?? .bulk
                expected.insert(add(tenant: .random(in: 0...4, using: &random), rank))
            } else if draw < 98 {
                if draw < 90 { #expect(queue.popFirst() == first) } else { queue.removeFirst() }
                if let first { expected.remove(first) }
            } else {
                queue.removeAll { $0.rawValue % 3 == 0 }
                expected = expected.filter { $0.rawValue % 3 != 0 }
            }
            #expect(Set(queue) == expected && queue.isEmpty == expected.isEmpty)
        }
    }

    @Test("a priority moves mail by one rank")
    func priorities() {
        let ranks = [nil, DeliveryRequest.Kind.bulk, .transactional].map { kind in
            [9, 0, -9].map { MailStream.Rank(kind, priority: $0) }
        }
        #expect(
            ranks == [
                [.urgent, .ordinary, .bulk], [.ordinary, .bulk, .bulk], [.urgent, .urgent, .ordinary],
            ])
    }
}
