import MailValues
package import QueueEngine

/// A message as the client sent it, without the head and before any header edit. Signatures are verified over this.
///
/// Dot-stuffing is removed, and bare line ends are CRLF (see `MessageFacts.repairedLineEnds`).
package struct OriginalOctets: Sendable {
    let id: QueueID
    /// The original of piece 0. The stored chunks after it contain only the body, which is never edited.
    let inMemory: [[UInt8]]
    let chunkCount: UInt32
    let store: any QueueStore

    package var pieceCount: Int { inMemory.count + Int(chunkCount) - 1 }

    /// One of the pieces `0..<pieceCount`. It may read the disk on the caller's thread.
    ///
    /// If the transaction was aborted, the chunks are deleted and this throws.
    package func piece(_ index: Int) throws(StoreError) -> [UInt8] {
        if index < inMemory.count { return inMemory[index] }
        return try store.requiredPiece(id, number: UInt32(index - inMemory.count + 1))
    }
}
