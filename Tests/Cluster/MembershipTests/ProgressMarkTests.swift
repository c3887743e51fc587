import Cryptography
import MailValues
import Testing

@testable import Membership

@Suite("A store that was replaced between two starts")
struct ProgressMarkTests {
    private typealias Seat = ClusterMachineTests.Seat
    private let cluster = ClusterMachineTests.cluster
    private let key = ClusterMachineTests.key
    private let other = Ed25519PrivateKey(seed: [UInt8](repeating: 8, count: 32))!

    /// A starting node whose store has incarnation 3 and count 10.
    private func starting() -> Seat {
        var progress = ProgressBook()
        progress.storedCount = 10
        var seat = Seat(of: 3)
        seat.machine = ClusterMachine(
            cluster: cluster, key: key, stored: 3, nonce: 1,
            admitted: [key.node: 0, other.node: 0, node(3): 0],
            facts: nil, progress: progress, now: at(0))
        return seat
    }

    private func mark(_ incarnation: UInt64, _ count: UInt64, by key: Ed25519PrivateKey) -> ProgressMark {
        ProgressMark(incarnation: incarnation, count: count, by: key, in: cluster)
    }

    private func frame(_ body: Frame.Body, from peer: NodeID) throws -> ClusterMachine.Event {
        let frame = Frame(cluster: cluster, sender: Sender(node: peer, incarnation: 1, nonce: 2), body: body)
        return .frame(try Frame(decoding: frame.octets), from: peer, age: .zero)
    }

    struct Case: Sendable {
        var incarnation: UInt64 = 3
        var count: UInt64
        var isForged = false
        var isRestored = false
    }

    @Test(
        "one genuine mark beyond the store proves a restore, although the other member keeps no marks",
        arguments: [
            Case(count: 11, isRestored: true),
            Case(count: 10),
            Case(count: 9),  // killed between syncing and sending
            Case(count: 11, isForged: true),
            Case(incarnation: 2, count: 11),  // a restore that an earlier start has dealt with
        ])
    func atStart(sample: Case) throws {
        var seat = starting()
        let signed = mark(sample.incarnation, sample.count, by: sample.isForged ? other : key)
        let returned = try #require(ProgressMark(octets: key.node.octets + signed.octets.dropFirst(32)))
        let seen = LastSeen(incarnation: 3, nonce: 0, refutation: 0, state: .dead, heardAgo: nil)
        _ = seat.handle(.linkUp(node(3)), at: 5)
        _ = seat.handle(try frame(.progress(returned), from: other.node), at: 10)
        _ = seat.handle(try frame(.probing(.lastSeen(seen)), from: other.node), at: 10)
        #expect(seat.machine.start?.isKnown == !sample.isRestored)
        let actions = seat.handle(try frame(.probing(.lastSeen(seen)), from: node(3)), at: 20)
        #expect(actions.contains(.started(incarnation: 4, storeIsOld: sample.isRestored)))
    }

    @Test("a node that started alone learns of the restore later, once; its new marks prove nothing")
    func later() throws {
        var seat = starting()
        _ = seat.handle(.tick, at: 6_000)
        let new = try frame(.progress(mark(4, 11, by: key)), from: node(3))
        let old = try frame(.progress(mark(3, 11, by: key)), from: node(3))
        #expect(seat.handle(new, at: 6_001) == [])
        #expect(seat.handle(old, at: 6_002) == [.storeIsOld(seen: 3)])
        #expect(seat.handle(old, at: 6_003) == [])
    }

    @Test("a member gets the last marks of its last two incarnations back, before the answer to its question")
    func returned() throws {
        var seat = starting()
        for (incarnation, count) in [(1, 1), (2, 2), (2, 3), (3, 5), (3, 4)] as [(UInt64, UInt64)] {
            _ = seat.handle(
                try frame(.progress(mark(incarnation, count, by: other)), from: other.node), at: 1)
        }
        // Only the owner can replace a mark.
        _ = seat.handle(try frame(.progress(mark(9, 9, by: other)), from: node(3)), at: 2)
        let expected = [mark(2, 3, by: other), mark(3, 5, by: other)].map {
            ClusterAction.send(.progress($0), to: other.node)
        }
        for event in [try frame(.probing(.askLastSeen), from: other.node), .linkUp(other.node)] {
            let actions = seat.handle(event, at: 3)
            #expect(Array(actions.dropLast()) == expected)
        }
        _ = seat.handle(.admitted([key.node: 0]), at: 4)
        #expect(seat.machine.progress.newest.isEmpty)
    }

    @Test("a new mark goes to the linked members, and to the others when their link is up")
    func announced() {
        var seat = starting()
        #expect(seat.handle(.progressed(count: 11), at: 1) == [])
        _ = seat.handle(.tick, at: 6_000)
        _ = seat.handle(.linkUp(node(3)), at: 6_001)
        let body = Frame.Body.progress(mark(4, 12, by: key))
        #expect(seat.handle(.progressed(count: 12), at: 6_002) == [.broadcast(body, to: [node(3)])])
        #expect(seat.handle(.linkUp(other.node), at: 6_003).contains(.send(body, to: other.node)))
    }
}
