import ClusterInterface
import Cryptography
import MailValues
import Membership
import ReplicatedFacts
import TestSupport
import Testing

@testable import ClusterSharing

@Suite("Shared tables")
struct SharedTablesTests {
    private let fixture = SharingFixture()
    private let day = Duration.seconds(86_400)

    private func key(_ number: Int) -> [UInt8] { Array("\(number)".utf8) }

    @Test("a flood drops only the oldest values of its own table, in memory and in the store")
    func flood() async throws {
        let (node, capacity) = (fixture.start(), SharedTable.goodMail.capacity)
        node.publish([1], key: [1], in: .greylist, lifetime: day)
        node.publish(Array(0...32), key: [2], in: .greylist, lifetime: day)
        node.publish([1], key: Array(0...64), in: .greylist, lifetime: day)
        for number in 0...2 * capacity { node.publish([], key: key(number), in: .goodMail, lifetime: day) }
        await node.tables.flush()
        var stored = 0
        try fixture.store.notes(under: []) { _, _ in
            stored += 1
            return true
        }
        let restarted = fixture.start()
        let keys = restarted.values(in: .goodMail).map(\.key)
        #expect(keys.count <= capacity && stored == keys.count + 1)
        #expect(keys.contains(key(2 * capacity)) && !keys.contains(key(capacity)))
        #expect(restarted.values(in: .greylist).map(\.octets) == [[1]])
        fixture.clock.advance(by: day)
        #expect(restarted.values(key: [1], in: .greylist).isEmpty)
    }

    @Test("stored values reach another member in batches, and so does a deletion")
    func spreads() async {
        let (other, earlier) = (SharingFixture().start(2), fixture.start())
        let count = SharedTables.batchMost + 1
        for number in 1...count { earlier.publish([7], key: key(number), in: .greylist, lifetime: day) }
        await earlier.tables.flush()
        let node = fixture.start()
        let (batches, inbox) = AsyncStream.makeStream(of: [FactUpdate].self)
        node.tables.restart { updates, _ in inbox.yield(updates) }
        var pair = GossipPair(readerKnows: SharedTable.allCases)
        var counts: [Int] = []
        for await updates in batches.prefix(3) {
            other.tables.apply(pair.publish(updates), ownID: other.ownMember.id)
            counts.append(other.values(in: .greylist).count)
            if counts.last == count { node.publish([], key: key(1), in: .greylist, lifetime: .zero) }
        }
        #expect(counts == [count - 1, count, count - 1])
        other.endMembership()
        #expect(other.values(in: .greylist).isEmpty)
    }

    @Test("a member of an older version receives all later facts although the greylist is too large for it")
    func olderMember() {
        var pair = GossipPair(readerKnows: [])
        let kinds = SharedTable.first.map(\.kind)
        let keys =
            kinds.map { FactKey($0, []) } + (1...5200).map { FactKey(SharedTable.greylist.kind, key($0)) }
        _ = pair.publish(keys.map { FactUpdate($0, [], lifetime: day) })
        #expect(!pair.isInStep)
        _ = pair.publish([], limiting: kinds)
        #expect(pair.isInStep)
    }

    @Test("a busy node does not report its own facts as those of a stranger")
    func ownFactsReturn() {
        var pair = GossipPair(readerKnows: [.greylist])
        let delayed = pair.members[0].replica.digest()
        _ = pair.publish([FactUpdate(FactKey(SharedTable.greylist.kind, []), [], lifetime: day)])
        let (reader, now) = (pair.members[1].replica, pair.now)
        let deltas = reader.deltas(for: delayed, octets: 1000, turn: 0, now: now.uptime).deltas
        var actions: [ClusterAction] = []
        pair.members[0].receive(.deltas(deltas, isCut: false), from: reader.node, now: now, into: &actions)
        #expect(deltas.count == 1 && actions.isEmpty)
    }
}

/// A member that publishes and one that reads.
private struct GossipPair {
    var members: [Gossip] = []
    var now = ClockReading(uptime: .start, wall: Timestamp(seconds: 1_800_000_000))

    init(readerKnows known: [SharedTable]) {
        let keys = [1, 2].map { Ed25519PrivateKey(seed: [UInt8](repeating: $0, count: 32))! }
        var ignored: [ClusterAction] = []
        for (key, tables) in zip(keys, [SharedTable.allCases, known]) {
            var member = Gossip(
                cluster: ClusterID(octets: [UInt8](1...16))!, key: key, incarnation: 1,
                table: FactTable(tables.map(\.factDescription))!, now: .start)
            member.setMembers(Set(keys.map(\.node)), into: &ignored)
            member.setPeers(Set(keys.map(\.node)), now: .start)
            members.append(member)
        }
    }

    var isInStep: Bool { !members[1].replica.lacks(members[0].replica.digest()) }

    /// Runs one round, and returns the reader's changes.
    mutating func publish(_ updates: [FactUpdate], limiting: [FactKind] = []) -> [FactChange] {
        var (actions, changes, random) = ([ClusterAction](), [FactChange](), SystemRandomNumberGenerator())
        now.uptime = now.uptime + .seconds(1)
        members[0].publish(updates, limiting: limiting, now: now, into: &actions)
        members[0].tick(now: now, using: &random, into: &actions)
        var receiver = 1
        while !actions.isEmpty {
            let sender = members[1 - receiver].replica.node
            for case .broadcast(.facts(let message), _) in exchange(&actions, with: []) {
                members[receiver].receive(message, from: sender, now: now, into: &actions)
            }
            for case .facts(let new) in actions where receiver == 1 { changes += new }
            receiver = 1 - receiver
        }
        return changes
    }
}
