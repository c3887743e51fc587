import AdminProtocol
import ClusterInterface
import ClusterSharing
import MailValues
import Membership
import TestSupport
import Testing
import Timers

@Suite("The operator's entries")
struct OrderedEntriesTests {
    private let fixture = SharingFixture()

    private func order(
        _ text: String, _ number: UInt64 = 1, isLifted: Bool = false, seconds: Int? = nil
    ) -> Order {
        Order(
            local: OrderedTable.senderEntries.subject(of: text)!, number: number, isLifted: isLifted,
            by: "anna",
            reason: "test", payload: Array(text.utf8),
            expires: seconds.map { fixture.clock.now + .seconds($0) })!
    }

    @Test("the newest order applies until it expires, and a removed entry does not return")
    func newest() {
        let node = fixture.start()
        node.ordered.apply([
            order("a", seconds: 5), order("b", 2, isLifted: true, seconds: 5), order("b"), order("c"),
        ])
        let revision = node.revision(of: .senderEntries)
        #expect(node.entries(in: .senderEntries).map(\.text) == ["a", "c"])
        fixture.clock.advance(by: .seconds(5))
        #expect(node.revision(of: .senderEntries) != revision)
        #expect(node.entries(in: .senderEntries).map(\.text) == ["c"])
    }

    @Test("a new order wakes the loop that watches its table", .timeLimit(.minutes(10)))
    func wakes() async {
        let (node, wakeup) = (fixture.start(), Wakeup())
        node.wake(wakeup, for: [], .senderEntries)
        let isWoken = await wakeup.wait {
            defer { node.ordered.apply([order("a")]) }
            return !node.entries(in: .senderEntries).isEmpty
        }
        #expect(isWoken)
    }

    @Test("at the limit an entry can be removed, but none can be added")
    func limit() throws {
        let entries = fixture.start().ordered
        entries.apply((2...OrderedEntries.countMost).map { order("\($0)") })
        try entries.check([order("1"), order("2", 2)])
        #expect(throws: AdminProblem.self) { try entries.check([order("1"), order("new")]) }
        entries.apply([order("1")])
        #expect(throws: AdminProblem.self) { try entries.check([order("new")]) }
        try entries.check([order("1", 2, isLifted: true)])
        let long = String(repeating: "x", count: OrderedEntry.textOctetsLongest + 1)
        #expect(OrderedTable.senderEntries.subject(of: long) == nil)
    }

    @Test("only orders about entries share a request")
    func mixed() throws {
        let entries = fixture.start().ordered
        var block = order("a")
        block.subject.kind = .block
        try entries.check([block])
        #expect(throws: AdminProblem.self) { try entries.check([order("b"), block]) }
    }
}
