package import MailValues

extension QueueStore {
    /// Returns when the changes are on disk.
    package func commit(_ changes: [QueueChange]) async throws(StoreError) {
        try await waiting { commit(changes, lane: $0, completion: $1) }
    }

    /// Commits, and returns the error instead of throwing it.
    package func failure(committing changes: [QueueChange]) async -> StoreError? {
        do { try await commit(changes) } catch { return error }
        return nil
    }

    /// For changes whose loss does no harm.
    package func commitWithoutWaiting(_ changes: [QueueChange]) {
        commit(changes, lane: StoreThreadLane()) { _ in }
    }

    /// Writes the chunks of a message again under another id, one at a time. Chunk 0 is only reserved.
    ///
    /// Reads on the caller's thread. Unless the caller commits the copy, it must call `dropChunks`, also after an error.
    package func copyChunks(of id: QueueID, count: UInt32, to copy: QueueID) async throws(StoreError) {
        for number in 0..<count {
            let octets = number == 0 ? [] : [try requiredPiece(id, number: number)]
            try await writeChunk(copy, number: number, octets: octets)
        }
    }

    package func writeChunk(_ id: QueueID, number: UInt32, octets: [[UInt8]]) async throws(StoreError) {
        try await waiting { writeChunk(id, number: number, octets: octets, lane: $0, completion: $1) }
    }

    package func requiredPiece(_ id: QueueID, number: UInt32) throws(StoreError) -> [UInt8] {
        guard let piece = try contentPiece(id, number: number) else {
            throw .sick(detail: "chunk \(number) of \(id) is missing")
        }
        return piece
    }

    private func waiting(for write: (any Lane, @escaping StoreCompletion) -> Void) async throws(StoreError) {
        let result: Result<Void, StoreError> = await withCheckedContinuation { continuation in
            write(StoreThreadLane()) { continuation.resume(returning: $0) }
        }
        try result.get()
    }
}

/// Runs a completion on the thread that reports it.
package final class StoreThreadLane: Lane {
    package init() {}
    package func run(_ job: @escaping @Sendable () -> Void) { job() }
}
