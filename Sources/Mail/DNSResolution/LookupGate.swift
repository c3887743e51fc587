/// Limits concurrent lookups, so that unresponsive zones do not delay the others.
///
/// A lookup starts in the prompt tier, and moves to the slow tier after `patience`. If the slow tier is full,
/// only names that have resolved before are looked up. Names that failed recently have their own tier.
struct LookupGate<ID: Hashable & Sendable>: Sendable {
    /// What is known of a name.
    enum History: Sendable, Equatable { case proven, unknown, failing }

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
    private var provenWaiting = FIFO<ID>()
    private var unknownWaiting = FIFO<ID>()
    private var failingWaiting = FIFO<ID>()
    private var lastStarted = History.unknown
    /// While queries are being lost, the prompt tier is divided by this.
    var throttle = 1

    init(limits: ResolverLimits) { self.limits = limits }

    var waitingCount: Int { provenWaiting.count + unknownWaiting.count + failingWaiting.count }
    var runningCount: Int { promptCount + slowCount + failingCount }

    /// More lookups wait than can run, not counting those that wait behind dead names.
    var hasBacklog: Bool { provenWaiting.count + (hasManyDead ? 0 : unknownWaiting.count) > promptMost }

    /// Lookups that no check needs yet must leave half of the places free.
    var hasSpareRoom: Bool { promptCount + slowCount < promptMost / 2 }

    private var promptMost: Int { max(1, limits.promptLookups / throttle) }

    mutating func request(_ id: ID, history: History) -> Admission {
        if mayRun(history) && waiting(history).isEmpty { return .run(occupy(history)) }
        // Each kind has a share of the wait queue too: a crowd of the dead must not fill it.
        let isShareFull =
            history != .proven && waitingCount - provenWaiting.count >= limits.waitingLookups / 2
        guard waitingCount < limits.waitingLookups, !isShareFull else { return .refuse }
        switch history {
        case .proven: provenWaiting.append(id)
        case .unknown: unknownWaiting.append(id)
        case .failing: failingWaiting.append(id)
        }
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

    /// A look-up that waits has waited long enough: always the one that has waited longest of its kind.
    mutating func gaveUp(_ id: ID, history: History) {
        switch history {
        case .proven: if provenWaiting.first == id { _ = provenWaiting.popFirst() }
        case .unknown: if unknownWaiting.first == id { _ = unknownWaiting.popFirst() }
        case .failing: if failingWaiting.first == id { _ = failingWaiting.popFirst() }
        }
    }

    /// The next look-up that may run and its place. Ask again until it is nil.
    ///
    /// If the node is only busy, proven and unknown names take turns, oldest first, so that none waits long. If many
    /// names are dead, proven ones go first and then the latest unknown one: some get a good answer instead of all
    /// a late one.
    mutating func next() -> (id: ID, place: Place)? {
        let isTurnOfUnknown = lastStarted == .proven && !hasManyDead
        let order: [History] =
            isTurnOfUnknown ? [.unknown, .proven, .failing] : [.proven, .unknown, .failing]
        for history in order where mayRun(history) {
            guard let id = take(history) else { continue }
            lastStarted = history
            return (id, occupy(history))
        }
        return nil
    }

    private var hasManyDead: Bool { slowCount * 4 >= min(limits.promptLookups, limits.slowLookups) }

    private func mayRun(_ history: History) -> Bool {
        switch history {
        case .proven: promptCount < promptMost
        case .unknown: promptCount < promptMost && slowCount < limits.slowLookups
        case .failing: failingCount < limits.failingLookups
        }
    }

    private func waiting(_ history: History) -> FIFO<ID> {
        switch history {
        case .proven: provenWaiting
        case .unknown: unknownWaiting
        case .failing: failingWaiting
        }
    }

    private mutating func take(_ history: History) -> ID? {
        switch history {
        case .proven: provenWaiting.popFirst()
        case .unknown: hasManyDead ? unknownWaiting.popLast() : unknownWaiting.popFirst()
        case .failing: failingWaiting.popFirst()
        }
    }

    private mutating func occupy(_ history: History) -> Place {
        switch history {
        case .proven, .unknown:
            promptCount += 1
            return .prompt
        case .failing:
            failingCount += 1
            return .failing
        }
    }
}
