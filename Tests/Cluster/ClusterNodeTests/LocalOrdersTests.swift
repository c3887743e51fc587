import Campaigns
import Intake
import MailValues
import Membership
import QueueEngine
import Reputation
import TestSupport
import Testing

@testable import ClusterNode

@Suite("Orders to a node in no cluster")
struct LocalOrdersTests {
    private final class InlineLane: Lane {
        func run(_ job: @escaping @Sendable () -> Void) { job() }
    }

    private let queue = MemoryQueue()
    private let now = Timestamp(seconds: 1_800_000_000)

    /// As the node of another start finds them.
    private func orders(countMost: Int = LocalOrders.countLongest) throws -> LocalOrders {
        let orders = LocalOrders(queue, lane: InlineLane(), countMost: countMost)
        try orders.load()
        return orders
    }

    private func order(
        _ number: UInt64, about host: String = "198.51.100.7", expires: Timestamp? = nil
    ) -> Order {
        let subject = Order.Subject(.block, BlockSubject.network(Network(host)!).octets)
        return Order(
            local: subject, number: number, isLifted: false, by: "root", reason: "x", payload: [],
            expires: expires)!
    }

    @Test("they hold after a restart until they are over, whatever the clock showed at that start")
    func restart() async throws {
        let (first, second) = (order(1), order(2, about: "192.0.2.1", expires: now))
        for each in [first, second] { #expect(try await orders().keep(each) == nil) }
        #expect(try orders().all(now: now) == [first])
        #expect(try orders().newest == 2)
        #expect(try Set(orders().all(now: now - .seconds(1))) == [first, second])
    }

    @Test(
        "where there is no room an order that is over goes, and a new one about the same subject needs none")
    func room() async throws {
        let known = try orders(countMost: 2)
        let over = order(1, about: "192.0.2.1", expires: now)
        for each in [over, order(2)] { #expect(await known.keep(each) == nil) }
        let another = order(3, about: "192.0.2.2")
        #expect(known.reserveSpace(for: [another.subject], now: now - .seconds(1)) == false)
        #expect(known.reserveSpace(for: [over.subject], now: now - .seconds(1)))
        #expect(known.reserveSpace(for: [another.subject], now: now))
        #expect(try orders().all(now: now - .seconds(1)) == [order(2)])
    }

    @Test(
        "of a cluster that the node leaves by itself it takes along what is about mail, where nothing newer is known"
    )
    func adopted() async throws {
        let own = order(5)
        #expect(try await orders().keep(own) == nil)
        let other = order(4, about: "192.0.2.1")
        var drain = order(9)
        drain.subject = Order.Subject(.drain, [UInt8](repeating: 1, count: 32))
        #expect(try await orders().adopt([order(4), other, drain]) == nil)
        #expect(try Set(orders().all(now: now)) == [own, other])
        // What is ordered of the node next is above them, and replaces them for good.
        let release = order(6, about: "192.0.2.1", expires: now)
        #expect(try await orders().keep(release) == nil)
        #expect(try orders().all(now: now) == [own])
    }

    @Test("the cluster's newer order about the same removes one for good; an older one does not")
    func replaced() async throws {
        let held = order(5)
        let known = try orders()
        #expect(await known.keep(held) == nil)
        known.replace(by: [order(4), order(9, about: "192.0.2.1")])
        #expect(try orders().all(now: now) == [held])
        known.replace(by: [order(6)])
        #expect(known.all(now: now).isEmpty)
        #expect(try orders().all(now: now).isEmpty)
    }

    @Test(
        "the last word on draining is remembered, whoever said it, with the cluster's order that it follows")
    func drain() async throws {
        #expect(try orders().drain == nil)
        #expect(try await orders().keepDrain(true, reason: "kernel", by: "order 7 of ada", number: 7) == nil)
        #expect(try await orders().keepDrain(false, reason: "done", by: "operator:0", number: nil) == nil)
        let last = try #require(try orders().drain)
        #expect(last.isLifted && last.number == 7)
        #expect(try orders().newest == nil, "it is no order of the operator's")
    }

    @Test("what the disk refuses is not said to be kept")
    func refused() async throws {
        let known = try orders()
        queue.fail(1, with: .full)
        #expect(await known.keep(order(1)) == .full)
        #expect(known.all(now: now).isEmpty)
    }
}
