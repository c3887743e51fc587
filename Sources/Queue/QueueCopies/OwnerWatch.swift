import ClusterInterface
import ClusterSharing
import MailValues
import QueueEngine
import Synchronization
import Timers

/// What one node knows about the end of an owner that is not running.
enum Sighting: UInt64, Sendable {
    /// Both may have gone down together, as in a loss of power.
    case unknown
    /// The node was running until the owner's end, so the owner could report each `Lapse`.
    case watched
    /// The owner was still working when the node stopped, or when all other members were down.
    case outlived

    /// Whether the owner may have worked on with no member to report to.
    static func showUnwatchedWork(_ sightings: [Sighting]) -> Bool {
        sightings.contains(.outlived) && !sightings.contains(.watched)
    }
}

/// Stores a `Sighting` of each other member. It calls and writes only when the members change, and at a planned stop.
final class OwnerWatch: Sendable {
    /// What an owner answers to `CopyCall.working`.
    private enum Answer: UInt8 {
        case stopping, working
        /// It works, and the caller is its `LastContact`.
        case lastContact
    }

    private struct State {
        var stored: [NodeID: Sighting] = [:]
        /// The owners that have answered this process.
        var met: Set<NodeID> = []
        /// The owners whose last answer still holds.
        var known: Set<NodeID> = []
        /// Of this node as an owner.
        var lastContact = LastContact()
        var isStopping = false
        /// The planned stop has made its records. Afterwards the links close, and each owner looks dead.
        var hasStopped = false
    }

    private static let retryInterval = Duration.milliseconds(500)
    /// The request of a caller whose own answer has changed.
    private static let askAgain: [UInt8] = [1]

    /// Request it when the members change.
    let changes = Wakeup()
    private let context: CopyContext
    private let state = Mutex(State())
    private let turn = Slots(1)

    init(_ context: CopyContext) {
        self.context = context
        context.cluster.answer(CopyCall.working) { [weak self] request, caller in
            [(self?.answer(request, from: caller.id) ?? .stopping).rawValue]
        }
    }

    /// Reads the store on the caller's thread.
    func load() throws(StoreError) {
        try context.store.records(SightingRecord.self, under: RecordKind.sighting.key()) { key, record in
            if let owner = NodeID(octets: key) { state.withLock { $0.stored[owner] = record.sighting } }
            return true
        }
    }

    func sighting(of owner: NodeID) -> Sighting {
        state.withLock { $0.met.contains(owner) ? .watched : $0.stored[owner] ?? .unknown }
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

    private func answer(_ request: [UInt8], from caller: NodeID) -> Answer {
        defer { if request == Self.askAgain { changes.request() } }
        return state.withLock { state in
            if request == Self.askAgain { state.known.remove(caller) }
            return state.isStopping ? .stopping : state.lastContact.node == caller ? .lastContact : .working
        }
    }

    private func storeSightings() async -> Bool {
        let (others, now) = (context.observers(besides: context.cluster.ownMember.id), context.uptime())
        // Of two members, a holder that was down doubts its copies in any case.
        guard context.isOn, others.count > 1, !state.withLock(\.hasStopped) else { return true }
        let owners = Set(others.filter { !$0.isWitness }.map(\.id))
        let living = Set(others.filter(\.isAlive).map(\.id))
        let old = state.withLock { state in
            state.lastContact.update(living: living, now: now)
            // Before the calls, so that an `askAgain` during them counts.
            defer { state.known = living }
            return state
        }
        let told = old.lastContact.untold.intersection(living)
        let asked = owners.intersection(living).subtracting(old.isStopping ? [] : old.known)
        let answers = await call(asked.union(told), hasNews: !told.isEmpty)
        let working = answers.filter { owners.contains($0.key) && $0.value != .stopping }
        var new = old.stored
        for owner in owners.intersection(old.met) where !living.contains(owner) || old.isStopping {
            new[owner] = .watched
        }
        for (owner, answer) in working {
            new[owner] = old.isStopping || answer == .lastContact ? .outlived : .unknown
        }
        state.withLock { state in
            state.met.formUnion(working.keys)
            state.lastContact.untold.subtract(answers.keys)
        }
        let isStored = await store(new)
        let open = isStored ? asked.subtracting(working.keys) : living
        state.withLock { $0.known.subtract(open) }
        return isStored && open.isEmpty && told.isSubset(of: answers.keys) && !old.lastContact.isPending
    }

    private func store(_ new: [NodeID: Sighting]) async -> Bool {
        let old = state.withLock(\.stored)
        let changes = new.filter { old[$0.key, default: .unknown] != $0.value }.map {
            SightingRecord(sighting: $0.value).change(for: $0.key)
        }
        if !changes.isEmpty, await context.store.failure(committing: changes) != nil { return false }
        state.withLock { $0.stored = new }
        return true
    }

    /// A member counts as alive for some seconds after its end, so only an answer shows that it works.
    private func call(_ members: Set<NodeID>, hasNews: Bool) async -> [NodeID: Answer] {
        await context.cluster.call(
            CopyCall.working, onEach: members, hasNews ? Self.askAgain : [], timeout: CopyCall.timeout
        ).compactMapValues { result in
            switch result {
            case .success(let octets): octets.first.flatMap(Answer.init)
            case .failure(let failure): failure.isUnknownCall ? .working : nil
            }
        }
    }
}
