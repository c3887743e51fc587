import ClusterInterface
import ClusterSharing
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Stores a `Sighting` of each other member. It calls and writes only when the members change, and at a planned stop.
///
/// It also answers the same calls of the other members, and so tells one that it is this node's `LastContact`.
final class OwnerWatch: Sendable {
    private enum Request: UInt8 {
        case plain
        /// The caller's own answer has changed.
        case askAgain
        /// The caller stops, and stores that the owner outlives it.
        case stops
    }

    private struct State {
        var stored: [NodeID: Sighting] = [:]
        /// The owners that have answered this process. If one falls silent, its value is stored.
        var met: [NodeID: Sighting] = [:]
        var living: Set<NodeID> = []
        /// The members whose last request was `stops`.
        var stopped: Set<NodeID> = []
        /// The owners that need not be asked again.
        var known: Set<NodeID> = []
        /// The end of the `returnTime` of each owner that is back.
        var returning: [NodeID: Timestamp] = [:]
        /// Of this node as an owner.
        var lastContact = LastContact()
        var isStopping = false
        /// The planned stop has made its records. Afterwards the links close, and each owner looks dead.
        var hasStopped = false

        /// Returns the state for this review. It sets `known` before the calls, so that an `askAgain` during them counts.
        mutating func beginReview(living members: [MemberIdentity], now: Timestamp) -> State {
            let new = Set(members.map(\.id))
            // † A member on a detour is lost together with the one in the middle.
            lastContact.update(living: Set(members.filter { !$0.isOnDetour }.map(\.id)), now: now)
            // A member that is gone may have stored `outlived`, so this node needs newer answers.
            if isStopping || !living.isSubset(of: new) { known = [] }
            known.subtract(returning.filter { $0.value <= now }.keys)
            returning = returning.filter { new.contains($0.key) }
            defer { (known, living) = (new, new) }
            return self
        }

        mutating func sightings(
            of owners: Set<NodeID>, working: [NodeID: Sighting], isStopping: Bool, now: Timestamp
        ) -> [NodeID: Sighting] {
            var new = stored
            for owner in owners where !living.contains(owner) || isStopping {
                new[owner] = met[owner] ?? stored[owner]
            }
            for (owner, answer) in working {
                let isOutlived = isStopping || answer.kind == .outlived
                let end = returning.removeValue(forKey: owner) ?? now + returnTime
                if !isOutlived, stored[owner]?.kind == .watched, now < end {
                    // Its time is 0, so it confirms no copy of an owner that can deliver alone.
                    (new[owner], returning[owner]) = (Sighting(kind: .watched), end)
                } else {
                    new[owner] = isOutlived ? Sighting(kind: .outlived, at: answer.at) : Sighting()
                }
            }
            return new
        }
    }

    /// † A node still stores `watched` for this long after the owner's return. So the owner's last contact drops its
    /// `outlived` first, and a loss of power in between makes no copy doubtful.
    static let returnTime = Duration.seconds(10)
    private static let retryInterval = Duration.milliseconds(500)

    /// Request it when the members change.
    let changes = Wakeup()
    private let context: CopyContext
    private let lostMajority: @Sendable () -> Void
    private let state = Mutex(State())
    private let turn = Slots(1)

    /// - Parameter lostMajority: Is called if a member falls silent, and those that remain are no majority.
    init(_ context: CopyContext, lostMajority: @escaping @Sendable () -> Void) {
        (self.context, self.lostMajority) = (context, lostMajority)
        context.cluster.answer(CopyCall.working) { [weak self] octets, caller in
            let request = octets.first.flatMap(Request.init) ?? .plain
            return (self?.answer(request, from: caller.id) ?? Sighting(kind: .watched)).octets
        }
    }

    /// Reads the store on the caller's thread.
    func load() throws(StoreError) {
        try context.store.records(Sighting.self, under: RecordKind.sighting.key()) { key, sighting in
            if let owner = NodeID(octets: key) { state.withLock { $0.stored[owner] = sighting } }
            return true
        }
    }

    func sighting(of owner: NodeID) -> Sighting {
        state.withLock { $0.met[owner] ?? $0.stored[owner] ?? Sighting() }
    }

    /// This node's own copies of the owner have become doubtful, so it cannot confirm those of another holder.
    func doubt(_ owner: NodeID) {
        state.withLock { state in
            state.met[owner]?.kind = .outlived
            state.known.remove(owner)
        }
        changes.request()
    }

    func run() async {
        var isDone = true
        changes.request()
        await changes.run(
            pause: .zero, timeout: { isDone ? nil : Self.retryInterval }, { isDone = await review() })
    }

    /// From now on, members that stop do not count this node as working.
    func beginStop() { state.withLock { $0.isStopping = true } }

    /// Makes the last records of a planned stop.
    func endStop() async {
        _ = try? await turn.with {
            _ = await self.storeSightings()
            self.state.withLock { $0.hasStopped = true }
        }
    }

    /// Returns false if it must be repeated.
    @discardableResult
    func review() async -> Bool { (try? await turn.with { await self.storeSightings() }) ?? false }

    /// The answer is `outlived` for this node's last contact, and `watched` while this node is stopping.
    private func answer(_ request: Request, from caller: NodeID) -> Sighting {
        defer { if request == .askAgain { changes.request() } }
        let kind: Sighting.Kind = state.withLock { state in
            if request == .askAgain { state.known.remove(caller) }
            if request == .stops { state.stopped.insert(caller) } else { state.stopped.remove(caller) }
            return state.isStopping ? .watched : state.lastContact.node == caller ? .outlived : .unknown
        }
        return Sighting(kind: kind, at: UInt64(clamping: context.uptime().milliseconds))
    }

    private func storeSightings() async -> Bool {
        let (others, now) = (context.observers(besides: context.cluster.ownMember.id), context.uptime())
        // Of two members, a holder that was down doubts its copies in any case.
        guard context.isOn, others.count > 1, !state.withLock(\.hasStopped) else { return true }
        let owners = Set(others.filter { !$0.isWitness }.map(\.id))
        let living = Set(others.filter(\.isAlive).map(\.id))
        let old = state.withLock { $0.beginReview(living: others.filter(\.isAlive), now: now) }
        let silent = old.living.subtracting(living).subtracting(old.stopped)
        if !silent.isEmpty, 2 * living.count < others.count { lostMajority() }
        let told = old.lastContact.untold.intersection(living)
        let asked = owners.intersection(living).subtracting(old.known)
        let answers = await call(
            asked.union(told), old.isStopping ? .stops : told.isEmpty ? .plain : .askAgain)
        let working = answers.filter { owners.contains($0.key) && $0.value.kind != .watched }
        let new = state.withLock { state in
            for (owner, answer) in answers where working[owner] != nil || state.met[owner] != nil {
                state.met[owner] = Sighting(kind: .watched, at: answer.at)
            }
            state.lastContact.untold.subtract(answers.keys)
            return state.sightings(of: owners, working: working, isStopping: old.isStopping, now: now)
        }
        let isStored = await store(new)
        let open = isStored ? asked.subtracting(working.keys) : living
        let isWaiting = state.withLock { state in
            state.known.subtract(open)
            return !state.returning.isEmpty || state.lastContact.isPending
        }
        return isStored && open.isEmpty && told.isSubset(of: answers.keys) && !isWaiting
    }

    private func store(_ new: [NodeID: Sighting]) async -> Bool {
        let old = state.withLock(\.stored)
        let changes = new.filter { old[$0.key, default: Sighting()] != $0.value }.map { $1.change(for: $0) }
        if !changes.isEmpty, await context.store.failure(committing: changes) != nil { return false }
        state.withLock { $0.stored = new }
        return true
    }

    /// A member counts as alive for some seconds after its end, so only an answer shows that it works.
    private func call(_ members: Set<NodeID>, _ request: Request) async -> [NodeID: Sighting] {
        await context.cluster.call(
            CopyCall.working, onEach: members, [request.rawValue], timeout: CopyCall.timeout
        ).compactMapValues { result in
            switch result {
            case .success(let octets): Sighting(octets: octets)
            case .failure(let failure): failure.isUnknownCall ? Sighting() : nil
            }
        }
    }
}
