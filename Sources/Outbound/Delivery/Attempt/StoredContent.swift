import MailAuthentication
import MailValues
import MessageFormat
import QueueEngine
import SMTPProtocol
import Synchronization

/// A message's octets, piece by piece, from the store.
final class StoredContent: ContentSource {
    private let store: any QueueStore
    private let id: QueueID
    private let pieceCount: UInt32
    private let next = Atomic<UInt32>(0)
    private let trouble = Mutex<StoreError?>(nil)

    init(_ envelope: Envelope, in store: any QueueStore) {
        self.store = store
        id = envelope.id
        pieceCount = max(1, envelope.chunkCount)
    }

    /// Why the message could not be read, if it could not.
    var failure: StoreError? { trouble.withLock { $0 } }

    func next() async throws -> [[UInt8]] {
        let number = next.load(ordering: .relaxed)
        guard number < pieceCount else { return [] }
        do throws(StoreError) {
            let piece = try read(number)
            next.store(number + 1, ordering: .relaxed)
            return [piece]
        } catch {
            trouble.withLock { $0 = error }
            throw error
        }
    }

    func rewind() { next.store(0, ordering: .relaxed) }

    /// The message with another first piece, for a signature.
    func message(startingWith start: [[UInt8]]) -> MessageContent {
        MessageContent(start, laterPieces: 1..<Int(pieceCount)) { try self.read(UInt32($0)) }
    }

    private func read(_ number: UInt32) throws(StoreError) -> [UInt8] {
        guard let piece = try store.contentPiece(id, number: number) else {
            throw .damaged(detail: "piece \(number) of \(id) is missing")
        }
        return piece
    }
}

/// A message's octets that never left memory: handed over whole, nothing copied.
final class FreshContent: ContentSource {
    private let pieces: [[UInt8]]
    private let isGiven = Atomic<Bool>(false)

    init(_ pieces: [[UInt8]]) { self.pieces = pieces }

    var whole: [[UInt8]]? { pieces }

    func next() async throws -> [[UInt8]] {
        isGiven.exchange(true, ordering: .relaxed) ? [] : pieces
    }

    func rewind() { isGiven.store(false, ordering: .relaxed) }
}

/// Content that is finished only while this node has the right to deliver it.
final class GuardedContent: ContentSource {
    private let content: any ContentSource
    private let id: QueueID
    private let source: IPAddress?
    private let hasRight: DeliverySeams.Right

    init(
        _ content: any ContentSource, of id: QueueID, from source: IPAddress?,
        hasRight: @escaping DeliverySeams.Right
    ) {
        (self.content, self.id, self.source, self.hasRight) = (content, id, source, hasRight)
    }

    var mayFinish: Bool { hasRight(id, source) }
    var whole: [[UInt8]]? { content.whole }

    func next() async throws -> [[UInt8]] { try await content.next() }

    func rewind() { content.rewind() }
}

/// A new message, kept until the first attempt for each of its domains.
final class FreshMessage: Sendable {
    let envelope: Envelope
    let content: [[UInt8]]

    init(envelope: Envelope, content: [[UInt8]]) {
        self.envelope = envelope
        self.content = content
    }
}
