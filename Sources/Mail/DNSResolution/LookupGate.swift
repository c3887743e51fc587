/// Limits concurrent lookups, so that unresponsive zones do not delay the others.
///
/// A lookup starts in the prompt tier, and moves to the slow tier after `patience`. If the slow tier is full,
/// new names of bulk jobs wait. Other new names have a reserve, and names that have resolved before always pass.
/// Names that failed recently have their own tier. `PreferredLookups` wait apart, and take turns with the others.
struct LookupGate<ID: Hashable & Sendable>: Sendable {
    /// What is known of a name.
    enum History: Int, Sendable, CaseIterable {
        case proven, unknown
        /// Unknown, and one of the `BulkLookups`.
        case bulk
        case failing
    }

    /// The share that a look-up occupies.
    enum Place: Sendable, Equatable { case prompt, slow, failing }

    enum Admission: Sendable, Equatable {
        case run(Place)
        case wait
        /// Too much is waiting already.
        case refuse
    }

    private let limits: ResolverLimits
    private(set) var promptCount = 0
    private(set) var slowCount = 0
    private(set) var failingCount = 0
    /// Two for each `History`. The first is for preferred lookups.
    private var queues = (0..<2 * History.allCases.count).map { _ in FIFO<ID>() }
    private var lastStarted = Self.queue(.unknown, false)
    /// While queries are being lost, the prompt tier is divided by this.
    var throttle = 1

    init(limits: ResolverLimits) { self.limits = limits }

    var waitingCount: Int { queues.reduce(0) { $0 + $1.count } }
    var runningCount: Int { promptCount + slowCount + failingCount }

    /// More lookups wait than can run, not counting those that wait behind dead names.
    var hasBacklog: Bool {
        let (proven, unknown) = (
            waiting(.proven, true) + waiting(.proven, false),
            waiting(.unknown, true) + waiting(.unknown, false)
        )
        return proven + (hasManyDead ? 0 : unknown) > promptMost
    }

    /// Lookups that no check needs yet must leave half of the places free.
    var hasSpareRoom: Bool { promptCount + slowCount < promptMost / 2 }

    private var promptMost: Int { max(1, limits.promptLookups / throttle) }

    mutating func request(_ id: ID, history: History, isPreferred: Bool = false) -> Admission {
        if mayRun(history) && waiting(history, isPreferred) == 0 { return .run(occupy(history)) }
        let count = History.allCases.reduce(0) { $0 + waiting($1, isPreferred) }
        // Dead names must leave half of the waiting room to the proven ones.
        let isShareFull =
            history != .proven && count - waiting(.proven, isPreferred) >= limits.waitingLookups / 2
        guard count < limits.waitingLookups, !isShareFull else { return .refuse }
        queues[Self.queue(history, isPreferred)].append(id)
        return .wait
    }

    /// A look-up is no longer prompt. The new place, for `finished`.
    mutating func slowed(_ place: Place) -> Place {
        guard place == .prompt else { return place }
        promptCount -= 1
        slowCount += 1
        return .slow
    }

    mutating func finished(_ place: Place) {
        switch place {
        case .prompt: promptCount -= 1
        case .slow: slowCount -= 1
        case .failing: failingCount -= 1
        }
        precondition(
            promptCount >= 0 && slowCount >= 0 && failingCount >= 0, "a lookup was released twice")
    }

    /// A waiting lookup has timed out. It is always the oldest of its queue.
    mutating func gaveUp(_ id: ID, history: History) {
        for queue in [Self.queue(history, true), Self.queue(history, false)] where queues[queue].first == id {
            _ = queues[queue].popFirst()
        }
    }

    /// The next look-up that may run and its place. Ask again until it is nil.
    ///
    /// If the node is only busy, the kinds of names take turns, oldest first, so that none waits long. If many
    /// names are dead, proven ones go first and then the latest unknown one: some get a good answer instead of all
    /// a late one.
    mutating func next() -> (id: ID, place: Place)? {
        // Also among dead names, the preferred proven lookups must leave every second turn to the others.
        let first = hasManyDead && lastStarted != Self.queue(.proven, true) ? 0 : lastStarted + 1
        for step in queues.indices {
            let queue = (first + step) % queues.count
            guard !queues[queue].isEmpty, let history = History(rawValue: queue / 2), mayRun(history),
                let id = take(from: queue, history)
            else { continue }
            lastStarted = queue
            return (id, occupy(history))
        }
        return nil
    }

    var hasManyDead: Bool { slowCount * 4 >= min(limits.promptLookups, limits.slowLookups) }

    private func mayRun(_ history: History) -> Bool {
        switch history {
        case .proven: promptCount < promptMost
        case .unknown: promptCount < promptMost && promptCount + slowCount < limits.newLookups
        case .bulk: promptCount < promptMost && slowCount < limits.slowLookups
        case .failing: failingCount < limits.failingLookups
        }
    }

    private static func queue(_ history: History, _ isPreferred: Bool) -> Int {
        2 * history.rawValue + (isPreferred ? 0 : 1)
    }

    private func waiting(_ history: History, _ isPreferred: Bool) -> Int {
        queues[Self.queue(history, isPreferred)].count
    }

    private mutating func take(from queue: Int, _ history: History) -> ID? {
        let takesLatest = hasManyDead && (history == .unknown || history == .bulk)
        return takesLatest ? queues[queue].popLast() : queues[queue].popFirst()
    }

    private mutating func occupy(_ history: History) -> Place {
        switch history {
        case .proven, .unknown, .bulk:
            promptCount += 1
            return .prompt
        case .failing:
            failingCount += 1
            return .failing
        }
    }
}
