import HandoverProtocol
import MailValues
import QueueEngine
import Testing

@Suite("Leaving, with everything that goes wrong") struct LeavingSimulationTests {
    /// Mail on the first node, some of it large.
    private static func fill(_ world: LeavingWorld, _ node: Int, count: Int) {
        for _ in 0..<count {
            let number = world.accepted.count
            let id = QueueID(
                at: Timestamp(milliseconds: 1_790_000_000_000 + Int64(number)),
                entropyHigh: UInt16(number), entropyLow: world.random.next())
            let pieces = world.random.chance(0.15) ? Int.random(in: 2...4, using: &world.random) : 1
            let content = (0..<pieces).map { piece in
                [UInt8](
                    repeating: UInt8(truncatingIfNeeded: number &+ piece),
                    count: .random(in: 1...400, using: &world.random))
            }
            let due = Timestamp(milliseconds: .random(in: 0...1_000_000, using: &world.random))
            world[node].accept(id, content: content, due: due)
        }
    }

    /// Two minutes in which anything may happen, then peace: the leaving node must get away, and nothing be lost.
    private static func story(seed: UInt64, nodes: Int, passCount: Int = 0) -> LeavingWorld {
        let world = LeavingWorld(seed: seed, nodeCount: nodes)
        fill(world, 0, count: .random(in: 1...60, using: &world.random))
        fill(world, 1, count: .random(in: 0...10, using: &world.random))
        world.faults.loss = world.random.chance(0.5) ? 0.1 : 0
        world.faults.repetition = world.random.chance(0.5) ? 0.2 : 0
        world.faults.badWrites = world.random.chance(0.5) ? 0.05 : 0
        world.after(passCount == 0 ? 1_000 : .random(in: 1_000...100_000, using: &world.random)) {
            world[0].leave()
        }
        for number in 0..<passCount {
            world.after(.random(in: 0...110_000, using: &world.random)) { world[number % nodes].pass() }
        }
        for _ in 0..<Int.random(in: 0...8, using: &world.random) {
            let victim = Int.random(in: 0..<nodes, using: &world.random)
            let at = Int64.random(in: 500...60_000, using: &world.random)
            world.after(at) { world[victim].stop() }
            world.after(at + .random(in: 1...20_000, using: &world.random)) {
                if !world[victim].isUp { world[victim].start() }
            }
        }
        for _ in 0..<Int.random(in: 0...4, using: &world.random) {
            let receiver = Int.random(in: 1..<nodes, using: &world.random)
            world.after(.random(in: 0...60_000, using: &world.random)) { world[receiver].isFull.toggle() }
        }
        if world.random.chance(0.3) {
            world.after(.random(in: 1_000...60_000, using: &world.random)) { world[0].stay() }
        }
        if nodes > 2, world.random.chance(0.4) {
            world.after(.random(in: 1_000...90_000, using: &world.random)) { world[1].leave() }
            if world.random.chance(0.3) {
                world.after(.random(in: 1_000...90_000, using: &world.random)) { world[1].stay() }
            }
        }
        _ = world.run(.seconds(120))
        world.faults = LeavingWorld.Faults()
        for number in 0..<nodes {
            world[number].isFull = false
            if !world[number].isUp && !world[number].hasLeft { world[number].start() }
        }
        world[0].leave()
        _ = world.run(.seconds(1_800)) {
            (0..<nodes).allSatisfy { world[$0].hasLeft == world[$0].wantsToLeave }
        }
        world.checkAll()
        return world
    }

    private static func lack(_ world: LeavingWorld, nodes: Int) -> String? {
        if let violation = world.violation { return violation }
        for number in 0..<nodes where world[number].wantsToLeave && !world[number].hasLeft {
            return "node \(number) did not get away: \(world[number].machine.leavingNode.phase)"
        }
        for id in world.accepted.keys where world.delivered[id] == nil && world.owners(of: id).count != 1 {
            return "\(id) has the owners \(world.owners(of: id))"
        }
        return nil
    }

    @Test(
        "whatever dies, is lost, repeated or refused: nothing is lost, nobody owns what another owns, and who leaves gets away",
        // The last holds a receiver that died with half a receipt transfer in memory.
        arguments: Array(0..<8) + [59])
    func survives(_ part: UInt64) {
        for seed in (part * 50)..<(part * 50 + 50) {
            let nodes = 3 + Int(seed % 3)
            let world = Self.story(seed: seed, nodes: nodes)
            let lack = Self.lack(world, nodes: nodes)
            #expect(lack == nil, "seed \(seed)")
            if lack != nil { return }
        }
    }

    @Test(
        "messages that are passed back and forth, also while nodes leave, keep one owner",
        arguments: UInt64(0)..<4)
    func passes(_ part: UInt64) {
        for seed in (part * 10)..<(part * 10 + 10) {
            let nodes = 3 + Int(seed % 2)
            let world = Self.story(seed: seed, nodes: nodes, passCount: 600)
            // A pass can still be open when the last node has left.
            _ = world.run(.seconds(30))
            #expect(Self.lack(world, nodes: nodes) == nil, "seed \(seed)")
            #expect((0..<nodes).contains { world[$0].disk.epoch > 3 })
        }
    }

    @Test("a receiver that does not answer its offers delays no pass to another")
    func slowReceiver() throws {
        let ids = (UInt8(1)...3).map { NodeID(octets: [UInt8](repeating: $0, count: 32))! }
        var (node, actions) = (LeavingNode(me: ids[0], epoch: 0), [LeavingNode.Action]())
        func handle(_ event: LeavingNode.Event) { node.handle(event, now: Uptime(milliseconds: 0), &actions) }
        for receiver in ids[1...] { handle(.member(receiver, .alive)) }
        for (number, receiver) in ids[1...].enumerated() {
            let (id, session) = (
                QueueID(high: 1, low: UInt64(number)), HandoverSession(epoch: UInt64(number + 1), round: 1)
            )
            #expect(node.passReceivers(now: Uptime(milliseconds: 0)) == Set(ids[(number + 1)...]))
            handle(.pass([.init(id, due: Timestamp(seconds: 0), octets: 1)], to: receiver))
            handle(.epochWritten)
            let subject = HandoverFrame.Subject(leavingNode: ids[0], receiver: receiver)
            handle(
                .frame(
                    .opened(subject, session, nonce: 1, isAccepting: true, hasReceipts: true), from: receiver)
            )
            handle(.marked(receiver, [id], busy: [], gone: []))
        }
        #expect(
            ids[1...].map { node.receivers[$0]?.marks.values.first?.status } == [
                .offered(count: 0), .offered(count: 0),
            ])
    }

    @Test("a node that left and came back is one to leave to, again and again", arguments: [0, 20])
    func leavesInTurn(_ count: Int) {
        let world = LeavingWorld(seed: 11, nodeCount: 2)
        Self.fill(world, 1, count: count)
        for (round, leavingNode) in [1, 0, 1, 0].enumerated() {
            world[leavingNode].leave()
            let isGone = world.run(.seconds(60)) { world[leavingNode].hasLeft }
            #expect(isGone, "round \(round): \(world[leavingNode].machine.leavingNode.phase)")
            world.checkAll()
            world[leavingNode].comeBack()
            _ = world.run(.seconds(2))
        }
        #expect(Self.lack(world, nodes: 2) == nil)
    }

    @Test("in peace everything is given away, spread over all, each message once")
    func leavesInPeace() {
        let world = LeavingWorld(seed: 7, nodeCount: 4)
        Self.fill(world, 0, count: 200)
        world[0].leave()
        let isGone = world.run(.seconds(60)) { world[0].hasLeft }
        #expect(isGone)
        world.checkAll()
        #expect(Self.lack(world, nodes: 4) == nil)
        for receiver in 1...3 { #expect(world[receiver].disk.receipts.values.joined().count > 20) }
    }

    @Test(
        "each write fails once, done all the same or not: nothing is lost, and the leaving node gets away",
        arguments: [true, false])
    func survivesBadWrites(_ isDone: Bool) {
        var number = 1
        while true {
            let world = LeavingWorld(seed: 3, nodeCount: 3)
            Self.fill(world, 0, count: 12)
            world.faults.badWrite = number
            world.faults.isDoneAllTheSame = isDone
            world[0].leave()
            _ = world.run(.seconds(120)) { world[0].hasLeft }
            world.checkAll()
            #expect(Self.lack(world, nodes: 3) == nil, "write \(number)")
            if world.writeCount < number { break }
            number += 1
        }
        #expect(number > 10)
    }
}
