import Agreement
import ClusterInterface
import HandoverProtocol
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Feeds each `HolderTerm`, and performs its actions.
extension CopyHolder {
    /// The copies of one owner that are not this node's own messages yet.
    struct Holding {
        var owner: NodeID
        var count: Int
        /// Of `count`, those that may be out of date. They can only become held mail.
        var stale: Int
        var isTakenOver: Bool
        var isTimed: Bool
        /// The owner's time is over, and too few members have answered so far.
        var waitsForMembers: Bool
        /// The owner has lately shown that it still has these messages.
        var isConfirmed: Bool
    }

    /// A release counts for an eviction within this time.
    static let releaseTime = Duration.seconds(600)

    var holdings: [Holding] {
        let now = context.uptime()
        return owners.map { owner in
            let (term, current, void, areVoidsSpare) = state.withLock {
                (
                    $0.pairs[owner]?.term, $0.count(of: owner), $0.voids[owner]?.places.count ?? 0,
                    $0.voids[owner]?.areSpare(now: now) == true
                )
            }
            return Holding(
                owner: owner, count: current + void, stale: void + (term?.isDoubtful == true ? current : 0),
                isTakenOver: term?.isTakenOver == true && void == 0, isTimed: term?.isTimed == true,
                waitsForMembers: term?.waitsForMembers(situation(of: owner), now: now) == true,
                isConfirmed: (current == 0 || term?.isRenewed(now: now) == true)
                    && (void == 0 || areVoidsSpare))
        }.filter { $0.count > 0 }
    }

    /// The copies whose owner is not running, and that are not taken over.
    var waitingCopies: [Holding] {
        holdings.filter { holding in
            let isEvicted = state.withLock { $0.gone[holding.owner] == .evicted }
            return !holding.isTakenOver && (isEvicted || context.member(holding.owner)?.isAlive == false)
        }
    }

    /// The copies whose owner is dead, evicted or without its store. An owner that is stopped for a short time does not count.
    var orphanedCopies: Int {
        holdings.filter { holding in
            guard !holding.isTakenOver, let owner = context.member(holding.owner) else { return true }
            return !owner.isAlive && !owner.isUnlinked && !owner.isParked
        }.reduce(0) { $0 + $1.count }
    }

    /// The copies of evicted owners that are about to become held mail.
    var copiesToHold: Int {
        state.withLock { state in
            state.pairs.filter {
                state.gone[$0] == .evicted && ($1.term.isDoubtful || $1.term.record.wasBehind)
            }
            .values.reduce(0) { $0 + $1.copies.places.count }
        }
    }

    func member(_ node: NodeID, is availability: MemberAvailability) {
        if availability == .evicted { feed(.ownerStopped, node) }
        state.withLock {
            $0.gone[node] = availability == .left || availability == .evicted ? availability : nil
        }
        wakeup.request()
    }

    /// If the owner is evicted soon, its doubtful copies are delivered.
    func release(_ owner: NodeID) {
        let until = context.uptime() + Self.releaseTime
        state.withLock { if $0.owners.contains(owner) { $0.releasedUntil[owner] = until } }
    }

    /// Does the next piece of work about one owner. Returns whether more is waiting.
    func step(_ owner: NodeID) async -> Bool {
        guard let host = own.host, host.isConfirmed, host.isScheduled else { return false }
        if needsStep(owner), !own.isRestoring || term(of: owner)?.isObsolete(for: identity) == true {
            let hasMore = try? await inTurn(of: owner) {
                try await handle(.tick(situation(of: owner)), owner)
                return term(of: owner)?.isTakenOver != false
            }
            return hasMore ?? false
        }
        guard state.withLock({ $0.voids[owner] != nil }), !own.isRestoring else { return false }
        return (try? await reviewVoidCopies(of: owner, host)) ?? false
    }

    /// Learns from the observers whether the copies of a silent owner are doubtful.
    func question(_ owner: NodeID) async {
        // The turn of a term with a take-over by time can be busy with a vote.
        guard term(of: owner)?.isTimed == false else { return }
        try? await inTurn(of: owner) { try await handle(.questioned(situation(of: owner)), owner) }
    }

    /// Tries a tick on a copy of the machine, so that an idle tick does not delay the owner's writes.
    private func needsStep(_ owner: NodeID) -> Bool {
        var term = term(of: owner)
        return term?.handle(.tick(situation(of: owner)), now: context.uptime()).isEmpty == false
            || state.withLock { $0.unreliable.contains(owner) }
    }

    private func situation(of owner: NodeID) -> HolderTerm.Situation {
        var situation = HolderTerm.Situation(identity: identity, isTimed: own.terms.patience != nil)
        // † Behind one broken link, the owner must get the verdict. A take-over would repeat its last deliveries.
        situation.owner =
            context.member(owner).map { $0.isAlive || $0.isUnlinked ? .alive : .silent } ?? .unknown
        situation.sighting = watch.sighting(of: owner)
        let now = context.uptime()
        state.withLock { state in
            if let gone = state.gone[owner] { situation.owner = gone == .left ? .left : .evicted }
            situation.hasCopies = state.count(of: owner) > 0
            situation.isParked = state.parkedUntil > now
            situation.isReleased = state.isReleased(owner, now: now)
        }
        return situation
    }

    /// Call it in the owner's turn.
    func handle(_ event: HolderTerm.Event, _ owner: NodeID) async throws {
        for action in feed(event, owner) { try await perform(action, owner) }
    }

    @discardableResult
    func feed(_ event: HolderTerm.Event, _ owner: NodeID) -> [HolderTerm.Action] {
        let now = context.uptime()
        return state.withLock { $0.pairs[owner]?.term.handle(event, now: now) } ?? []
    }

    private func perform(_ action: HolderTerm.Action, _ owner: NodeID) async throws {
        guard let host = own.host, let record = term(of: owner)?.record else {
            throw CallFailure("it is stopping")
        }
        let count = state.withLock { $0.count(of: owner) }
        switch action {
        case .store(let record):
            if record.evidence == .behind, record.terms.patience == nil { watch.doubt(owner) }
            try await commit([record.change(for: owner)], for: owner)
        case .askObservers:
            let observers = context.observers(besides: owner)
            let lapses = await context.cluster.call(
                CopyCall.readLapse, onEach: observers.filter(\.isAlive).map(\.id), owner.octets,
                timeout: CopyCall.timeout
            ).values.compactMap { (try? $0.get()).flatMap(Lapse.init(octets:)) }
            try await handle(.observed(lapses, of: observers.count, situation(of: owner)), owner)
        case .askForVerdict:
            let wish = TermVerdict(term: record.term, isTakenOver: true)
            let verdict = await host.verdict(on: wish, about: owner, usesEtcd: record.terms.usesEtcd)
            try await handle(.verdict(verdict, situation(of: owner)), owner)
        case .decideAlone:
            let isTakenOver = try? await host.takeOverAlone(record.term, from: owner)
            let verdict: Verdict = isTakenOver.map { $0 ? .takenOver : .void } ?? .undecided
            try await handle(.verdict(verdict, situation(of: owner)), owner)
        case .announceTakeOver:
            context.record("take-over", about: owner, count: count)
            wakeup.request()
        case .takeOverCopies:
            let ids = state.withLock { $0.pairs[owner]?.copies.places.keys.prefix(Self.takenAtOnce).sorted() }
            try await takeOver(ids ?? [], from: owner, .term, host)
        case .end(let byVerdict):
            if byVerdict { context.record("copies-were-void", about: owner, count: count) }
            try await endTerm(of: owner)
        }
    }

    /// Tells the owners that this node stops, and takes nothing over for this time.
    func park(for time: Duration) async {
        watch.beginStop()
        let note = QueueChange.note(
            key: ParkNote.key, value: ParkNote(time: time, isRecordedPerOwner: true).octets)
        guard await context.store.failure(committing: [note]) == nil else { return }
        let until = context.uptime() + time
        state.withLock { $0.parkedUntil = until }
        await promptOwners()
    }

    /// Each owner then calls, and learns from the answer that this node parks or leaves.
    func promptOwners() async {
        _ = await context.cluster.call(CopyCall.park, onEach: owners, [], timeout: CopyCall.timeout * 2)
    }
}
