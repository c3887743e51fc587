import MailValues

/// What an owner has done while it could not reach a holder. The other members, its *observers*, store it.
///
/// If the owner dies, the holder learns from them which of its copies are out of date.
package struct Lapse: CopyFrame {
    /// More messages than this are not listed.
    static let messagesMost = 16_384

    var holder: NodeID
    var term: UInt64 = 0
    /// The owner's time in milliseconds. It is compared only with `CopyRequest.currentAt`, which has the same clock.
    var at: UInt64 = 0
    var missed = MissedChanges()
    /// Any other message may have changed too.
    var isPartial = false
    /// The observer adds it to its answer.
    var sighting = Sighting()

    package static let blank = Self(holder: .blank)
    package static let requiredFields: [UInt8] = [1]

    package mutating func schema(_ coder: inout FieldCoder) {
        coder.field(1, &holder)
        coder.field(2, &term)
        coder.field(3, &at)
        coder.field(4, &missed.finished)
        coder.field(5, &missed.altered)
        coder.field(6, &isPartial)
        coder.field(7, &sighting.kind)
        coder.field(8, &sighting.at)
    }
}

/// The messages whose copies must not be delivered as they are.
struct MissedChanges: Sendable, Equatable {
    /// Delivered, bounced or deleted.
    var finished: Set<QueueID> = []
    /// Held, offered to another member, or delivered to some of the recipients.
    var altered: Set<QueueID> = []
}
