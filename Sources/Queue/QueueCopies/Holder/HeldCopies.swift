import ClusterInterface
import MailValues
import QueueEngine

/// The copies of one term at their holder. It turns the owner's operations into changes of the store, and does no I/O.
struct HeldCopies {
    /// The copies that are not taken over yet.
    var places: [QueueID: HeldCopy.Place]
    /// The pieces of a large message so far.
    var large: (id: QueueID, place: HeldCopy.Place)?
    /// The parts of a long operation so far.
    private var parts: [UInt8] = []

    init(_ places: [QueueID: HeldCopy.Place] = [:]) { self.places = places }

    /// The request's operations, and the one that its part completes.
    mutating func operations(in request: CopyRequest) throws(CallFailure) -> [ArraySlice<UInt8>] {
        guard request.partsOctets > 0 else { return request.operations }
        guard request.partOffset <= parts.count, request.partsOctets <= CopyRequest.operationOctetsMost else {
            throw CallFailure("a part is missing, or the operation is too long")
        }
        parts.replaceSubrange(request.partOffset..., with: request.part)
        return request.operations
            + (parts.count >= request.partsOctets ? [exchange(&parts, with: [])[...]] : [])
    }

    /// Gives a new copy its place. Nil if it has one, or if pieces of it are missing.
    mutating func add(_ put: CopyOperation, slot: QueueID) -> QueueChange? {
        guard places[put.id] == nil else { return nil }
        guard put.number > 0 else {
            places[put.id] = HeldCopy.Place(slot: slot, chunkCount: 0)
            let (plain, packed) = put.contentParts
            return .copyContent(slot: slot, chunkCount: 0, pieces: [plain], packed: packed)
        }
        guard let (id, place) = large, id == put.id, place.chunkCount == put.number else { return nil }
        (places[id], large) = (place, nil)
        return .copyContent(slot: place.slot, chunkCount: place.chunkCount, pieces: [])
    }

    /// Stores the operation's envelope. Nil if there is no such copy.
    func update(_ operation: CopyOperation, of owner: NodeID) -> QueueChange? {
        places[operation.id].map {
            let copy = HeldCopy(place: $0, envelope: operation.envelope, receiver: operation.receiver)
            return .copyRecord(key: HeldCopy.key(owner, operation.id), value: copy.octets)
        }
    }

    mutating func drop(_ id: QueueID, of owner: NodeID) -> [QueueChange] {
        places.removeValue(forKey: id).map {
            [$0.removal, .copyRecord(key: HeldCopy.key(owner, id), value: nil)]
        } ?? []
    }
}
