import MailValues
import QueueEngine
import SMTPProtocol
import Telemetry

extension Dispatcher {
    /// Records pending outcomes until none is left.
    func settlePendingOutcomes() async {
        while let pendingOutcomes = state.withLock({ $0.nextPendingOutcomes() }) {
            if pendingOutcomes.count == 1, pendingOutcomes[0].cause == .rerouted {
                await replace(rerouted: pendingOutcomes[0].work)
                continue
            }
            guard let record = settlementRecord(of: pendingOutcomes) else { continue }
            // One commit at a time per job, so that these do not delay the commits of deliveries.
            await settle(record)
        }
    }

    /// Commits a record. Returns when the schedule is updated or the store has refused the record.
    func settle(_ record: Record) async {
        let isComplete = await copyChunks(for: record)
        await withCheckedContinuation { continuation in
            var record = record
            record.done = { continuation.resume() }
            if isComplete { commit(record) } else { commitWithoutReport(record) }
        }
    }

    /// - Parameter pendingOutcomes: Outcomes of one message.
    private func settlementRecord(of pendingOutcomes: [PendingOutcome]) -> Record? {
        guard let (envelope, works) = load(jointly: pendingOutcomes.map(\.work)) else { return nil }
        var parts: [Record.Part] = []
        for work in works {
            guard let outcome = pendingOutcomes.first(where: { $0.work.slot == work.slot }) else { continue }
            parts.append(part(of: outcome, work, envelope))
        }
        return makeRecord(envelope, parts[0], more: Array(parts.dropFirst()), worker: nil)
    }

    private func part(of outcome: PendingOutcome, _ work: Work, _ envelope: Envelope) -> Record.Part {
        if case .answered(let results, let place) = outcome.cause {
            return Record.Part(work: work, results: results, place: place)
        }
        let (kind, failure) = result(of: outcome)
        var results = envelope.waitingIndices(of: work).map {
            RecipientResult(index: $0, kind: kind, failure)
        }
        if case .never = outcome.cause { envelope.deferArchiveCopies(in: &results) }
        return Record.Part(work: work, results: results, place: AttemptPlace(host: failure.host))
    }

    private func result(of outcome: PendingOutcome) -> (RecipientResult.Kind, HostFailure) {
        switch outcome.cause {
        case .never(let reply): return (.bounced, HostFailure(reply: reply, host: nil, isLocalReply: true))
        case .failed(let failure): return (.deferred, failure)
        case .returned(let failure): return (.bounced, failure)
        case .answered, .rerouted: preconditionFailure("this outcome has no failure of a host")
        case .overdue:
            let silence = HostFailure(
                reply: Reply(451, EnhancedStatus(4, 4, 1), "No host of the destination answers"), host: nil,
                isLocalReply: true)
            let slot = outcome.work.slot
            return (
                .deferred,
                state.withLock { $0.memoryObstacle(of: slot) ?? $0.lastFailure(of: slot) } ?? silence
            )
        }
    }
}
