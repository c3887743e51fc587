import MailValues
import QueueEngine

/// Reads that skip what is missing or damaged. They throw any other error, because it can be temporary.
extension QueueStore {
    func intactEnvelope(_ id: QueueID) throws(StoreError) -> Envelope? {
        do { return try envelope(id) } catch {
            guard case .damaged = error else { throw error }
            return nil
        }
    }

    func intactFirstPiece(_ id: QueueID) throws(StoreError) -> [UInt8]? {
        do { return try contentPiece(id, number: 0) } catch {
            guard case .damaged = error else { throw error }
            return nil
        }
    }
}
