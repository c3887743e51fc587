import Synchronization
import Threads

/// Runs relay attempts in parallel, each on its own connection.
///
/// A node delays its replies to a client that tries to relay. In sequence, the attempts would take half an hour.
struct Attacks {
    /// Below the default of `limits.sessions-per-network`, so that this limit refuses no attempt.
    static let sessionsDefault = 20
    static let sessionsMost = 200

    private final class Progress: Sendable {
        let next = Atomic<Int>(0)
        let done = Atomic<Int>(0)
        let results: Mutex<[RelayAttack.Result?]>

        init(_ count: Int) { results = Mutex(Array(repeating: nil, count: count)) }
    }

    let sessions: Int
    let progressLine: ProgressLine

    /// Returns the results in the order of the attempts.
    func run(_ attempts: [@Sendable () -> RelayAttack.Result]) -> [RelayAttack.Result] {
        let progress = Progress(attempts.count)
        let threads = (0..<min(sessions, attempts.count)).map { _ in
            WorkerThread(name: "selftest") {
                while true {
                    let index = progress.next.add(1, ordering: .relaxed).oldValue
                    guard index < attempts.count else { return }
                    let result = attempts[index]()
                    progress.results.withLock { $0[index] = result }
                    progress.done.add(1, ordering: .relaxed)
                }
            }
        }
        // Each attempt ends, because the client has a timeout for each reply.
        while case let done = progress.done.load(ordering: .relaxed), done < attempts.count {
            progressLine.show("\(done) of \(attempts.count) tricks tried")
            WorkerThread.nap(.milliseconds(50))
        }
        progressLine.clear()
        for thread in threads { thread.join() }
        return progress.results.withLock { $0.compactMap { $0 } }
    }
}
