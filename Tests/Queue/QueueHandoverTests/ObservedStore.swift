import MailValues
import QueueEngine
import QueueStorage

/// A real store that reports each envelope that a scan reads, and each commit.
final class ObservedStore: QueueStore {
    private let store: RocksQueue
    private let scanned: @Sendable (Envelope) -> Void
    /// Returns an error to make the commit fail.
    private let committing: @Sendable ([QueueChange]) -> StoreError?

    init(
        _ store: RocksQueue, scanned: @escaping @Sendable (Envelope) -> Void = { _ in },
        committing: @escaping @Sendable ([QueueChange]) -> StoreError? = { _ in nil }
    ) {
        self.committing = committing
        self.store = store
        self.scanned = scanned
    }

    var intakeRefusal: StoreError? { store.intakeRefusal }
    var deliveryRefusal: StoreError? { store.deliveryRefusal }
    var isCertain: Bool { store.isCertain }

    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        if let error = committing(changes) { return lane.run { completion(.failure(error)) } }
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
