import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues

/// What the members that manage a database have published, and which of them downloads next.
struct UpdateBoard {
    struct Entry: Codable, Equatable {
        /// When the database that the member has was downloaded, by any member.
        var database: Moment?
        var attemptedAt: Moment?
        /// Set if the member's last download failed.
        var failedAt: Moment?
    }

    private let entries: [(member: MemberIdentity, entry: Entry)]
    private let preferred: MemberIdentity

    init(_ offers: [SharedValue], in cluster: any ClusterAccess, now: Timestamp) {
        let members = cluster.members
        preferred = cluster.member(responsibleFor: "virus-database")
        entries = offers.compactMap { value in
            guard let member = members.first(where: { $0.id == value.origin }), member.isAlive,
                var entry = try? Entry(json: value.octets)
            else { return nil }
            entry.database = Self.plausible(entry.database, now: now)
            entry.attemptedAt = Self.plausible(entry.attemptedAt, now: now)
            return (member, entry)
        }
    }

    /// Otherwise one wrong clock would stop all updates.
    static func plausible(_ date: Moment?, now: Timestamp) -> Moment? {
        date.flatMap { $0.timestamp.isPlausible(now: now) ? $0 : nil }
    }

    subscript(member: NodeID) -> Entry? { entries.first { $0.member.id == member }?.entry }

    /// After a failed download it is another member's turn.
    var downloader: MemberIdentity {
        func rank(_ member: MemberIdentity, _ entry: Entry) -> (Int64, Int, NodeID) {
            (entry.failedAt?.timestamp.milliseconds ?? 0, member.id == preferred.id ? 0 : 1, member.id)
        }
        return entries.min { rank($0.member, $0.entry) < rank($1.member, $1.entry) }?.member ?? preferred
    }

    /// Failed attempts count too, because mirrors ban clients that ask too often.
    func hasAttempt(after date: Timestamp) -> Bool {
        entries.flatMap { [$0.entry.attemptedAt, $0.entry.database] }.contains {
            ($0?.timestamp ?? date) > date
        }
    }

    /// The members with the newest database, if it is newer than `own`.
    func sources(newerThan own: Moment?) -> [NodeID] {
        guard let newest = entries.compactMap(\.entry.database).max(), own.map({ $0 < newest }) ?? true else {
            return []
        }
        return entries.filter { $0.entry.database == newest }.map(\.member.id)
    }
}
