import MailValues
import QueueEngine

/// The start time and the expiry that a client has set.
extension Dispatcher {
    private static let expired = Reply(
        451, EnhancedStatus(4, 4, 7), "The expiry time of the message passed before its delivery")

    /// Whether the entry may be sent now. If not, it waits again or expires.
    ///
    /// The schedule alone does not ensure that: a release or a retry makes an entry ready, and a limit can keep it there.
    func isInTime(_ work: Work, _ envelope: Envelope) -> Bool {
        guard envelope.deadline != nil else { return true }
        let (now, wallTime) = (seams.clock.now, seams.clock.wallTime)
        // RFC 4865 §4.2. After a wrong clock, the start time could be years away.
        if let start = envelope.requestedStart, wallTime < start, envelope.id.time.isPlausible(now: wallTime)
        {
            change { state, _ in
                state.scheduler.putOff(work.slot, until: now + (start - wallTime), failures: work.failures)
                state.scheduler.markScheduled(work.slot)
            }
            return false
        }
        // RFC 2852 §4.1.3
        guard let expiry = envelope.expiry, wallTime >= expiry,
            let index = envelope.waitingIndices(of: work).first(where: { !envelope.isArchiveCopy($0) })
        else { return true }
        let last = envelope.recipients[index].progress
        let failure = HostFailure(
            reply: last.lastReply ?? Self.expired, host: last.lastHost, isLocalReply: last.lastHost == nil)
        change { state, effects in
            state.settle(PendingOutcome(work: work, cause: .failed(failure)), now: now, &effects)
        }
        return false
    }
}

extension Envelope {
    /// The start time, as the reason why the message waits.
    func startObstacle(now: Timestamp) -> HostFailure? {
        guard let start = requestedStart, start > now else { return nil }
        return HostFailure(
            reply: Reply(451, EnhancedStatus(4, 7, 0), "Waiting for the start time \(start.rfc3339)"),
            host: nil,
            isLocalReply: true)
    }
}
