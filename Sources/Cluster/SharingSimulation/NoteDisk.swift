import MailValues
import QueueEngine
import Synchronization

/// The store of a simulated member. It keeps notes across restarts, and has no room for mail.
final class NoteDisk: QueueStore, Lane {
    let intakeRefusal: StoreError? = .full
    let deliveryRefusal: StoreError? = nil
    let isCertain = true
    private let stored = Mutex<[[UInt8]: [UInt8]]>([:])

    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        stored.withLock { for case .note(let key, let value) in changes { $0[key] = value } }
        lane.run { completion(.success(())) }
    }

    func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) {
        _ = stored.withLock { $0 }.allSatisfy { !$0.key.starts(with: prefix) || body($0.key, $0.value) }
    }

    func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) { lane.run { completion(.failure(.full)) } }
    func run(_ job: @escaping @Sendable () -> Void) { job() }
    func withdraw(_ id: QueueID) {}
    func dropChunks(_ id: QueueID, count: UInt32) {}
    func envelope(_ id: QueueID) -> Envelope? { nil }
    func contentPiece(_ id: QueueID, number: UInt32) -> [UInt8]? { nil }
    func scan(_ body: (Envelope) -> Bool) {}
    func ledger(_ id: QueueID) -> [LedgerLine] { [] }
}
