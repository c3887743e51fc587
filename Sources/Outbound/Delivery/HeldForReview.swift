import MailValues
import QueueEngine

/// A check that holds single messages until an operator has reviewed them.
package enum HoldingCheck: Sendable, CaseIterable {
    case filter, milter, failedMilter, removedDomain
    /// Another node may have delivered these messages.
    case takeOver, handover, restore, repair, departure, identity

    /// The owner of the hold up to its colon, as `--held-by` takes it.
    package var owner: String {
        switch self {
        case .filter: "filter"
        case .milter: "milter"
        case .failedMilter: String(Envelope.Hold.failedMilterPrefix.dropLast())
        case .removedDomain: String(Envelope.Hold.removedDomainPrefix.dropLast())
        case .takeOver: "take-over"
        case .handover: "handover"
        case .restore: "restore"
        case .repair: "repair"
        case .departure: "departure"
        case .identity: "identity"
        }
    }
}

/// The messages whose first hold is that of a `HoldingCheck`.
struct HeldForReview: Sendable {
    private var ids: [HoldingCheck: Set<QueueID>] = [:]

    var counts: [HoldingCheck: Int] { ids.mapValues(\.count) }

    /// Any `limit` messages. Finding the oldest would block delivery for too long if very many are held.
    func sample(limit: Int) -> [QueueID] { Array(ids.values.joined().prefix(limit)) }

    mutating func add(_ id: QueueID, firstHold: Envelope.Hold?) {
        guard let owner = firstHold?.by.utf8.prefix(while: { $0 != UInt8(ascii: ":") }),
            let check = HoldingCheck.allCases.first(where: { $0.owner.utf8.elementsEqual(owner) })
        else { return }
        ids[check, default: []].insert(id)
    }

    mutating func remove(_ id: QueueID) {
        guard let check = ids.first(where: { $0.value.contains(id) })?.key else { return }
        ids[check]?.remove(id)
        if ids[check]?.isEmpty == true { ids[check] = nil }
    }
}
