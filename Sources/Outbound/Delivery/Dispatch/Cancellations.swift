import MailValues
import QueueEngine

/// The progress of removing cancelled mail. Its streams are stopped, so the removal need not be fast.
struct Cancellations: Sendable {
    /// Messages in one commit.
    static let batch = 64

    /// Streams that may be cancelled and have entries.
    var streams: Set<Int> = []
    /// Where the `cancel` job goes on. Nil if none is running.
    var nextSlot: Int?
}

extension DispatchState {
    /// Starts a pass over the schedule, if it has cancelled entries. Call it once per round.
    mutating func startCancelling(_ effects: inout Effects) {
        guard !cancellations.streams.isEmpty, cancellations.nextSlot == nil, !scheduler.isRebuilding else {
            return
        }
        dropEndedCancellations()
        guard !cancellations.streams.isEmpty else { return }
        cancellations.nextSlot = 0
        effects.append(.start(.cancel))
    }

    /// The next messages for the `cancel` job, by the reason. There may be none. After nil the job must end.
    mutating func nextCancelled() -> [String: [QueueID]]? {
        dropEndedCancellations()
        guard let start = cancellations.nextSlot, start < scheduler.slotEnd, !cancellations.streams.isEmpty,
            mayDeliver, !isStopping
        else {
            cancellations.nextSlot = nil
            return nil
        }
        let (ids, next) = scheduler.messages(
            in: start..<min(start + Self.scanBatch, scheduler.slotEnd), ofStreams: cancellations.streams,
            countMost: Cancellations.batch)
        cancellations.nextSlot = next
        return Dictionary(grouping: ids.sorted()) { id in
            scheduler.slots(of: id).compactMap { stop(of: scheduler.domainIndex($0)) }.first(
                where: \.isCancellation)?.text ?? ""
        }
    }

    private mutating func dropEndedCancellations() {
        cancellations.streams = cancellations.streams.filter {
            scheduler.streams[$0].hasEntries && scheduler.streams[$0].order?.stop?.isCancellation == true
        }
    }
}
