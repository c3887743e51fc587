import MailValues
import Pacing
import QueueEngine

/// One connection, from the decision to open it until its last outcome is recorded.
struct Worker: Sendable {
    enum Phase {
        case opening(since: Timestamp, TieredLimit.Tier)
        case busy
        /// The connection is open and waits for mail.
        case idle(since: Timestamp)
        /// The worker has reached `unrecordedPerConnection` and waits for the store.
        case awaitingRecord
        /// The connection is closed. The number is freed when the last outcome is recorded.
        case ended
    }

    var site: Int
    var share: SiteConcurrency.Share
    var phase: Phase
    var provider: ProviderKey?
    /// Set while it is in `serverWorkers`.
    var server: DispatchState.Server?
    /// Set if the `Pacer` counts this connection.
    var paceKey: PaceKey?
    var startedAt = Timestamp(milliseconds: 0)
    /// Outcomes that the store has not confirmed yet.
    var unrecordedCount = 0
    /// The connection attempt was cancelled.
    var isCancelled = false
    /// The attempt was cancelled to let another site connect. This does not count as a failure of the site.
    var isPreempted = false
    /// Its source address is no longer used, or a limit needs its place. The connection ends after the current message.
    var isRetired = false
    /// The executor that runs the worker.
    var executorIndex: Int?

    /// The placeholder for a free number.
    static let gone = Worker(site: 0, share: .unknown, phase: .ended)
}
