import BounceService
import CustomerEvents
import CustomerService
import MailValues
import QueueEngine
import QueueStorage

extension NewerData {
    /// The steps for everything but mail, in the order in which they run.
    var stateSteps: [Step] {
        [
            Step(subject: "customer data", run: keepCustomers),
            Step(subject: "suppressions", run: keepSuppressions),
            Step(subject: "idempotency keys and sending counts", run: keepNotes),
            Step(subject: "blocks", run: listDecisions),
        ]
    }

    /// The operator may restore in order to undo a change, so newer objects are only set aside.
    private func keepCustomers(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        try wait { try await UsageService.keepCounts(of: present, in: restored) }
        try wait { try await WebhookService.keepEvents(of: present, in: restored) }
        let newer = try wait { [isOfOtherNode] in
            try await CustomerService.keepReplaced(
                of: present, in: restored, isOfOtherNode: isOfOtherNode)
        }
        if newer.erasureCount > 0 {
            report.lines.append(
                "kept \(Wording.count(newer.erasureCount, "newer erasure")); the node erases again after the start"
            )
        }
        if newer.replacedCount > 0 {
            report.lines += [
                "the backup lacks changes of \(Wording.count(newer.replacedCount, "customer object")); "
                    + "unless another member has them, unknown recipients get 451 until you do one of these:",
                "  import them before you release mail; `chappe customers export --replaced --secrets` prints them",
                "  run `chappe customers discard-replaced` to keep the backup's state",
            ]
        }
        report.listUndone("removals", newer.removals)
        report.listUndone("erasures of tenants", newer.unerasedTenants)
    }

    private func keepNotes(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        for kind in KeptNotes.all(now: now) {
            try kind.copy(from: present, to: restored) { changes in
                try wait { try await restored.commit(changes) }
            }
        }
    }

    private func listDecisions(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        let saved = try StoredDecisions(in: restored, now: now)
        report.listUndone(
            "decisions", try StoredDecisions(in: present, now: now).descriptions(newerThan: saved))
    }

    private func keepSuppressions(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        progress.show("comparing the suppression lists …")
        let count = try wait { try await BounceService.keepSuppressions(of: present, in: restored) }
        if count > 0 { report.lines.append("kept \(Wording.count(count, "newer suppression"))") }
    }
}

extension RestoreReport {
    fileprivate mutating func listUndone(_ subject: String, _ names: [String]) {
        guard !names.isEmpty else { return }
        lines.append(
            "these \(subject) are undone unless another member has them; repeat those that you need:")
        lines += names.map { "  \($0)" }
    }
}
