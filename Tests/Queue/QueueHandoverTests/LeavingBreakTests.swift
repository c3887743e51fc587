import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import TestSupport
import Testing

@testable import QueueHandover

@Suite("A leaving that is broken off") struct LeavingBreakTests {
    /// When somebody's process ends, by what the leaving node shows.
    enum Moment: String, Sendable, CaseIterable {
        case marking, sending, nearlyDone, confirming
        func hasCome(_ progress: LeavingProgress) -> Bool {
            switch self {
            case .marking: progress.phase == .sending && !progress.receivers.isEmpty
            case .sending: progress.handedOver >= 60
            case .nearlyDone: progress.handedOver >= 180
            case .confirming: progress.phase != .sending && progress.handedOver >= 200
            }
        }
    }

    struct Case: Sendable, CustomTestStringConvertible {
        var moment: Moment
        var isReceiver: Bool
        var weather: LeavingLink.Weather
        var testDescription: String {
            "\(isReceiver ? "a receiver" : "the leaving node") at \(moment), of 1000 frames \(weather.lost) lost"
        }
    }

    static let cases: [Case] = Moment.allCases.flatMap { moment in
        [false, true].flatMap { isReceiver in
            [
                Case(moment: moment, isReceiver: isReceiver, weather: LeavingLink.Weather()),
                Case(
                    moment: moment, isReceiver: isReceiver,
                    weather: LeavingLink.Weather(lost: 30, delayMost: .milliseconds(8), refused: 50)),
            ]
        }
    }

    @Test(
        "at any moment, on either side, it loses nothing and goes on when called again", .serialized,
        arguments: cases)
    func goesOn(_ sample: Case) async throws {
        let world = try LeavingWorldOfNodes(3, sample.weather)
        let leavingNode = world.nodes[0]
        let victim = world.nodes[sample.isReceiver ? 1 : 0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<200)
        leavingNode.leave()
        for _ in 0..<2 {
            try await world.until("at \(sample.moment)") {
                sample.moment.hasCome(leavingNode.progress) || leavingNode.hasLeft
            }
            await victim.stop()
            guard !leavingNode.hasLeft else { break }
            try victim.start()
        }
        if !victim.isUp && !victim.hasLeft { try victim.start() }
        try await world.until("left") { leavingNode.hasLeft }
        if !leavingNode.isUp { try leavingNode.start() }
        for node in world.nodes where !node.isUp { try node.start() }
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("a link that was cut for a while is used again")
    func bearsCuts() async throws {
        let world = try LeavingWorldOfNodes(2)
        let leavingNode = world.nodes[0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<200)
        for part in 1...3 {
            world.link.cut(leavingNode, afterHandingOver: part * 40)
            if part == 1 { leavingNode.leave() }
            try await world.until("under way") { leavingNode.progress.handedOver >= part * 40 }
            let end = ContinuousClock.now + .milliseconds(300)
            try await world.until("quiet") { ContinuousClock.now > end }
            #expect(leavingNode.progress.phase == .sending)
            try world.check()
        }
        world.link.heal()
        try await world.until("left") { leavingNode.progress.phase == .left }
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("what a receiver has no space for goes to another")
    func goesToAnother() async throws {
        let world = try LeavingWorldOfNodes(3)
        let leavingNode = world.nodes[0]
        try world.nodes[0].start()
        try world.nodes[1].start(wrap: { FullStore($0) })
        try world.nodes[2].start()
        await world.fill(leavingNode, 0..<150)
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        try world.check(leavingNode: leavingNode)
        #expect(try world.nodes[1].holdings().own.isEmpty)
        #expect(try world.nodes[2].holdings().own.count == 150)
        await world.stopAll()
    }

    @Test(
        "whichever write fails, before or after it was done, on either side, nothing is lost", .serialized,
        arguments: [false, true], [false, true])
    func bearsFaults(onReceiver: Bool, afterwards: Bool) async throws {
        for call in [1, 2, 3, 5, 8, 13, 21, 34, 55] {
            let world = try LeavingWorldOfNodes(2)
            let leavingNode = world.nodes[0]
            let faulty = world.nodes[onReceiver ? 1 : 0]
            for node in world.nodes { try node.start() }
            await world.fill(leavingNode, 0..<80)
            await faulty.stop()
            var store: FaultyStore?
            try faulty.start(wrap: {
                let wrapped = FaultyStore($0, failingCall: call, afterwards: afterwards)
                store = wrapped
                return wrapped
            })
            leavingNode.leave()
            try await world.until("left, with fault \(call)") { leavingNode.progress.phase == .left }
            try world.check(leavingNode: leavingNode)
            await world.stopAll()
            if store?.hasFailed == false { break }
        }
    }

    @Test("mail that is delivered meanwhile goes out once, and reports that come of it go with the rest")
    func deliversMeanwhile() async throws {
        let world = try LeavingWorldOfNodes(3, LeavingLink.Weather(lost: 20))
        let leavingNode = world.nodes[0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<150)
        await world.fill(leavingNode, 150..<300, due: .zero)
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        // Receivers go on with what was due.
        let due = world.accepted.values.filter { $0.envelope.hold == nil && $0.number >= 150 }
        try await world.until("delivered") { world.delivered.count == due.count }
        try await world.until("at rest") {
            world.nodes.allSatisfy { $0.parts.dispatcher.status.inFlight == 0 }
        }
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("a node that stays after all keeps what nobody took, and is rid of the rest")
    func stays() async throws {
        let world = try LeavingWorldOfNodes(2)
        let leavingNode = world.nodes[0]
        for node in world.nodes { try node.start() }
        await world.fill(leavingNode, 0..<200)
        world.link.cut(leavingNode, afterHandingOver: 50)
        leavingNode.leave()
        try await world.until("under way") { leavingNode.progress.handedOver >= 50 }
        leavingNode.stay()
        world.link.heal()
        try await world.until("settled") {
            leavingNode.progress.phase == .staying && leavingNode.progress.receivers.isEmpty
        }
        let holdings = try leavingNode.holdings()
        #expect(holdings.marked.isEmpty && holdings.own.count < 160)
        #expect(leavingNode.parts.dispatcher.status.messages == holdings.own.count)
        try world.check()
        // And leaves again.
        leavingNode.leave()
        try await world.until("left") { leavingNode.progress.phase == .left }
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }

    @Test("a receiver that leaves in its turn tells another what it took, who answers for it")
    func transfersReceipts() async throws {
        let world = try LeavingWorldOfNodes(3)
        let (leavingNode, receiver) = (world.nodes[0], world.nodes[1])
        try leavingNode.start()
        try receiver.start()
        await world.fill(leavingNode, 0..<150)
        world.link.cut(leavingNode, afterHandingOver: 40)
        leavingNode.leave()
        try await world.until("under way") { leavingNode.progress.handedOver >= 40 }
        await leavingNode.stop()
        world.link.heal()
        try world.nodes[2].start()
        receiver.leave()
        try await world.until("the receiver left") { receiver.progress.phase == .left }
        await receiver.depart()
        try leavingNode.start()
        try await world.until("left") { leavingNode.progress.phase == .left }
        let last = try world.nodes[2].holdings()
        #expect(last.own.count == 150 && last.marked.isEmpty)
        try world.check(leavingNode: leavingNode)
        await world.stopAll()
    }
}

/// Takes no new mail; everything else is the real store's.
final class FullStore: QueueStore {
    private let store: RocksQueue
    init(_ store: RocksQueue) { self.store = store }

    var intakeRefusal: StoreError? { .full }
    var deliveryRefusal: StoreError? { store.deliveryRefusal }
    var isCertain: Bool { store.isCertain }

    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        store.commit(changes, lane: lane, completion: completion)
    }
    func withdraw(_ id: QueueID) { store.withdraw(id) }
    func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) { lane.run { completion(.failure(.full)) } }
    func dropChunks(_ id: QueueID, count: UInt32) { store.dropChunks(id, count: count) }
    func envelope(_ id: QueueID) throws(StoreError) -> Envelope? { try store.envelope(id) }
    func contentPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8]? {
        try store.contentPiece(id, number: number)
    }
    func scan(_ body: (Envelope) -> Bool) throws(StoreError) { try store.scan(body) }
    func ledger(_ id: QueueID) throws(StoreError) -> [LedgerLine] { try store.ledger(id) }
    func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) throws(StoreError) {
        try store.notes(under: prefix, body)
    }
}
