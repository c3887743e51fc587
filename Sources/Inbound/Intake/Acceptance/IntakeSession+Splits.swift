import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// The commit of a judged message: one synced write stores the splits for all groups of recipients.
extension IntakeSession {
    private static let headTooLong = Reply(
        451, EnhancedStatus(4, 3, 0), "The filter added too many header lines, try again later")

    /// Returns a refusal, or nil if the answer follows after the commit.
    func commit(
        _ splits: [MessageSplit], of message: IncomingMessage, _ judgement: Judgement,
        _ end: IncomingMessage.EndOfData
    ) -> Answer? {
        guard let transaction else { return nil }
        var whole = envelope(of: transaction, message, end.facts, judgement)
        whole.markRepeatedLegs(order: splits.lazy.flatMap(\.group.recipients))
        var counter = TenantCount.Counter(for: whole)
        let hasOtherOwners = splits.count > 1 && !whole.recipients.haveSameOwners
        let (patience, slack) = takePatience()
        var changes: [QueueChange] = []
        changes.reserveCapacity(2 * splits.count)
        for split in splits {
            let tags = split.tags(after: judgement.tags)
            var new = NewMessage(
                envelope: split.envelope(from: whole, tagOctets: tags.count),
                content: split.content?.firstPiece ?? message.firstPiece,
                patience: patience, slack: slack)
            guard new.envelope.head.sizeOctets <= Envelope.Head.octetsLongest else {
                return refuse(message, .policy(Self.headTooLong), judgement)
            }
            new.envelope.wasSuppressed = split.group.stopCause == .suppressedRecipient
            new.content[0] = tags + new.content[0]
            new.envelope.prepareArchive(isFirst: split.id == splits[0].id, splitCount: splits.count)
            if split.isStored { changes.append(.accept(new)) }
            var event = reception(
                new.envelope, transaction, judgement, message, hasOtherOwners: hasOtherOwners)
            event.add(
                counter.counts(of: new.envelope, isStopped: !split.isStored || new.envelope.isQuarantined))
            changes += history(of: split, new.envelope, among: splits, reception: event).map {
                .ledger(LedgerLine(id: split.id, at: $0.at, line: $0.encoded()))
            }
        }
        self.transaction = nil
        message.phase = .committing
        flow.store.commit(changes, lane: end.asker.lane) { [self, changes, whole] result in
            flow.budget.remove(message.budgeted)
            if incoming === message { incoming = nil }
            if case .failure(let error) = result {
                dropChunks(of: splits, count: message.chunks?.count)
                return end.asker.answer(end.ticket, notStored(whole, error))
            }
            if !splits[0].isStored { dropChunks(of: message) }
            if let offence = judgement.offence {
                count(offence)
            } else if splits.allSatisfy({ $0.group.kind == .good }) {
                countGood()
            }
            for split in splits
            where !split.isStored && [.suppressed, .suppressedRecipient].contains(split.group.stopCause) {
                flow.bounces?.countSuppressed(split.group.recipients.count)
            }
            announce(changes, on: end.asker.lane)
            end.asker.answer(end.ticket, accepted(whole))
        }
        return nil
    }

    /// Deletes the chunks that were written for the additional splits.
    func dropChunks(of splits: [MessageSplit], count: UInt32?) {
        for split in splits.dropFirst() where split.isStored {
            guard let count = split.content.map({ $0.chunks?.count }) ?? count else { continue }
            flow.store.dropChunks(split.id, count: count)
        }
    }

    private func history(
        of split: MessageSplit, _ envelope: Envelope, among splits: [MessageSplit], reception: consuming Event
    ) -> [Event] {
        for field in split.group.fields { reception.add(field.name, field.value) }
        if !split.steps.isEmpty { reception.add("changes", .list(split.steps)) }
        if split.id != splits[0].id {
            reception.add("copy_of", splits[0].id.description)
        } else if splits.count > 1 {
            reception.add("copies", .list(splits.dropFirst().map(\.id.description)))
        }
        guard case .discard(let reason) = split.group.disposition else { return [reception] }
        guard split.group.stopCause != .suppressedRecipient else {
            return [reception] + drops(of: envelope, reason: reason)
        }
        var deletion = Event(.deletion, at: reception.at, message: split.id)
        deletion.add("by", MessageSplit.holdOwner)
        deletion.add("reason", reason)
        deletion.add("operation", "discard")
        return [reception, deletion]
    }

    /// The report about suppressed recipients that the node has accepted. It names only what the client has written.
    private func drops(of envelope: Envelope, reason: String) -> [Event] {
        var seen: Set<Mailbox> = []
        let addresses = envelope.withoutCopies.map(\.written).filter { seen.insert($0).inserted }
        return stride(from: 0, to: addresses.count, by: Envelope.recipientsInEvent).map { first in
            let some = addresses[first...].prefix(Envelope.recipientsInEvent).map(\.description)
            var event = Event(.deletion, at: envelope.acceptedAt, message: envelope.id)
            event.add("by", "suppression list")
            event.add("reason", reason)
            event.add("operation", "suppress")
            event.add("from", envelope.reversePath.description)
            event.add("to", .list(some))
            event.add("rcpt_to", .list(some))
            envelope.describeLabels { event.add($0, $1) }
            return event
        }
    }

    private func announce(_ changes: [QueueChange], on lane: any Lane) {
        for case .ledger(let line) in changes { flow.events.write(line.line) }
        for case .accept(let new) in changes {
            flow.feed.arrived(
                new.envelope, content: new.envelope.isKeptInMemory ? new.content : [], on: lane)
        }
    }
}
