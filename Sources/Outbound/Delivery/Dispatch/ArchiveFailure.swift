package import MailValues
import QueueEngine

/// An archive address that does not get its copies. No sender gets a report about that, so the status shows it.
package struct ArchiveFailure: Sendable, Equatable {
    /// Nil if the last copy was delivered.
    package var reply: Reply?
    /// Since the start or the last reload.
    package var expiredCount = 0
}

extension Envelope {
    /// A full or missing archive mailbox can be repaired, so its copies stay queued after a permanent failure too.
    func deferArchiveCopies(in results: inout [RecipientResult]) {
        for place in results.indices
        where results[place].kind == .bounced && isArchiveCopy(results[place].index) {
            results[place].kind = .deferred
        }
    }
}

extension QueueItem {
    /// Nearly all mail has a copy, so selecting the archive's address must not end the mail of real recipients.
    var hidingArchiveCopies: QueueItem {
        guard !envelope.archive.isEmpty, !envelope.waitingWithoutCopies.isEmpty else { return self }
        var item = self
        item.envelope.recipients = envelope.recipients.indices.filter { !envelope.isArchiveCopy($0) }
            .map { envelope.recipients[$0] }
        return item
    }
}

extension DispatchState {
    mutating func noteArchiveCopies(
        _ results: [RecipientResult], of envelope: Envelope, after settlement: Settlement
    ) {
        for (result, (_, progress)) in zip(results, settlement.progress) {
            noteArchiveCopy(result, of: envelope, isGivenUp: progress.state == .bounced)
        }
    }

    mutating func noteArchiveCopy(_ result: RecipientResult, of envelope: Envelope, isGivenUp: Bool = false) {
        guard envelope.isArchiveCopy(result.index) else { return }
        let address = envelope.recipients[result.index].mailbox
        var failure = archiveFailures[address] ?? ArchiveFailure()
        switch result.kind {
        case .delivered: failure.reply = nil
        case .deferred where isGivenUp: failure.expiredCount += 1
        case .deferred: failure.reply = result.reply
        // The operator has bounced it, or the store reports the problem.
        case .bounced, .withheld: return
        }
        archiveFailures[address] = failure == ArchiveFailure() ? nil : failure
    }
}
