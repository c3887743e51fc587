import MailValues
import QueueEngine
import SMTPProtocol

/// An entry that a connection is to deliver.
struct Work: Sendable, Equatable {
    var slot: Slot
    var id: QueueID
    var domain: Domain
    var failures: Int
    /// The message, if it never left memory.
    var fresh: FreshMessage?

    static func == (left: Work, right: Work) -> Bool {
        left.slot == right.slot && left.id == right.id && left.domain == right.domain
            && left.failures == right.failures && left.fresh === right.fresh
    }
}

/// Something to be settled for an entry without a connection.
struct PendingOutcome: Sendable {
    enum Cause: Sendable, Equatable {
        /// Its time is up, or its sender is to hear of delay, while its site is dead.
        case overdue
        /// Mail cannot go there.
        case never(Reply)
        /// An attempt that reached nobody.
        case failed(HostFailure)
        /// All hosts have said for hours that they take no mail.
        case returned(HostFailure)
        /// An attempt's results, all of them final failures.
        case answered([RecipientResult], AttemptPlace)
    }
    var work: Work
    var cause: Cause

    /// A host has said it.
    var isAnswer: Bool { if case .answered = cause { true } else { false } }
}
