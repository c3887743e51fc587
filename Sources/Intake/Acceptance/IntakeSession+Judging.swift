import FilterValues
import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// The second step of acceptance: the node decides about the complete message.
extension IntakeSession {
    /// Returns the answer, or nil if it follows later. Without a judge or a key, nothing leaves the lane.
    func judge(_ message: IncomingMessage, _ end: IncomingMessage.EndOfData) -> Answer? {
        if let refusal = message.refusal { return refuse(message, refusal) }
        let judgement = judgeByCampaigns(message)
        if let reply = judgement.refusal { return refuse(message, .policy(reply), judgement) }
        guard message.judge != nil || !message.signingKeys.isEmpty, let transaction else {
            commit(message, judgement, end)
            return nil
        }
        let received = ReceivedMessage(
            id: message.id, receivedAt: message.startedAt, listener: listener,
            client: transaction.clientIdentity, direction: direction(of: transaction),
            clientName: clientName, helloName: helloName, reversePath: transaction.mail.reversePath,
            recipients: transaction.recipients, aliases: transaction.aliases, facts: end.facts,
            original: OriginalOctets(
                id: message.id, inMemory: message.original, chunkCount: message.chunks?.count ?? 1,
                store: flow.store),
            resolver: flow.resolver)
        let (judge, signing) = (message.judge, signing(of: message))
        let task = Task.detached { [self, lane = end.asker.lane] in
            let checked = judgement.merging(await judge?.judge(received) ?? Judgement())
            let result = await signing?.added(to: checked) ?? checked
            let copies = copies(of: received, result)
            let failure = await copyChunks(of: received.original, to: copies.dropFirst())
            lane.run { self.judged(message, result, copies, failure, end) }
        }
        message.phase = .judging(task, judge: judge?.name ?? "the DKIM signature")
        return nil
    }

    /// The judge that examines this transaction's message, if any.
    func messageJudge(for transaction: Transaction) -> (any MessageJudge)? {
        if let responder = transaction.responder { return responder }
        guard let judge = policy.judge else { return nil }
        return judge.examinesRelayClients || direction(of: transaction) == .incoming ? judge : nil
    }

    func direction(of transaction: Transaction) -> MailDirection {
        if transaction.clientIdentity.account != nil { return .submission }
        // A message that does not prove its provisional right is refused before it is judged.
        let mayRelay =
            transaction.provisional != nil || policy.relay.right(of: transaction.clientIdentity) != nil
        return mayRelay ? .outgoing : .incoming
    }

    private func copies(of message: ReceivedMessage, _ judgement: Judgement) -> [MessageCopy] {
        guard judgement.refusal == nil, !Task.isCancelled else { return [] }
        let groups = RecipientGroup.partition(judgement.groups, recipientCount: message.recipients.count)
        return groups.enumerated().map {
            MessageCopy(id: $0 == 0 ? message.id : flow.ids.next(at: message.receivedAt), group: $1)
        }
    }

    private func copyChunks(
        of original: OriginalOctets, to copies: ArraySlice<MessageCopy>
    ) async -> StoreError? {
        for copy in copies where copy.isStored && original.chunkCount > 1 {
            do {
                try await flow.store.copyChunks(of: original.id, count: original.chunkCount, to: copy.id)
            } catch { return error }
        }
        return nil
    }

    private func judged(
        _ message: IncomingMessage, _ judgement: Judgement, _ copies: [MessageCopy], _ failure: StoreError?,
        _ end: IncomingMessage.EndOfData
    ) {
        var refusal: Answer?
        if case .judging = message.phase {
            if let reply = judgement.refusal {
                // A client that is deferred must send the message again, so that is not held against it.
                if let offence = judgement.offence, !reply.isTransient { count(offence) }
                refusal = refuse(message, .policy(reply), judgement)
            } else if let failure {
                refusal = refuse(message, .store(failure), judgement, stage: .store)
            } else {
                refusal = commit(copies, of: message, judgement, end)
                if refusal == nil { return }
            }
        }
        dropChunks(of: copies, message)
        flow.budget.remove(message.releaseOctets())
        if let refusal { end.asker.answer(end.ticket, refusal) }
    }
}
