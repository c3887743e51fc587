import ClusterInterface
import HostSystem
import MailValues
import QueueEngine
import Synchronization
import Timers

/// Stores the copies of other members' messages, and takes them over. It is the shell of `HolderState`.
final class CopyHolder: Sendable {
    let context: CopyContext
    let own: CopyingStore
    let watch: OwnerWatch
    let state: Mutex<HolderState>
    /// Is requested when there are copies, whose owner may fall silent.
    let wakeup = Wakeup()
    /// By owner, in the order of their arrival.
    let writes = Mutex<[NodeID: [WaitingWrite]]>([:])
    private let turns = Mutex<[NodeID: Slots]>([:])

    init(_ own: CopyingStore, life: UInt64) {
        (self.own, context) = (own, own.context)
        watch = OwnerWatch(own.context) { own.feedAll(.lostMajority) }
        state = Mutex(HolderState(life: life))
        answerOwners()
        answerReceiptCalls()
    }

    var owners: [NodeID] { state.withLock { $0.owners } }
    var identity: HolderTerm.Identity { .init(node: context.cluster.ownMember.id, restore: context.restore) }

    func term(of owner: NodeID) -> HolderTerm? { state.withLock { $0.pairs[owner]?.term } }

    /// Runs the calls and the steps about one owner one at a time.
    func inTurn<Value: Sendable>(
        of owner: NodeID, _ body: @Sendable () async throws -> Value
    ) async throws -> Value {
        let turn = turns.withLock { turns in
            let turn = turns[owner] ?? Slots(1)
            turns[owner] = turn
            return turn
        }
        return try await turn.with {
            if state.withLock({ $0.unreliable.contains(owner) }) {
                guard context.store.isCertain else { throw CallFailure("its store cannot write") }
                try await withTaskExecutorPreference(DiskExecutor.shared) { try load(owner) }
            }
            return try await body()
        }
    }

    /// Reads the store on the caller's thread.
    func load() throws(StoreError) {
        var (owners, parked) = (Set<NodeID>(), Duration.zero)
        for kind in [RecordKind.pair, .voidCopy] {
            try context.store.copyRecords(under: kind.key(), from: []) { key, _ in
                if let owner = NodeID(octets: key.dropFirst().prefix(NodeID.sizeOctets)) {
                    owners.insert(owner)
                }
                return true
            }
        }
        try context.store.notes(under: ParkNote.key) { _, value in
            if let note = ParkNote(octets: value), !note.isRecordedPerOwner { parked = note.time }
            return false
        }
        for owner in owners { try load(owner, parkedFor: parked) }
        try watch.load()
        state.withLock { $0.isLoaded = true }
    }

    private func load(_ owner: NodeID, parkedFor: Duration = .zero) throws(StoreError) {
        let record = try context.store.record(PairRecord.self, RecordKind.pair.key(owner.octets))
        var term = record.map {
            HolderTerm($0.moved(to: context.origin), parkedFor: parkedFor, now: context.uptime())
        }
        let (copies, voids) = (HeldCopies(try places(.copy, of: owner)), try places(.voidCopy, of: owner))
        state.withLock {
            if let old = $0.pairs[owner]?.term { term?.keepDeadline(of: old) }
            $0.pairs[owner] = term.map { .init(term: $0, copies: copies) }
            $0.voids[owner] = voids.isEmpty ? nil : VoidCopies(places: voids)
            $0.unreliable.remove(owner)
        }
    }

    private func places(_ kind: RecordKind, of owner: NodeID) throws(StoreError) -> [QueueID: HeldCopy.Place]
    {
        var places: [QueueID: HeldCopy.Place] = [:]
        try context.store.records(HeldCopy.self, under: kind.key(owner.octets)) { key, copy in
            if let id = QueueID(octets: key), !copy.isReceipt { places[id] = copy.place }
            return true
        }
        return places
    }

    func commit(
        _ changes: [QueueChange], for owner: NodeID, through store: (any QueueStore)? = nil
    ) async throws {
        do { try await (store ?? context.store).commit(changes) } catch {
            state.withLock { _ = $0.unreliable.insert(owner) }
            throw error
        }
    }

    // MARK: For a handover

    /// Reads on the caller's thread.
    func copy(of id: QueueID, owner: NodeID) throws(StoreError) -> HeldCopy? {
        try context.store.record(HeldCopy.self, HeldCopy.key(owner, id)).flatMap { $0.isReceipt ? nil : $0 }
    }

    /// Stores messages that their owner hands over, and deletes their copies in the same write.
    func commit(_ changes: [QueueChange], replacingCopies ids: [QueueID], of owner: NodeID) async throws {
        guard state.withLock({ $0.isLoaded }) else { throw CallFailure("the copies are not read yet") }
        try await inTurn(of: owner) {
            if term(of: owner)?.isTakenOver == true {
                let isTaken = try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try ids.contains {
                        try context.store.record(HeldCopy.self, HeldCopy.key(owner, $0)) != nil
                    }
                }
                guard !isTaken else { throw CallFailure("it has taken the message over") }
            }
            let removals = state.withLock { state in
                ids.flatMap {
                    (state.pairs[owner]?.copies.drop($0, of: owner) ?? []) + state.dropVoidCopy($0, of: owner)
                }
            }
            try await commit(changes + removals, for: owner, through: own)
        }
    }
}
