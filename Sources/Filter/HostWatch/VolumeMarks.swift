import ClusterSharing
import HostProfiles
import MailValues

/// For each busy sender, a bound of its recipients in the last hour.
///
/// The counts are in memory, so a node that has restarted, joined or been cut off lacks some. With the bound it cannot
/// overestimate a share. A mark is written when the count doubles, which keeps the writes few. The `1` in each key is
/// the version of the record, and the value is one octet: the count is below 2 to that power.
struct VolumeMarks: Sendable {
    struct Mark {
        let exponent: Int
        let at: Timestamp

        init(exponent: Int, at: Timestamp) { (self.exponent, self.at) = (min(exponent, 40), at) }
        init(count: Int, at: Timestamp) {
            self.init(exponent: Int.bitWidth - count.leadingZeroBitCount, at: at)
        }

        var bound: Int { 1 << exponent }

        /// The sender can have sent for half an hour without a new mark, and that mail counts for an hour.
        func isCurrent(now: Timestamp) -> Bool { now - at < RecentActivity.half * 3 }
    }

    /// Fewer recipients change no share enough to matter.
    static let countLeast = 4

    let table: ReplicatedTable

    subscript(sender: InsideSender) -> Mark? {
        guard let record = table[Self.key(sender)], let exponent = record.value.first else { return nil }
        return Mark(exponent: Int(exponent), at: record.writtenAt)
    }

    func set(_ mark: Mark, for sender: InsideSender) {
        table.set([UInt8(mark.exponent)], for: Self.key(sender))
    }

    private static func key(_ sender: InsideSender) -> UInt64 { TableRecord.key(for: "1 \(sender)") }
}

extension HostWatch {
    /// The most recipients of the last hour that the profile lacks.
    ///
    /// - Parameter decidedAt: the operator's last decision, which has reset the counts on all nodes.
    func missed(
        by profile: inout Profile, of sender: InsideSender, decidedAt: Timestamp?, now: Timestamp
    ) -> Int {
        func matters(_ mark: VolumeMarks.Mark) -> Bool {
            mark.isCurrent(now: now) && decidedAt.map { $0 < mark.at } ?? true
        }
        let stored = volumes[sender].flatMap { matters($0) ? $0 : nil }
        let counted = profile.recent.total.recipients + profile.recent.earlierRecipients
        // This node's first mark replaces it.
        if let stored, profile.ownMark == nil, stored.at <= startedAt || stored.bound / 2 > counted {
            profile.inheritedMark = stored
        }
        let inherited = profile.inheritedMark.map { matters($0) ? $0.bound : 0 } ?? 0
        // Another member has counted more than this one.
        guard let stored, stored.bound / 2 > counted + inherited else { return inherited }
        return stored.bound
    }

    func markVolume(of sender: InsideSender, _ profile: inout Profile, decidedAt: Timestamp?, now: Timestamp)
    {
        let count = profile.recent.total.recipients
        guard count >= VolumeMarks.countLeast,
            profile.ownMark.map({ count >= $0.bound || now - $0.at >= RecentActivity.half }) ?? true
        else { return }
        let missed = missed(by: &profile, of: sender, decidedAt: decidedAt, now: now)
        if missed > profile.inheritedMark?.bound ?? 0 { profile.inheritedMark = volumes[sender] }
        profile.ownMark = VolumeMarks.Mark(count: count, at: now)
        volumes.set(VolumeMarks.Mark(count: count + missed / 2, at: now), for: sender)
    }
}
