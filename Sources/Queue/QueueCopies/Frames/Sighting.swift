import MailValues
import QueueEngine

/// What one node knows about the end of an owner that is not running.
struct Sighting: CopyFrame {
    enum Kind: UInt64, Sendable {
        /// Both may have gone down together, as in a loss of power.
        case unknown
        /// The node was running when it lost the owner, so the owner could report each `Lapse` until then.
        case watched
        /// The owner was still working when the node stopped, or when all other members were down.
        case outlived
    }

    var kind = Kind.unknown
    /// The owner's time at its last answer, in milliseconds.
    var at: UInt64 = 0

    static let blank = Self()

    mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &kind)
        coder.field(2, &at)
    }

    func change(for owner: NodeID) -> QueueChange {
        .copyRecord(key: RecordKind.sighting.key(owner.octets), value: kind == .unknown ? nil : octets)
    }

    /// Whether the owner may have worked on with no member to report to.
    ///
    /// † A node that is cut off also loses the owner. So if the owner can deliver alone, an older `watched` does not count.
    static func showUnwatchedWork(_ sightings: [Sighting], deliversAlone: Bool) -> Bool {
        guard let outlivedAt = sightings.filter({ $0.kind == .outlived }).map(\.at).max() else {
            return false
        }
        return !sightings.contains { $0.kind == .watched && ($0.at >= outlivedAt || !deliversAlone) }
    }
}
