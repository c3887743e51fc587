import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import QueueStorage
import Testing

@testable import QueueHandover

@Suite("A leave whose only receiver is evicted") struct LeavingEvictionTests {
    @Test("even during the final scan, the node takes its mail back, delivers it and then leaves")
    func deliversItself() async throws {
        let world = try LeavingWorldOfNodes(2)
        let (node, receiver) = (world.nodes[0], world.nodes[1])
        // Only the final scan sees marked messages.
        try node.start(wrap: { store in ObservedStore(store) { if $0.offered != nil { receiver.evict() } } })
        try receiver.start()
        await world.fill(node, 0..<5)
        node.leave()
        try await world.until("taken back") {
            node.hasLeft || (node.progress.waitsFor == .lastMember && node.progress.offered == 0)
        }
        #expect(!node.hasLeft && node.progress.possibleDuplicates == 5)
        #expect(try node.holdings().own.count == 5)
        _ = try await node.parts.dispatcher.carryOut(OperationOrder(.retry, by: "test", reason: ""), on: .all)
        try await world.until("left") { node.hasLeft }
        #expect(world.delivered == world.accepted.mapValues { _ in 1 })
        await world.stopAll()
    }
}

/// A real store that reports each envelope that a scan reads.
private final class ObservedStore: QueueStore {
    private let store: RocksQueue
    private let scanned: @Sendable (Envelope) -> Void

    init(_ store: RocksQueue, scanned: @escaping @Sendable (Envelope) -> Void) {
        self.store = store
        self.scanned = scanned
    }

    var intakeRefusal: StoreError? { store.intakeRefusal }
    var deliveryRefusal: StoreError? { store.deliveryRefusal }
    var isCertain: Bool { store.isCertain }

    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        store.commit(changes, lane: lane, completion: completion)
    }
    func withdraw(_ id: QueueID) { store.withdraw(id) }
    func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) { store.writeChunk(id, number: number, octets: octets, lane: lane, completion: completion) }
    func dropChunks(_ id: QueueID, count: UInt32) { store.dropChunks(id, count: count) }
    func envelope(_ id: QueueID) throws(StoreError) -> Envelope? { try store.envelope(id) }
    func contentPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8]? {
        try store.contentPiece(id, number: number)
    }
    func scan(_ body: (Envelope) -> Bool) throws(StoreError) {
        try store.scan {
            scanned($0)
            return body($0)
        }
    }
    func ledger(_ id: QueueID) throws(StoreError) -> [LedgerLine] { try store.ledger(id) }
    func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) throws(StoreError) {
        try store.notes(under: prefix, body)
    }
}
