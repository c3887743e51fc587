import DNSRecords
import FilterValues
import MailAuthentication
import MailValues
import MilterAndSpamdProtocols
import QueueEngine
import RoutingPolicy
import SMTPProtocol

/// All that a complete message goes through in a task of its own: milters, the judge, changes, signatures, and splits.
///
/// A class, because its values are large, and a task would copy them.
final class Examination: Sendable {
    struct Outcome: Sendable {
        var judgement: Judgement
        /// Nil if no milter has seen the message.
        var changedTransaction: Transaction?
        var content: EditedContent?
        var splits: [MessageSplit] = []
        var failure: StoreError?
    }

    /// A milter may double the largest usual message.
    private static let newBodyOctetsMost = 128 << 20

    /// The sender checks of a larger message would delay the other sessions of the event loop.
    static let onLoopOctetsMost = 16 << 10

    let flow: IntakeFlow
    let policy: IntakePolicy
    let transaction: Transaction
    let received: ReceivedMessage
    /// The message as it will be sent: with the head, and after the node's header edits.
    let stored: OriginalOctets
    let milters: (session: any MilterSession, client: MilterClient)?
    let judge: (any MessageJudge)?
    let signingKeys: [DKIMSigningKey]
    private let headline: RecipientGroup.Headline
    private let loop: ForwardingLoop?

    init(
        flow: IntakeFlow, policy: IntakePolicy, transaction: Transaction, received: consuming ReceivedMessage,
        stored: OriginalOctets, milters: (session: any MilterSession, client: MilterClient)?,
        judge: (any MessageJudge)?, signingKeys: [DKIMSigningKey], loop: ForwardingLoop?,
        headline: RecipientGroup.Headline
    ) {
        (self.loop, self.headline) = (loop, headline)
        self.received = received
        (self.flow, self.policy, self.transaction, self.stored) = (flow, policy, transaction, stored)
        (self.milters, self.judge, self.signingKeys) = (milters, judge, signingKeys)
    }

    /// Calls `finish` on the lane, after this has returned. A small message may stay on the event loop; see decision 1.
    func start(
        after judgement: Judgement, on lane: any Lane, finish: @escaping @Sendable (Outcome) -> Void
    ) -> Task<Void, Never> {
        let executor = judge?.makeExecutor() ?? (isQuick ? lane as? any TaskExecutor : nil)
        return Task.detached(executorPreference: executor) {
            defer { withExtendedLifetime(executor) {} }
            let outcome = await self.run(after: judgement, on: lane)
            lane.run { finish(outcome) }
        }
    }

    /// Nil if no rule and no seal can concern this message.
    var changes: ChangePolicy? {
        policy.changes?.concerns(received.direction, to: transaction.recipients) == true
            && transaction.responder == nil
            ? policy.changes : nil
    }

    /// Responders read the store. Signing leaves the loop by itself.
    private var isQuick: Bool {
        transaction.responder == nil && milters == nil && stored.chunkCount == 1
            && (judge == nil && changes == nil
                || (judge == nil ? stored : received.original).inMemory.reduce(0) { $0 + $1.count }
                    <= Self.onLoopOctetsMost)
    }

    private func run(after judgement: Judgement, on lane: any Lane) async -> Outcome {
        var outcome = Outcome(judgement: judgement)
        var changedMessage: ReceivedMessage?
        var edited: EditableMessage?
        if let milters {
            let result = await milters.session.examine(editable, id: received.id, milters.client)
            outcome.judgement.merge(result.judgement)
            outcome.judgement.holds += result.holds(since: received.receivedAt)
            guard result.refusal == nil else { return outcome }
            guard result.discardedBy == nil, let changed = result.applied(to: transaction, policy.relay, flow)
            else {
                let reason =
                    result.discardedBy.map { "discarded by the milter \($0)" }
                    ?? "a milter deleted all recipients"
                let group = RecipientGroup(
                    recipients: Array(transaction.recipients.indices), .discard(reason: reason))
                outcome.splits = splits(
                    for: RecipientGroup.partition([group], of: transaction.recipients), firstID: received.id)
                return outcome
            }
            (outcome.changedTransaction, edited) = (changed, result.message)
            var received = received
            (received.reversePath, received.recipients) = (
                changed.mail.reversePath, changed.recipients
            )
            changedMessage = received
        }
        // The judge gets the original content, because the sender's signatures cover that.
        if let judge {
            let judgement =
                if let changedMessage { await judge.judge(changedMessage) } else {
                    await judge.judge(received)
                }
            outcome.judgement.merge(judgement)
        }
        guard outcome.judgement.refusal == nil, !Task.isCancelled else { return outcome }
        do { try await prepareSplits(&outcome, edited, lane) } catch { outcome.failure = error }
        if let judge, outcome.splits.contains(where: { $0.id != received.id }) {
            judge.message(received.id, isStoredAs: outcome.splits.map(\.id))
        }
        return outcome
    }

    private func splits(for groups: [RecipientGroup], firstID: QueueID) -> [MessageSplit] {
        groups.enumerated().map {
            MessageSplit(id: $0 == 0 ? firstID : flow.ids.next(at: received.receivedAt), group: $1)
        }
    }

    private var editable: EditableMessage {
        EditableMessage(
            start: Array(stored.inMemory.joined()), rest: stored.chunks, hostname: policy.hostname,
            bodyOctetsMost: Self.newBodyOctetsMost)
    }

    private func prepareSplits(
        _ outcome: inout Outcome, _ edited: EditableMessage?, _ lane: any Lane
    ) async throws(StoreError) {
        if let edited, edited.isChanged {
            outcome.content = try await EditedContent(
                edited, stored: stored, flow: flow, chunkOctets: policy.chunkOctets)
            outcome.content?.hasEightBit = edited.hasEightBit
        }
        let stored = outcome.content?.octets(in: flow.store) ?? stored
        if let loop {
            let recipients = (outcome.changedTransaction ?? transaction).recipients
            outcome.judgement.groups.insert(loop.repeated(among: recipients), at: 0)
        }
        let recipients = outcome.changedTransaction?.recipients ?? transaction.recipients
        let groups = RecipientGroup.applying(
            outcome.changedTransaction?.stops ?? transaction.stops,
            to: RecipientGroup.partition(outcome.judgement.groups, of: recipients), headline,
            dropsSuppressed: transaction.dropsSuppressed)
        if let changes { return try await prepareChangedSplits(&outcome, groups, stored, changes, lane) }
        if !signingKeys.isEmpty {
            outcome.judgement = await Signing(keys: signingKeys, stored: stored, at: received.receivedAt)
                .added(to: outcome.judgement, in: flow.signatures, for: lane)
            guard outcome.judgement.refusal == nil else { return }
        }
        outcome.splits = splits(for: groups, firstID: stored.id)
        for split in outcome.splits.dropFirst() where split.isStored && stored.chunkCount > 1 {
            try await flow.store.copyChunks(of: stored.id, count: stored.chunkCount, to: split.id)
        }
    }
}
