import MailValues
import QueueCopies
import QueueEngine
import QueueStorage

extension NewerData {
    private struct Transfer: Sendable {
        let id: QueueID
        let changes: @Sendable () async throws -> [QueueChange]
    }

    private static let messagesPerCommit = 64

    var mailSteps: [Step] {
        [Step(subject: "mail", run: keepMail), Step(subject: "copies for other members", run: keepCopies)]
    }

    private func keepMail(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        var (ids, additions, updates) = ([QueueID](), [Transfer](), [Transfer]())
        var dropped: [Transfer] = []
        let scan = Result<Void, any Error> { try present.scanIDs { ids.append($0) } }
        for id in ids {
            if try restored.envelope(id) == nil {
                let transfer = Transfer(id: id) { try await restored.changes(adding: id, from: present) }
                // The transfer reports a damaged envelope.
                let isDropped = (try? present.envelope(id))?.drop != nil
                if isDropped { dropped.append(transfer) } else { additions.append(transfer) }
            } else {
                updates.append(
                    Transfer(id: id) {
                        guard let own = try restored.envelope(id) else { return [] }
                        return try restored.changes(updating: own, from: present)
                    })
            }
        }
        for (transfers, noun) in [(additions, "message"), (dropped, "dropped message")] {
            let count = try commit(transfers, named: noun, in: restored, &report)
            if count > 0 {
                report.lines.append("kept \(Wording.count(count, noun)) that the backup does not have")
            }
        }
        try commit(updates, named: "newer envelope", in: restored, &report)
        try scan.get()
    }

    private func keepCopies(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        var transfers: [Transfer] = []
        let scan = Result<Void, any Error> {
            try CopyService.scanCopies(in: present) { owner, id in
                transfers.append(
                    Transfer(id: id) {
                        try await CopyService.changes(keepingCopy: id, of: owner, from: present, in: restored)
                    })
            }
        }
        let count = try commit(transfers, named: "copied message", in: restored, &report)
        if count > 0 {
            report.lines.append("kept \(Wording.count(count, "copied message")) of other members")
        }
        try scan.get()
    }

    /// Skips and reports the damaged ones. Returns how many it has kept.
    @discardableResult
    private func commit(
        _ transfers: [Transfer], named noun: String, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws -> Int {
        var count = 0
        for batch in transfers.batches(of: Self.messagesPerCommit) {
            var changes: [QueueChange] = []
            for transfer in batch {
                do {
                    let own = try wait(for: transfer.changes)
                    changes += own
                    if !own.isEmpty { count += 1 }
                } catch let error where Self.isDamage(error) {
                    report.problems.append("cannot keep the \(noun) \(transfer.id) (\(error))")
                }
            }
            try wait { [changes] in try await restored.commit(changes) }
            progress.show("\(Wording.count(count, noun)) kept …")
        }
        return count
    }
}
