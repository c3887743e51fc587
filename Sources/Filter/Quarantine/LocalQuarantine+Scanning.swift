import Delivery
import FilterValues
import MailValues
import QueueEngine
import Telemetry

/// The signatures of a new virus often come hours after its mail, so each release scans the message again.
extension LocalQuarantine {
    /// Scans those of the messages that the order would release.
    func scan(_ ids: [QueueID], for order: Order) async throws(StoreError) -> [QueueID: CheckResult] {
        guard order.action == .release else { return [:] }
        var envelopes: [Envelope] = []
        for id in ids {
            guard let envelope = try envelope(id), let record = envelope.quarantine,
                !record.isAdministratorOnly || order.change.allowDangerous == true,
                let seen = view(of: envelope, for: order.filter),
                !order.filter.recipients(of: seen, record, now: clock()).isEmpty
            else { continue }
            envelopes.append(envelope)
        }
        return await withTaskGroup(of: (QueueID, CheckResult).self) { group in
            for envelope in envelopes {
                group.addTask {
                    let result = await self.rescan(envelope)
                    return (envelope.id, result)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// Why the message stays in quarantine; nil if it may leave.
    ///
    /// `--allow-dangerous` covers only the viruses that the operator could know of. A new one is added to the record.
    func refusal(
        of order: Order, _ envelope: Envelope, _ record: QuarantineRecord, scan: CheckResult?,
        _ changes: inout [QueueChange]
    ) -> QuarantineChangeAnswer.Item? {
        let (id, isForced) = (envelope.id.description, order.change.allowDangerous == true)
        guard !record.isAdministratorOnly || isForced else {
            return .init(
                id: id,
                problem: "it may be dangerous (\(record.reason)); to release it, add --allow-dangerous")
        }
        guard let scan else { return .init(id: id, problem: "another command is changing it; try again") }
        if let virus = scan.findings.first(where: { !record.findings.contains(Self.line(of: $0)) }) {
            var marked = QuarantineRecord(
                reason: virus.evidence, score: record.score, subject: record.subject, author: record.author,
                findings: scan.findings.map(Self.line).filter { !record.findings.contains($0) }
                    + record.findings,
                isAdministratorOnly: true)
            marked.forward = record.forward
            changes += replacement(ofRecordIn: envelope, by: marked)
            let problem =
                "it contains a virus (\(marked.reason)); to release it anyway, repeat the release with --allow-dangerous"
            return .init(id: id, problem: problem, hasNewVirus: true)
        }
        guard !isForced, let failure = scan.skipped.first else { return nil }
        let cause = QuarantineRecord.line(failure.reason)
        return .init(
            id: id,
            problem: "the virus scan gave no result (\(cause)); try again later, or add --allow-dangerous")
    }

    /// The form in which the filter records a virus, and `--signature` finds it.
    private static func line(of virus: Finding) -> String {
        QuarantineRecord.line("\(virus.name): \(virus.evidence)")
    }

    private func replacement(ofRecordIn envelope: Envelope, by record: QuarantineRecord) -> [QueueChange] {
        var marked = envelope
        marked.holds = envelope.holds.map { $0.isQuarantine ? record.hold(since: $0.since) : $0 }
        var event = Event(.amendment, at: clock(), message: envelope.id)
        event.add("by", "quarantine")
        event.add("reason", record.reason)
        event.add("operation", "virus-scan")
        event.add("tenant", envelope.tenant)
        return [.amend(marked), .ledger(LedgerLine(id: envelope.id, at: event.at, line: event.encoded()))]
    }
}
