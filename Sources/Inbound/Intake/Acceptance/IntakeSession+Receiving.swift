import Cryptography
import MailValues
import QueueEngine
import SMTPProtocol

/// The first step of acceptance: octets go from the client to memory and to the store.
extension IntakeSession {
    /// Chunks of one session that may wait for the store: one is being written, the next is ready.
    private static let chunksInFlightMaximum = 2

    func beginMessage() {
        guard transaction != nil else { return }
        let now = flow.clock()
        let message = IncomingMessage(id: flow.ids.next(at: now), at: now)
        if checksCampaigns { message.fingerprints = FingerprintReader() }
        incoming = message
    }

    func content(_ piece: [UInt8], asker: any AnswerTaker) -> Bool {
        guard let message = incoming, message.refusal == nil else { return true }
        message.bufferOctets += piece.count
        message.budgeted += piece.count
        message.buffer.append(piece)
        message.fingerprints?.take(piece)
        let hasMemory = flow.budget.add(piece.count)
        let isFull = message.bufferOctets >= policy.chunkOctets
        // Even if memory is short, the header section is only read from a full buffer.
        if isFull, case .buffering = message.phase { readHeader(of: message, isWhole: false) }
        if isFull || !hasMemory, case .streaming = message.phase { writeChunk(of: message, asker) }
        guard message.refusal == nil else { return true }
        if message.chunksInFlight >= Self.chunksInFlightMaximum { return false }
        guard !hasMemory else { return true }
        let waits = flow.budget.waitForMemory(holding: message.budgeted, on: asker.lane) { [weak asker] in
            asker?.resumeReading()
        }
        if !waits { discard(message, .outOfMemory) }
        return !waits
    }

    func endOfMessage(_ facts: MessageFacts, _ ticket: Ticket, _ asker: any AnswerTaker) -> Answer? {
        guard let message = incoming, transaction != nil else {
            return .refuse(Reply(451, EnhancedStatus(4, 3, 0), "Lost the transaction, try again"))
        }
        switch message.phase {
        case .buffering: readHeader(of: message, isWhole: true)
        case .streaming: writeChunk(of: message, asker)
        case .discarding, .flushing, .judging, .committing, .dropped: break
        }
        let end = IncomingMessage.EndOfData(facts: facts, ticket: ticket, asker: asker)
        guard message.chunksInFlight > 0 else { return judge(message, end) }
        message.phase = .flushing(end, message.refusal)
        return nil
    }

    // MARK: Chunks

    private func writeChunk(of message: IncomingMessage, _ asker: any AnswerTaker) {
        let (pieces, octets) = (message.buffer, message.bufferOctets)
        guard octets > 0 else { return }
        message.buffer = []
        message.bufferOctets = 0
        message.budgeted -= octets
        let chunks = message.chunks ?? reserveFirstChunk(of: message, asker.lane)
        for piece in pieces { chunks.digest.update(piece) }
        chunks.sizeOctets += octets
        chunks.count += 1
        chunks.inFlight += 1
        flow.store.writeChunk(message.id, number: chunks.count - 1, octets: pieces, lane: asker.lane) {
            [self] result in
            flow.budget.remove(octets)
            if case .failure(let error) = result { discard(message, .store(error)) }
            chunkEnded(of: message, asker)
        }
    }

    private func reserveFirstChunk(of message: IncomingMessage, _ lane: any Lane) -> IncomingMessage.Chunks {
        let chunks = IncomingMessage.Chunks()
        message.chunks = chunks
        for piece in message.firstPiece.dropFirst() { chunks.digest.update(piece) }
        // Not counted as in flight: chunk 1 follows at once and completes after it.
        flow.store.writeChunk(message.id, number: 0, octets: [], lane: lane) { [self] result in
            if case .failure(let error) = result { discard(message, .store(error)) }
        }
        return chunks
    }

    private func chunkEnded(of message: IncomingMessage, _ asker: any AnswerTaker) {
        message.chunks?.inFlight -= 1
        switch message.phase {
        case .dropped:
            dropChunks(of: message)
            asker.resumeReading()
        case .flushing(let end, _) where message.chunksInFlight == 0:
            if let answer = judge(message, end) { end.asker.answer(end.ticket, answer) }
        case .buffering, .streaming, .discarding, .flushing, .judging, .committing: asker.resumeReading()
        }
    }
}
