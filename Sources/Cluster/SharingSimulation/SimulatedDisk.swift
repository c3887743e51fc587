import MailValues
import QueueEngine
import Synchronization

/// The store of a simulated member. It keeps everything across restarts, and has no room for chunks or history.
final class SimulatedDisk: CopyStore, Lane {
    struct Contents {
        var notes: [[UInt8]: [UInt8]] = [:]
        var copyRecords: [[UInt8]: [UInt8]] = [:]
        var envelopes: [QueueID: Envelope] = [:]
        var pieces: [QueueID: [UInt8]] = [:]
    }

    let intakeRefusal: StoreError? = nil
    let deliveryRefusal: StoreError? = nil
    let isCertain = true
    private let stored: Mutex<Contents>

    init(_ contents: Contents = Contents()) { stored = Mutex(contents) }

    var contents: Contents { stored.withLock { $0 } }

    func commit(_ changes: [QueueChange], lane: any Lane, completion: @escaping StoreCompletion) {
        stored.withLock { stored in
            for change in changes {
                switch change {
                case .note(let key, let value): stored.notes[key] = value
                case .copyRecord(let key, let value): stored.copyRecords[key] = value
                case .accept(let message):
                    stored.envelopes[message.envelope.id] = message.envelope
                    stored.pieces[message.envelope.id] = Array(message.content.joined())
                case .amend(let envelope): stored.envelopes[envelope.id]?.holds = envelope.holds
                case .progress(let id, let list):
                    for (index, progress) in list {
                        stored.envelopes[id]?.recipients[index].progress = progress
                    }
                case .remove(let id, _, _), .removeCopyContent(let id, _):
                    (stored.envelopes[id], stored.pieces[id]) = (nil, nil)
                case .copyContent(let slot, _, let pieces, _): stored.pieces[slot] = Array(pieces.joined())
                case .ledger: break
                }
            }
        }
        lane.run { completion(.success(())) }
    }

    func notes(under prefix: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) {
        _ = contents.notes.allSatisfy { !$0.key.starts(with: prefix) || body($0.key, $0.value) }
    }

    func copyRecords(under prefix: [UInt8], from start: [UInt8], _ body: ([UInt8], [UInt8]) -> Bool) {
        _ = contents.copyRecords.filter {
            $0.key.starts(with: prefix) && !$0.key.lexicographicallyPrecedes(prefix + start)
        }
        .sorted { $0.key.lexicographicallyPrecedes($1.key) }.allSatisfy(body)
    }

    func writeChunk(
        _ id: QueueID, number: UInt32, octets: [[UInt8]], lane: any Lane,
        completion: @escaping StoreCompletion
    ) { lane.run { completion(.failure(.full)) } }
    func run(_ job: @escaping @Sendable () -> Void) { job() }
    func withdraw(_ id: QueueID) {}
    func dropChunks(_ id: QueueID, count: UInt32) {}
    func envelope(_ id: QueueID) -> Envelope? { contents.envelopes[id] }
    func contentPiece(_ id: QueueID, number: UInt32) -> [UInt8]? { contents.pieces[id] }
    func scan(_ body: (Envelope) -> Bool) {
        _ = contents.envelopes.values.sorted { $0.id < $1.id }.allSatisfy(body)
    }
    func ledger(_ id: QueueID) -> [LedgerLine] { [] }
}
