import DNSRecords
import FilterValues
import MailAuthentication
import MailValues
import NeighbourProtocols
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// All that a complete message goes through outside the event loop: milters, the judge, signatures, and copies.
struct Examination: Sendable {
    struct Outcome: Sendable {
        var judgement: Judgement
        /// With the changes of the milters.
        var transaction: Transaction
        var content: EditedContent?
        var copies: [MessageCopy] = []
        var failure: StoreError?
    }

    /// A milter may double the largest usual message.
    private static let newBodyOctetsMost = 128 << 20

    let flow: IntakeFlow
    let policy: IntakePolicy
    let transaction: Transaction
    let received: ReceivedMessage
    /// The message as it will be sent: with the head, and after the node's header edits.
    let stored: OriginalOctets
    let milters: (session: any MilterSession, client: MilterClient)?
    let judge: (any MessageJudge)?
    let signingKeys: [DKIMSigningKey]

    func run(after judgement: Judgement) async -> Outcome {
        var outcome = Outcome(judgement: judgement, transaction: transaction)
        var received = received
        var edited: EditableMessage?
        if let milters {
            let result = await milters.session.examine(editable, id: received.id, milters.client)
            outcome.judgement = judgement.merging(result.judgement)
            outcome.judgement.holds += result.holds(since: received.receivedAt)
            guard result.refusal == nil else { return outcome }
            guard result.discardedBy == nil, let changed = result.applied(to: transaction) else {
                let reason =
                    result.discardedBy.map { "discarded by the milter \($0)" }
                    ?? "a milter deleted all recipients"
                let group = RecipientGroup(
                    recipients: Array(transaction.recipients.indices), .discard(reason: reason))
                outcome.copies = [MessageCopy(id: received.id, group: group)]
                return outcome
            }
            (outcome.transaction, edited) = (changed, result.message)
            (received.reversePath, received.recipients, received.aliases) = (
                changed.mail.reversePath, changed.recipients, changed.aliases
            )
        }
        // The judge gets the original content, because the sender's signatures cover that.
        if let judge { outcome.judgement = outcome.judgement.merging(await judge.judge(received)) }
        guard outcome.judgement.refusal == nil, !Task.isCancelled else { return outcome }
        do { try await prepareCopies(&outcome, edited) } catch { outcome.failure = error }
        return outcome
    }

    private var editable: EditableMessage {
        let first = stored.inMemory.count
        let rest = MessageOctets(pieceCount: stored.pieceCount - first) { try? stored.piece(first + $0) }
        return EditableMessage(
            start: Array(stored.inMemory.joined()), rest: rest, hostname: policy.hostname,
            bodyOctetsMost: Self.newBodyOctetsMost)
    }

    private func prepareCopies(_ outcome: inout Outcome, _ edited: EditableMessage?) async throws(StoreError)
    {
        if let edited {
            outcome.content = try await EditedContent(
                edited, stored: stored, flow: flow, chunkOctets: policy.chunkOctets)
        }
        let stored = outcome.content?.octets(in: flow.store) ?? stored
        if !signingKeys.isEmpty {
            outcome.judgement = await Signing(keys: signingKeys, stored: stored, at: received.receivedAt)
                .added(to: outcome.judgement)
            guard outcome.judgement.refusal == nil else { return }
        }
        let groups = RecipientGroup.partition(
            outcome.judgement.groups, recipientCount: outcome.transaction.recipients.count)
        outcome.copies = groups.enumerated().map {
            MessageCopy(id: $0 == 0 ? stored.id : flow.ids.next(at: received.receivedAt), group: $1)
        }
        for copy in outcome.copies.dropFirst() where copy.isStored && stored.chunkCount > 1 {
            try await flow.store.copyChunks(of: stored.id, count: stored.chunkCount, to: copy.id)
        }
    }
}
