import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// How a message ends that is not accepted: it is refused, it times out, or the client aborts it.
extension IntakeSession {
    /// Notes a refusal that is sent after the end of data. The first one counts.
    func discard(_ message: IncomingMessage, _ refusal: Refusal) {
        switch message.phase {
        case .buffering, .streaming: message.phase = .discarding(refusal)
        case .flushing(let end, let earlier): message.phase = .flushing(end, earlier ?? refusal)
        case .discarding, .judging, .committing, .dropped: return
        }
        flow.budget.remove(message.releaseOctets())
    }

    /// Records the refusal and ends the transaction.
    func refuse(
        _ message: IncomingMessage, _ refusal: Refusal, _ judgement: Judgement = Judgement(),
        stage: NodeMetrics.RefusalStage = .content
    ) -> Answer {
        var reply = refusal.reply
        count(refused: reply)
        if SuppressionReplies.contains(reply) { flow.bounces?.countSuppressed(transaction?.stops.count ?? 0) }
        if refusal.goesToLedger {
            reply = Reply(reply.code, reply.enhanced, "\(reply.text) (id \(message.id))")
            reply.cause = refusal.reply.cause
        }
        var event = rejection(
            reply, id: message.id, sender: transaction?.mail.reversePath, to: transaction?.recipients ?? [])
        event.add("message_id", message.messageID)
        event.add("subject", message.subject)
        event.add("header_from", message.author)
        event.add("reason", refusal.reason)
        judgement.describe(in: &event)
        let line = event.encoded()
        flow.events.write(line)
        if refusal.goesToLedger { flow.refusals.write(LedgerLine(id: message.id, at: event.at, line: line)) }
        abortTransaction()
        return refuse(reply, stage: stage)
    }

    func withdraw(_ ticket: Ticket, asker: any AnswerTaker) {
        openTicket = nil
        guard let message = incoming else { return }
        switch message.phase {
        case .flushing: asker.answer(ticket, refuse(message, .chunksTimedOut, stage: .store))
        case .judging(_, let judge): asker.answer(ticket, refuse(message, .judgeTimedOut(name: judge)))
        case .committing: flow.store.withdraw(message.id)
        case .buffering, .streaming, .discarding, .dropped: break
        }
    }

    func abortTransaction() {
        transaction = nil
        guard let message = incoming else { return }
        switch message.phase {
        case .committing, .dropped: return
        // The judge still uses the octets, so they stay in the budget until it returns.
        case .judging(let task, _): task.cancel()
        case .buffering, .streaming, .discarding, .flushing: flow.budget.remove(message.releaseOctets())
        }
        incoming = nil
        message.phase = .dropped
        dropChunks(of: message)
    }

    func dropChunks(of message: IncomingMessage) {
        guard let chunks = message.chunks, chunks.inFlight == 0 else { return }
        flow.store.dropChunks(message.id, count: chunks.count)
    }
}
