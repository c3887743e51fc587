/// A recovery holds messages that may be out of date. Another member can have the current one, with the same id.
extension Envelope {
    package var isDoubtful: Bool { holds.contains(where: \.isByRecovery) }

    /// Merges the copy that this node takes over into a doubtful message with the same id.
    ///
    /// A copy that is not doubtful ends the doubt. The other holds of both stay, and finished recipients stay finished.
    package func updated(
        from copy: Envelope
    ) -> (envelope: Envelope, progress: [(index: Int, progress: Recipient.Progress)]) {
        let (own, theirs) = (MessageVersion(self, history: []), MessageVersion(copy, history: []))
        let (trusted, other) = copy.isDoubtful ? (self, copy) : (copy, self)
        var merged = copy.isDoubtful ? self : own.merged(with: theirs)
        merged.holds = trusted.holds
        // A doubtful message may have been dropped as a duplicate. That must not stop the last one.
        for hold in other.holds where !hold.isByRecovery && !other.isQuarantined { merged.add(hold) }
        var advanced = merged
        let progress = own.progress(in: theirs)
        for (index, each) in progress { advanced.recipients[index].progress = each }
        // Nothing would remove a message without a waiting recipient.
        let isWaiting = advanced.recipients.contains { $0.progress.state == .waiting }
        return isWaiting ? (advanced, progress) : (merged, [])
    }
}

extension Envelope.Hold {
    /// The owners of the holds that an operator releases all at once after a recovery.
    package static let recoveryOwners: Set = [
        "take-over", "handover", "restore", "repair", "departure", "identity",
    ]

    package var isByRecovery: Bool { Self.recoveryOwners.contains(by) }
}
