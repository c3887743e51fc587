import AdminProtocol
import ClusterInterface
import ClusterSharing
import Delivery
import FilterValues
import MailValues
import Pacing
import QueueEngine
import Synchronization
import TestSupport
import Testing

@testable import SharedLimits

@Suite("The keeper of fixed shares")
struct ShareKeeperTests {
    private static let limits = PaceLimits(connections: 4)
    private let one = LimitedNode(1, limits: limits)
    private let two = LimitedNode(2, limits: limits)

    @Test("a new member has no share until the old one has confirmed, and status names that one")
    func joining() async throws {
        one.admit([])
        let (first, second) = (ShareKeeper(one.seams), ShareKeeper(two.seams))
        try await one.keeping(first) {
            try await two.keeping(second) {
                #expect(one.share == 4)
                two.admit([one])
                let began = two.clock.now
                try await until("status has a problem", moving: two.clock) { !second.problems.isEmpty }
                #expect(two.clock.now - began >= .seconds(10))
                #expect(second.problems.first?.what.hasSuffix("not confirmed by n1") == true)
                #expect(two.share == 0)

                one.admit([two])
                try await until("each has half") { one.share == 2 && two.share == 2 }
                try await until("the problem is gone") { second.problems.isEmpty }
                one.admit([])
                try await until("the last member has the whole limit") { one.share == 4 }
            }
        }
    }

    @Test("a restart does not end the wait for a confirmation, even if the first write has failed")
    func restart() async throws {
        let keeper = ShareKeeper(two.seams)
        try await two.keeping(keeper) {
            try await until("the first book is stored") { two.storedBook != nil }
            two.store.fail(1, with: .full)
            two.admit([one])
            try await until("the new list is stored") { two.storedBook?.members.count == 2 }
        }
        #expect(shareAtStart(store: two.store) == 0)
    }

    @Test("the first start divides the limit at once, but a damaged record gives no share")
    func start() async throws {
        #expect(shareAtStart(store: MemoryQueue()) == 2)
        try await two.store.commit([.note(key: ShareBook.noteKey, value: Array("damaged".utf8))])
        #expect(shareAtStart(store: two.store) == 0)
    }

    @Test("a node confirms only its own list of members, after it has stored it and loaded its counts")
    func confirmation() async throws {
        one.admit([two])
        two.admit([one])
        @Sendable func ask(_ members: [LimitedNode]) async throws -> String {
            let answer = try await two.cluster.call(
                "shares.confirm", on: one.id, members.flatMap(\.id.octets), timeout: .seconds(600))
            return String(decoding: answer, as: UTF8.self)
        }
        let keeper = ShareKeeper(one.seams)
        let book = keeper.start()
        @Sendable func run() async { await keeper.run(book) }
        // A cancelled run still has its first round, which stores the book.
        try await running(run) {}
        try await #expect(ask([one, two]) == "0", "the counts are not loaded")
        try await one.delivering {
            try await until("the counts are loaded") { one.dispatcher.hasLoadedPace }
            try await #expect(ask([one, two]) == "\(Int64.max)")
            try await #expect(ask([one]) == "0")

            one.admit([two, LimitedNode(3, limits: nil)])
            one.store.fail(1, with: .full)
            try await running(run) {}
            try await #expect(ask([one, two, LimitedNode(3, limits: nil)]) == "0", "the list is not stored")
        }
    }

    @Test("a node calls the members only if it has limits", arguments: [false, true])
    func calls(hasLimits: Bool) async throws {
        let (node, count) = (LimitedNode(3, limits: hasLimits ? Self.limits : nil), Counter())
        one.cluster.answer(ShareKeeper.call) { _, _ in
            count.value.add(1, ordering: .relaxed)
            return Array("0".utf8)
        }
        one.admit([node])
        try await node.keeping(ShareKeeper(node.seams)) {
            node.admit([one])
            try await until("one round has begun") { node.storedBook?.members.count == 2 }
            node.admit([one, two])
            try await until("the next round has begun") { node.storedBook?.members.count == 3 }
        }
        #expect((count.value.load(ordering: .relaxed) > 0) == hasLimits)
    }

    private func shareAtStart(store: MemoryQueue) -> Int? {
        let node = LimitedNode(2, limits: Self.limits, store: store)
        node.admit([one])
        _ = ShareKeeper(node.seams).start()
        return node.share
    }
}

private final class Counter: Sendable {
    let value = Atomic(0)
}

extension LimitedNode {
    fileprivate var storedBook: ShareBook? {
        store.contents.notes[ShareBook.noteKey].flatMap(ShareBook.init(note:))
    }

    /// Makes this node and the others the members, as this node sees them.
    fileprivate func admit(_ others: [LimitedNode]) {
        var roster = SharedCluster.Roster(id: id, name: name)
        roster.others = others.map(\.cluster.ownMember)
        roster.admitted = Set(others.map(\.id) + [id])
        roster.send = { [id] octets, receiver in
            others.first { $0.id == receiver }?.cluster.receive(octets, from: id, age: .zero)
            return true
        }
        cluster.update(roster)
    }

    fileprivate func keeping(_ keeper: ShareKeeper, _ body: () async throws -> Void) async throws {
        let book = keeper.start()
        try await delivering { try await running({ await keeper.run(book) }, while: body) }
    }
}
