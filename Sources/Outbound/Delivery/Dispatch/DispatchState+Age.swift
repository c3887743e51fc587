import MailValues
import QueueEngine

/// Corrections for a wrong wall clock. Envelopes hold wall clock times, and on a machine without a hardware
/// clock these can be wrong by years.
extension DispatchState {
    /// Differences below this are left alone.
    private static let tolerance: Duration = .seconds(600)
    /// A smaller change of the wall clock offset is measuring noise.
    private static let clockStepLeast: Duration = .seconds(1)
    private static let scheduleLimit = 8
    private static let idleLongest: Duration = .seconds(365 * 86_400)

    /// Keeps a retry schedule for `redated`. After a change of the settings, an entry keeps its deadline until it is overdue.
    mutating func remember(_ schedule: RetrySchedule) {
        guard !schedules.contains(schedule) else { return }
        schedules.append(schedule)
        if schedules.count > Self.scheduleLimit { schedules.removeFirst() }
    }

    /// The envelope with its acceptance time converted to the current wall clock. In doubt, the message is younger.
    ///
    /// The scheduler measures age with the monotonic clock. If its deadline matches the envelope under none
    /// of the recent retry schedules, the wall clock was set in between.
    func redated(_ envelope: Envelope, _ slot: Slot, ahead: Duration, by clock: ExpiryClock) -> Envelope {
        guard clock.isTrusted else { return envelope.ageless }
        let age: Duration = clock.now - envelope.acceptedAt
        let deadline = scheduler.deadline(slot) + ahead
        let shifts = schedules.map { deadline - $0.deadline(of: envelope) }
        // An earlier deadline may come from a clock that was ahead at the start.
        var shift = max(shifts.min { $0.size < $1.size } ?? .zero, .zero)
        // The id is never redated, so a lag is added only once.
        let date = min(envelope.id.time, envelope.acceptedAt)
        shift = max(shift, clock.corrected(date) - envelope.acceptedAt)
        shift = min(shift, age)
        return shift.size > Self.tolerance ? envelope.shifted(by: shift) : envelope
    }

    /// If the entry is overdue, computes its deadline and notice time again. The clock must be trusted.
    ///
    /// An entry is overdue too early if the clock was ahead when it was scheduled, or if a setting was raised since.
    mutating func correctOverdue(_ slot: Slot, by envelope: Envelope, now: Timestamp, ahead: Duration) {
        guard scheduler.isOverdue(slot, now: now) else { return }
        scheduler.extend(
            slot, deadline: settings.retry.deadline(of: envelope) - ahead,
            noticeAt: settings.retry.noticeAt(of: envelope).map { $0 - ahead })
    }

    /// As `redated`, for a message that is read from the store at startup.
    ///
    /// Downtime counts towards the age. More than a year of it is treated as a clock error: the message then
    /// keeps the lifetime that was left at its last attempt.
    func redatedAtStart(_ envelope: Envelope, now: Timestamp) -> Envelope {
        if envelope.acceptedAt > now + Self.tolerance {
            return envelope.shifted(by: now - envelope.acceptedAt)
        }
        let lastAttempt = envelope.recipients.compactMap(\.progress.lastAttempt).max() ?? envelope.acceptedAt
        let idle = now - max(lastAttempt, envelope.acceptedAt)
        return idle > Self.idleLongest ? envelope.shifted(by: idle) : envelope
    }

    /// Caps a stored due time at the longest retry wait. A much later time means that the wall clock is or was
    /// wrong, so the entry waits only for the first delay.
    func retryDue(_ due: Timestamp?, now: Timestamp) -> Timestamp? {
        let latest: Timestamp = now + settings.retry.longestWait
        return due.map {
            $0 > latest + Self.tolerance ? now + settings.retry.retryDelayFirst : min($0, latest)
        }
    }

    /// If a stored due time is beyond the longest wait, the wall clock may be behind. The entry then keeps that
    /// time, so that it applies again when the clock is corrected.
    mutating func keepIfImplausible(_ due: Timestamp, of slot: Slot, now: Timestamp, ahead: Duration) {
        guard due > now + ahead + settings.retry.longestWait else { return }
        scheduler.keepWallDue(due, of: slot)
        dueCorrection = DueCorrection(
            ahead: min(ahead, dueCorrection?.ahead ?? ahead), nextSlot: dueCorrection?.nextSlot)
    }

    /// After the wall clock was set forward, restores the stored due times of one batch of slots.
    ///
    /// - Returns: True if more batches remain.
    mutating func correctDueTimes(ahead: Duration) -> Bool {
        guard let last = dueCorrection else { return false }
        if ahead - last.ahead >= Self.clockStepLeast {
            dueCorrection = DueCorrection(ahead: ahead, nextSlot: 0)
        }
        guard let start = dueCorrection?.nextSlot else { return false }
        let end = min(start + Self.scanBatch, scheduler.slotEnd)
        scheduler.correctDueTimes(start..<end, ahead: ahead)
        let isMore = end < scheduler.slotEnd
        dueCorrection?.nextSlot = isMore ? end : nil
        return isMore
    }
}

/// The progress of restoring stored due times after the wall clock was set forward.
struct DueCorrection: Sendable {
    /// The smallest wall clock offset from which a due time in the schedule was computed.
    var ahead: Duration
    /// Where the scan continues; nil if no scan is running.
    var nextSlot: Int?
}

extension Envelope {
    /// `notBefore`, without the lead of the clock that has dated the message.
    func notBefore(now: Timestamp) -> Timestamp? {
        notBefore.map { id.time.isPlausible(now: now) ? $0 : now + ($0 - id.time) }
    }

    /// For one attempt that neither expires the message nor reports a delay. It is not stored.
    fileprivate var ageless: Envelope {
        var envelope = self
        (envelope.deadline, envelope.delayNotifiedAt) = (Timestamp(milliseconds: .max / 2), acceptedAt)
        return envelope
    }

    fileprivate func shifted(by shift: Duration) -> Envelope {
        var envelope = self
        envelope.acceptedAt = acceptedAt + shift
        envelope.deadline = deadline.map { $0 + shift }
        return envelope
    }
}
