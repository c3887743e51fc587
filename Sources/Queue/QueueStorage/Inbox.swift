import MailValues
import QueueEngine
import Synchronization
import Threads

/// The writer's input queue.
final class Inbox: Sendable {
    /// Its times are durations since this instant, because an `Instant` is slow to copy.
    private static let start = ContinuousClock.now
    static var now: Duration { start.duration(to: .now) }

    struct Chunk: Sendable {
        var id: QueueID
        var number: UInt32
        var octets: [[UInt8]]
        var lane: any Lane
        var completion: StoreCompletion
    }

    struct Waiting: Sendable {
        var commits: [Commit] = []
        var chunks: [Chunk] = []
        var drops: [(id: QueueID, count: UInt32)] = []
        var isClosing = false
        var isEmpty: Bool { commits.isEmpty && chunks.isEmpty && drops.isEmpty }

        var hasRoom: Bool { chunks.isEmpty && drops.isEmpty && commits.count < BatchTarget.commitsMost }

        /// When the first commit's patience ends. Nil if something cannot wait, or the batch is large enough.
        var dueAt: Duration? {
            guard hasRoom else { return nil }
            var first: Duration?
            for index in commits.indices {
                guard let end = commits[index].dueAt else { return nil }
                first = min(first ?? end, end)
            }
            return first
        }
    }

    private struct State {
        var waiting = Waiting()
        var isWriterAsleep = false
        /// The writer is woken once this many commits wait; with 0, by anything.
        var commitsWanted = 0
        var isClosing = false
        /// Set while the writer sleeps although commits wait, because all of them are patient.
        var lingerEnd: Duration?
        /// When the patience of the latest patient message ends.
        var messageDueAt: Duration?
        /// Set if that message has slack.
        var allowance: RemovalAllowance?

        var isWorthWaking: Bool {
            guard isWriterAsleep else { return false }
            guard let lingerEnd else { return waiting.commits.count >= commitsWanted }
            guard waiting.hasRoom, let end = waiting.commits.last?.dueAt else { return true }
            return end < lingerEnd
        }

        /// Returns how long the writer must sleep, if at all.
        mutating func beginLinger() -> Duration? {
            lingerEnd = nil
            guard !isClosing, let end = waiting.dueAt else { return nil }
            let rest = end - Inbox.now
            guard rest > .zero else { return nil }
            (lingerEnd, isWriterAsleep) = (end, true)
            return rest
        }
    }

    private let state = Mutex(State())
    private let semaphore = Semaphore()
    private let removalPatience: Duration

    init(removalPatience: Duration = BatchTarget.waitLongest) { self.removalPatience = removalPatience }

    /// While patient messages arrive, a removal waits too. Otherwise each delivery would end their wait.
    func put(_ commit: Commit) -> Bool {
        let (dueAt, allowance, removed) = (commit.dueAt, commit.allowance, commit.removed)
        let now = removed == nil ? nil : Self.now
        return change { state in
            let index = state.waiting.commits.count
            state.waiting.commits.append(commit)
            if let dueAt {
                (state.messageDueAt, state.allowance) = (dueAt, allowance)
            } else if let removed, let now, let end = state.messageDueAt {
                let patience = max(removalPatience, state.allowance?.patience(for: removed) ?? .zero)
                state.waiting.commits[index].dueAt = min(now, end) + patience
            }
        }
    }

    /// False once the store is closing: nothing was taken.
    func put(_ add: (inout Waiting) -> Void) -> Bool { change { add(&$0.waiting) } }

    @inline(__always)
    private func change(_ add: (inout State) -> Void) -> Bool {
        let (taken, wake) = state.withLock { state -> (Bool, Bool) in
            guard !state.isClosing else { return (false, false) }
            add(&state)
            guard state.isWorthWaking else { return (true, false) }
            state.isWriterAsleep = false
            return (true, true)
        }
        if wake { semaphore.signal() }
        return taken
    }

    /// Takes out the commit that accepts `id`, if the writer has not taken it yet.
    ///
    /// Looks through all that waits: it is asked once for a message that nobody could answer for minutes.
    func withdraw(_ id: QueueID) -> Commit? {
        state.withLock { state in
            guard let index = state.waiting.commits.firstIndex(where: { $0.accepts(id) }) else { return nil }
            return state.waiting.commits.remove(at: index)
        }
    }

    func close() {
        let wake = state.withLock { state -> Bool in
            state.isClosing = true
            defer { state.isWriterAsleep = false }
            return state.isWriterAsleep
        }
        if wake { semaphore.signal() }
    }

    var hasCommits: Bool { state.withLock { !$0.waiting.commits.isEmpty } }

    /// Sleeps until this many commits wait, the time is over or the store closes.
    func wait(for commits: Int, atMost limit: Duration) {
        let mustSleep = state.withLock { state in
            state.commitsWanted = commits
            state.isWriterAsleep = !state.isClosing && state.waiting.commits.count < commits
            return state.isWriterAsleep
        }
        if mustSleep { sleep(atMost: limit) }
    }

    /// Everything that waits, in exchange for an empty `waiting` whose arrays keep their capacity.
    ///
    /// Sleeps while there is nothing; `patience` bounds the sleep where the writer has something else to come
    /// back to. `forCommits`: only they end it early. Without `patience`, it also sleeps while all commits can wait.
    func take(into waiting: inout Waiting, patience: Duration?, forCommits: Bool = false) {
        if patience == nil { linger() }
        if swapped(&waiting, mayDoze: patience != .zero, forCommits: forCommits) { return }
        if let patience {
            if patience > .zero { sleep(atMost: patience) }
        } else {
            semaphore.wait()
            linger()
        }
        _ = swapped(&waiting, mayDoze: false, forCommits: false)
    }

    private func linger() {
        while let rest = state.withLock({ $0.beginLinger() }) { sleep(atMost: rest) }
    }

    private func sleep(atMost limit: Duration) {
        guard !semaphore.wait(atMost: limit) else { return }
        // A signal may just have been given: take it back, or it would end a later sleep.
        let given = state.withLock { state -> Bool in
            defer { state.isWriterAsleep = false }
            return !state.isWriterAsleep
        }
        if given { semaphore.wait() }
    }

    private func swapped(_ waiting: inout Waiting, mayDoze: Bool, forCommits: Bool) -> Bool {
        state.withLock { state in
            waiting.isClosing = state.isClosing
            let sleepsDeeply = forCommits && mayDoze && !state.isClosing
            guard sleepsDeeply ? state.waiting.commits.isEmpty : state.waiting.isEmpty else {
                swap(&state.waiting, &waiting)
                waiting.isClosing = state.isClosing
                return true
            }
            guard !state.isClosing, mayDoze else { return state.isClosing }
            state.isWriterAsleep = true
            state.commitsWanted = sleepsDeeply ? 1 : 0
            return false
        }
    }
}
