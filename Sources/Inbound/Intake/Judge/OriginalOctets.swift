import FilterValues
import MailAuthentication
import MailValues
import MessageFormat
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

    /// The pieces that are in the store.
    var chunks: MessageOctets {
        MessageOctets(pieceCount: Int(chunkCount) - 1) { try? piece(inMemory.count + $0) }
    }
    var unreadable: StoreError { .sick(detail: "a chunk of \(id) cannot be read") }

    var content: MessageContent {
        MessageContent(inMemory, laterPieces: inMemory.count..<pieceCount, limits: Self.headerLimits) {
            try piece($0)
        }
    }

    /// Intake has applied its limits to the client's header section, and has then added to it.
    static var headerLimits: HeaderLimits {
        var limits = HeaderLimits()
        (limits.sectionOctets, limits.fieldCount) = (2 * limits.sectionOctets, 2 * limits.fieldCount)
        return limits
    }
}
