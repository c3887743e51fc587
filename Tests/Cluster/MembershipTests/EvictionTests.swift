import Cryptography
import MailValues
import Testing

@testable import Membership

@Suite("Evicted members that return together")
struct EvictionTests {
    private let started = [StartInquiry.Action.start(incarnation: 5, storeIsOld: false)]

    /// Members 2 and 3 have answered; nothing is known of member 4.
    private func answeredByTwo() -> StartInquiry {
        var inquiry = StartInquiry(stored: 4, others: [node(2), node(3), node(4)], now: at(0))
        let seen = LastSeen(incarnation: 4, nonce: 0, refutation: 0, state: .joining, heardAgo: nil)
        for peer in [2, 3] { #expect(inquiry.handle(.answer(seen, from: node(peer)), now: at(10)) == []) }
        #expect(!inquiry.isKnown)
        return inquiry
    }

    @Test("answers count once every member has accepted the connection, is down, or has had its time")
    func waitsForAll() {
        for event in [StartInquiry.Event.linkUp(node(4)), .linkRefused(node(4))] {
            var inquiry = answeredByTwo()
            #expect(inquiry.handle(event, now: at(20)) == started)
        }
        var inquiry = answeredByTwo()
        #expect(inquiry.handle(.tick, now: at(1_000)) == [])
        #expect(inquiry.handle(.tick, now: at(2_000)) == started)
    }

    @Test("a member that refuses the key and sends no order delays the start, but cannot prevent it")
    func refusal() {
        var inquiry = answeredByTwo()
        _ = inquiry.handle(.turnedAway(node(4)), now: at(20))
        #expect(inquiry.handle(.tick, now: at(4_000)) == [] && !inquiry.isKnown)
        #expect(inquiry.handle(.tick, now: at(5_000)) == started)
    }

    @Test(
        "one member ends a start with the operator's order to evict this node, and with no other order",
        arguments: [true, false], [1, 3])
    func order(isByOperator: Bool, evicted: Int) throws {
        let (cluster, key) = (StatementBench.cluster, ClusterMachineTests.key)
        var seat = ClusterMachineTests.Seat(of: 3)
        seat.machine = ClusterMachine(
            cluster: cluster, key: key, stored: 3, nonce: 1, admitted: [key.node: 0, node(2): 0, node(3): 0],
            facts: nil, statements: StatementBench.book(), now: at(0))
        let order = try #require(
            Order(
                Order.Subject(.eviction, ClusterMachineTests.place(evicted).octets), number: 7, by: "ada",
                reason: "gone", cluster: cluster, key: isByOperator ? StatementBench.key : key))
        let frame = Frame(
            cluster: cluster, sender: Sender(node: node(2), incarnation: 1, nonce: 2),
            body: .statements(StatementMessage(statements: [.order(order)])))
        let actions = seat.handle(.frame(frame, from: node(2), age: .zero), at: 10)
        #expect(actions == (isByOperator && evicted == 1 ? [.evicted] : []))
    }
}
