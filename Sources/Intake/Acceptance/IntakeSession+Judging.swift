import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// The second step of acceptance: the node decides about the complete message.
extension IntakeSession {
    private static let headTooLong = Reply(
        451, EnhancedStatus(4, 3, 0), "The filter added too many header lines, try again later")

    /// Returns the answer, or nil if it follows later. Without a `MessageJudge`, nothing leaves the lane.
    func judge(_ message: IncomingMessage, _ end: IncomingMessage.EndOfData) -> Answer? {
        if let refusal = message.refusal { return refuse(message, refusal) }
        let judgement = judgeByCampaigns(message)
        guard judgement.refusal == nil, let transaction, let judge = messageJudge(for: transaction) else {
            return apply(judgement, to: message, end)
        }
        let received = ReceivedMessage(
            id: message.id, receivedAt: message.startedAt, listener: listener,
            client: transaction.clientIdentity,
            clientName: clientName, helloName: helloName, reversePath: transaction.mail.reversePath,
            recipients: transaction.recipients, facts: end.facts,
            original: OriginalOctets(
                id: message.id, inMemory: message.original, chunkCount: message.chunks?.count ?? 1,
                store: flow.store),
            resolver: flow.resolver)
        let task = Task.detached { [self, lane = end.asker.lane] in
            let result = judgement.merging(await judge.judge(received))
            lane.run { self.judged(message, result, end) }
        }
        message.phase = .judging(task, judge: judge.name)
        return nil
    }

    /// The judge that examines this transaction's message, if any.
    func messageJudge(for transaction: Transaction) -> (any MessageJudge)? {
        guard let judge = policy.judge else { return nil }
        if judge.examinesRelayClients { return judge }
        // A message that does not prove its provisional right is refused before it is judged.
        let mayRelay =
            transaction.provisional != nil || policy.relay.right(of: transaction.clientIdentity) != nil
        return mayRelay ? nil : judge
    }

    private func judged(_ message: IncomingMessage, _ judgement: Judgement, _ end: IncomingMessage.EndOfData)
    {
        guard case .judging = message.phase else { return flow.budget.remove(message.releaseOctets()) }
        guard let answer = apply(judgement, to: message, end) else { return }
        flow.budget.remove(message.releaseOctets())
        end.asker.answer(end.ticket, answer)
    }

    private func apply(
        _ judgement: Judgement, to message: IncomingMessage, _ end: IncomingMessage.EndOfData
    ) -> Answer? {
        if let reply = judgement.refusal { return refuse(message, .policy(reply), judgement) }
        if !judgement.tags.isEmpty {
            // RFC 8601 §4.1: results stand above the Received field of the host that found them.
            let head = judgement.tags.flatMap(\.octets) + message.firstPiece[0]
            guard head.count <= Envelope.Head.octetsLongest else {
                return refuse(message, .policy(Self.headTooLong), judgement)
            }
            message.firstPiece[0] = head
        }
        commit(message, judgement, end)
        return nil
    }
}
