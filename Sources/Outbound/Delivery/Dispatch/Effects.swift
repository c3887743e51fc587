import MailValues
import QueueEngine

/// The actions that one step of `DispatchState` asks for.
///
/// The caller passes it in, so that one buffer serves all steps.
struct Effects: Sendable {
    private(set) var actions: [DispatchAction] = []

    mutating func append(_ action: DispatchAction) { actions.append(action) }

    mutating func removeAll() { actions.removeAll(keepingCapacity: true) }
}

/// Something that the dispatcher must do. A worker's number is reused after the worker has ended.
enum DispatchAction: Sendable, Equatable {
    case start(Job)
    /// Resume a waiting worker with an entry.
    case deliver(Work, worker: Int)
    /// Resume a waiting worker, so that it sends QUIT and ends.
    case close(worker: Int)
    /// Cancel a connection attempt. Repeated until the worker reports its result.
    case cancelOpening(worker: Int)
    /// Reset an open connection. Repeated until the worker reports that it is closed.
    case abort(worker: Int)
}

/// A task that the dispatcher starts.
enum Job: Sendable, Equatable {
    /// Look up the hosts of a domain.
    case resolve(DomainIndex, Domain)
    /// Open a connection and deliver entries over it.
    case serve(worker: Int)
    /// Record pending outcomes until none is left.
    case settle
    /// Drop the messages of cancelled streams.
    case cancel
}
