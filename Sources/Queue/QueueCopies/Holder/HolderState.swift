import HandoverProtocol
import MailValues
import QueueEngine

/// All that a holder knows: for each owner a `HolderTerm`, its copies, and the void copies of earlier terms. It does no I/O.
struct HolderState {
    struct Pair {
        var term: HolderTerm
        var copies = HeldCopies()
        /// By giver: what was taken over of its last move to this owner. The giver may lack the owner's answer.
        private(set) var lastMoves: [NodeID: (epoch: UInt64, ids: Set<QueueID>)] = [:]

        mutating func tookOver(_ id: QueueID, after move: Envelope.Handover) {
            if lastMoves[move.node]?.epoch ?? 0 < move.epoch { lastMoves[move.node] = (move.epoch, []) }
            if lastMoves[move.node]?.epoch == move.epoch { lastMoves[move.node]?.ids.insert(id) }
        }
    }

    var isLoaded = false
    var pairs: [NodeID: Pair] = [:]
    /// No value is empty.
    var voids: [NodeID: VoidCopies] = [:]
    /// A write has failed, so the copies of these owners must be read again.
    var unreliable: Set<NodeID> = []
    /// Owners that have left, and those that were evicted.
    var gone: [NodeID: MemberAvailability] = [:]
    /// Until when the operator's release counts for an owner's eviction.
    var releasedUntil: [NodeID: Timestamp] = [:]
    /// The end of the promise that this node gave when it parked.
    var parkedUntil = Timestamp.longAgo
    /// This node is about to leave, so it takes no new copies.
    var isLeaving = false
    /// See `CopyAnswer.isHandingOver`.
    var isHandingOver = false
    var takenOver = 0
    let life: UInt64
    /// The newest request of each owner.
    var rounds: [NodeID: (life: UInt64, round: UInt64)] = [:]
    private var slotCount: UInt64 = 0

    /// - Parameter life: Tells the slots of this process from those of earlier ones.
    init(life: UInt64) { self.life = life & (1 << 56 - 1) }

    var owners: [NodeID] { unreliable.union(pairs.keys).union(voids.keys).sorted() }

    /// Whether time alone can bring work.
    var isWatching: Bool { !voids.isEmpty || pairs.values.contains { !$0.copies.places.isEmpty } }

    func count(of owner: NodeID) -> Int { pairs[owner]?.copies.places.count ?? 0 }

    func hasCopy(of id: QueueID) -> Bool { pairs.values.contains { $0.copies.places[id] != nil } }

    func isReleased(_ owner: NodeID, now: Timestamp) -> Bool {
        gone[owner] == .evicted && now < releasedUntil[owner] ?? .longAgo
    }

    /// † A request that the owner has given up must not undo a later one.
    mutating func admit(_ request: CopyRequest, from owner: NodeID) -> Bool {
        if let last = rounds[owner], last.life == request.life, request.round < last.round { return false }
        rounds[owner] = (request.life, request.round)
        return true
    }

    mutating func newSlot() -> QueueID {
        slotCount += 1
        return QueueID(slot: life, slotCount)
    }

    /// Adds the changes for a `put`, an `update` or a `drop`. Returns false if the owner wants a copy that does not exist.
    mutating func apply(
        _ operation: CopyOperation, from owner: NodeID, mayAdd: Bool, _ changes: inout [QueueChange]
    ) -> Bool {
        guard operation.kind != .drop else {
            changes += pairs[owner]?.copies.drop(operation.id, of: owner) ?? []
            return true
        }
        if mayAdd, !isLeaving, case let slot = newSlot(),
            let content = pairs[owner]?.copies.add(operation, slot: slot)
        {
            changes.append(content)
            changes += dropVoidCopy(operation.id, of: owner)
        }
        guard let record = pairs[owner]?.copies.update(operation, of: owner) else { return false }
        changes.append(record)
        return true
    }

    /// Forgets a void copy, and returns the changes that delete it.
    @discardableResult
    mutating func dropVoidCopy(_ id: QueueID, of owner: NodeID) -> [QueueChange] {
        guard !voids.isEmpty, let place = voids[owner]?.places.removeValue(forKey: id) else { return [] }
        if voids[owner]?.places.isEmpty == true { voids[owner] = nil }
        return [place.removal, .copyRecord(key: HeldCopy.voidKey(owner, id), value: nil)]
    }
}
