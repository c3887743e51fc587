import SMTPProtocol

/// The tasks, connections and continuations of the workers, by worker number.
struct WorkerHandles: Sendable {
    struct Handles: Sendable {
        var dialTask: Task<any ClientConnection, any Error>?
        var connection: (any ClientConnection)?
        /// Set while the worker waits for an entry.
        var continuation: UnsafeContinuation<Work?, Never>?
    }

    /// An action that is bound to its handle, so that it can run after the lock is released.
    enum Call: Sendable {
        case start(Job)
        case resume(UnsafeContinuation<Work?, Never>, Work?)
        case cancel(Task<any ClientConnection, any Error>)
        case abort(any ClientConnection)
    }

    private var all: [Handles] = []

    subscript(worker: Int) -> Handles {
        _read { yield all[worker] }
        _modify { yield &all[worker] }
    }

    mutating func release(_ worker: Int) { all[worker] = Handles() }

    /// Returns nil if the handle does not exist yet. A worker checks `isOpeningCancelled` when it dials.
    mutating func bind(_ action: DispatchAction) -> Call? {
        switch action {
        case .start(let job):
            if case .serve(let worker) = job {
                while all.count <= worker { all.append(Handles()) }
            }
            return .start(job)
        case .deliver(let work, let worker): return resume(worker, with: work)
        case .close(let worker): return resume(worker, with: nil)
        case .cancelOpening(let worker): return all[worker].dialTask.map { .cancel($0) }
        case .abort(let worker): return all[worker].connection.map { .abort($0) }
        }
    }

    private mutating func resume(_ worker: Int, with work: Work?) -> Call {
        guard let continuation = all[worker].continuation.take() else {
            preconditionFailure("only a waiting worker is resumed")
        }
        return .resume(continuation, work)
    }
}
