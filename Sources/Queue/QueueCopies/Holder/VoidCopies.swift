import MailValues

/// The void copies of one owner, and the rules by which they end.
///
/// † The copies of a term that has ended stay until their messages are finished or have another synced copy. The owner may
/// have delivered such a message. So if the owner is lost, a void copy becomes held mail.
struct VoidCopies {
    enum Fate: Sendable, Equatable {
        case stays
        case needless
        /// It may be all that is left of its message.
        case orphaned
    }

    /// The pause after a page of which every copy is still needed.
    static let askInterval = Duration.seconds(1)
    /// How long a void copy without an owner waits for a member that may have a better one.
    static let successorPatience = Duration.seconds(10)

    var places: [QueueID: HeldCopy.Place] = [:]
    /// Where the next page begins, and when the members are asked about it.
    var cursor: [UInt8] = []
    var dueAt = Timestamp.longAgo
    /// Since when no owner has some of the messages.
    var orphanedSince: Timestamp?
    /// False if the owner has answered that no other member takes its copies.
    var canBeReplaced = true
    /// When the owner last answered that it has the messages of a page. An answer without one of them resets it.
    var confirmedAt = Timestamp.longAgo

    /// Whether the copies stay only because their owner has no other holder.
    func areSpare(now: Timestamp) -> Bool {
        !canBeReplaced && now <= confirmedAt + Self.askInterval + CopyCall.holderTimeout
    }

    /// The wait begins with the first call.
    mutating func hasWaited(now: Timestamp) -> Bool {
        let since = orphanedSince ?? now
        orphanedSince = since
        return since + Self.successorPatience <= now
    }

    /// By the answer of a running owner. The other members must still be asked about an orphan.
    static func fate(of id: QueueID, _ copy: HeldCopy, owner answer: SuccessorAnswer) -> Fate {
        if answer.pending.contains(id) { return .stays }
        return answer.replaced.contains(id) || copy.ownerRestore == answer.restore ? .needless : .orphaned
    }

    /// By the answers of the other members. Both flags are false while the owner may still deliver the message.
    static func fate(
        of id: QueueID, _ copy: HeldCopy, members answers: [SuccessorAnswer], isComplete: Bool, isLate: Bool
    ) -> Fate {
        if answers.contains(where: { $0.replaces(copy, of: id) }) { return .needless }
        return isLate || isComplete && !answers.contains(where: { $0.pending.contains(id) })
            ? .orphaned : .stays
    }
}
