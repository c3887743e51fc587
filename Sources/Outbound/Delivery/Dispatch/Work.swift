import MailValues
import QueueEngine
import SMTPProtocol

/// An entry that a connection is to deliver.
struct Work: Sendable, Equatable {
    var slot: Slot
    /// Its worker must call `endTransfer`.
    var isLarge: Bool
    var id: QueueID
    var domain: Domain
    var failures: Int
    /// The message, if it never left memory.
    var fresh: FreshMessage?
    /// See `Scheduler.Terms.recipients`.
    var recipients: [Int]?

    static func == (left: Work, right: Work) -> Bool {
        left.slot == right.slot && left.id == right.id && left.domain == right.domain
            && left.failures == right.failures && left.fresh === right.fresh
    }
}

/// The outcome of an entry that a `settle` job records instead of a worker.
struct PendingOutcome: Sendable {
    enum Cause: Sendable, Equatable {
        /// The entry expired, or its delay notice is due, while its site is dead or stalled.
        case overdue
        /// The routes of its domain's addresses have changed, so its recipients must be grouped again.
        case rerouted
        /// The domain accepts no mail.
        case never(Reply)
        /// The lookup or the connection failed.
        case failed(HostFailure)
        /// All hosts have refused all mail for `greetingPatience`, or none of them meets REQUIRETLS.
        case returned(HostFailure)
        /// An attempt's results: final failures, or results that may need a `QuarantinedSplit` with chunks.
        case answered([RecipientResult], AttemptPlace)
    }
    var work: Work
    var cause: Cause

    /// The outcome is the result of an SMTP transaction.
    var isAnswer: Bool { if case .answered = cause { true } else { false } }
}
