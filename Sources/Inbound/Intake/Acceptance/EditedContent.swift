import Cryptography
import FilterValues
import MailValues
import MessageChanges
import QueueEngine

/// A message that milters or rules have edited, before it is stored.
protocol ContentEdit {
    /// The fields down to the node's own Received field.
    var head: [UInt8] { get }
    /// The other fields and the blank line.
    var header: [UInt8] { get }
    var body: MessageOctets { get }
    /// Nil if the body is unchanged.
    var newBodyOctets: Int? { get }
}

extension ChangedMessage: ContentEdit {}

/// The content of an edited message, ready for the commit.
///
/// The store allows one write for each chunk. So a large message with a new body is written under a new id.
struct EditedContent: Sendable {
    let id: QueueID
    /// The head, and then the rest of piece 0.
    private(set) var firstPiece: [[UInt8]]
    /// Nil if piece 0 is the whole message.
    private(set) var chunks: IncomingMessage.Chunks?
    /// The edit may have added octets outside ASCII.
    var hasEightBit = false

    /// After an error, nothing new is left in the store.
    ///
    /// - Parameter isCopy: the stored message keeps its id and its chunks.
    init(
        _ edit: some ContentEdit, stored: OriginalOctets, isCopy: Bool = false, flow: IntakeFlow,
        chunkOctets: Int
    ) async throws(StoreError) {
        let isLarge = edit.newBodyOctets.map { $0 > chunkOctets } ?? (stored.chunkCount > 1)
        let needsID = isCopy || edit.newBodyOctets != nil && (isLarge || stored.chunkCount > 1)
        id = needsID ? flow.ids.next(at: stored.id.time) : stored.id
        firstPiece = [needsID ? edit.head.replacing(stored.id.text, with: id.text) : edit.head, edit.header]
        guard isLarge else {
            for number in 0..<edit.body.pieceCount {
                guard let piece = edit.body.piece(number) else { throw stored.unreadable }
                if !piece.isEmpty { firstPiece.append(piece) }
            }
            return
        }
        let chunks = IncomingMessage.Chunks()
        self.chunks = chunks
        chunks.digest.update(firstPiece[1])
        guard needsID else {
            for number in 1..<stored.chunkCount {
                chunks.add(try flow.store.requiredPiece(id, number: number))
            }
            return
        }
        do { try await write(edit.body, of: stored, to: chunks, chunkOctets: chunkOctets) } catch {
            flow.store.dropChunks(id, count: chunks.count)
            throw error
        }
    }

    func octets(in store: any QueueStore) -> OriginalOctets {
        OriginalOctets(id: id, inMemory: firstPiece, chunkCount: chunks?.count ?? 1, store: store)
    }

    /// Sets the sizes and the digest. Call it only once.
    func describe(in envelope: inout Envelope) {
        envelope.sizeOctets = firstPiece.reduce(chunks?.sizeOctets ?? 0) { $0 + $1.count }
        envelope.head.sizeOctets = firstPiece[0].count
        envelope.chunkCount = chunks?.count ?? 0
        envelope.digest = chunks?.digest.finish() ?? []
    }

    private func write(
        _ body: MessageOctets, of stored: OriginalOctets, to chunks: IncomingMessage.Chunks, chunkOctets: Int
    ) async throws(StoreError) {
        try await stored.store.writeChunk(id, number: 0, octets: [])
        var waiting: ArraySlice<UInt8> = []
        for number in 0..<body.pieceCount {
            guard let piece = body.piece(number) else { throw stored.unreadable }
            waiting = (waiting.isEmpty ? piece : Array(waiting) + piece)[...]
            while waiting.count >= (number == body.pieceCount - 1 ? 1 : chunkOctets) {
                let chunk = Array(waiting.prefix(chunkOctets))
                waiting = waiting.dropFirst(chunkOctets)
                chunks.add(chunk)
                try await stored.store.writeChunk(id, number: chunks.count - 1, octets: [chunk])
            }
        }
    }
}

extension IncomingMessage.Chunks {
    fileprivate func add(_ piece: [UInt8]) {
        digest.update(piece)
        sizeOctets += piece.count
        count += 1
    }
}
