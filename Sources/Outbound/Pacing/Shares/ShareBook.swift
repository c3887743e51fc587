package import MailValues

/// The lists of members that bind this node's shares, and what the members have confirmed.
///
/// A member *confirms* the current list with a period: its connections, and its counts for all shorter periods, are within
/// its new shares. Earlier lists stop binding a limit when all members have confirmed the limit's period. So a daily limit
/// that is used up does not delay the new shares of connections.
package struct ShareBook: Sendable, Equatable {
    /// More earlier lists are replaced by one that gives no share.
    static let formerMost = 32

    package private(set) var own: NodeID
    /// Sorted. Empty outside a cluster.
    package private(set) var members: [NodeID]
    private var former: [MemberShares.Former] = []
    /// When a member last left or was evicted, by the wall clock.
    private var lostAt: Timestamp?
    private var confirmed: [NodeID: Int64] = [:]

    /// For the first start with shares. No member has used another list.
    package init(own: NodeID, members: Set<NodeID>) {
        self.own = own
        self.members = members.sorted()
    }

    /// Nil if this node has all of each limit.
    package var shares: MemberShares? {
        members.count > 1 || !former.isEmpty ? MemberShares(own: own, members: members, former: former) : nil
    }

    /// The shares that will apply when all members have confirmed.
    package var finalShares: MemberShares { MemberShares(own: own, members: members) }

    /// An earlier list still binds some limit.
    package var isChanging: Bool { !former.isEmpty }

    /// The nodes of those lists that are no members now.
    var departed: Set<NodeID> { Set(former.flatMap(\.members)).subtracting(members) }

    /// The members to ask, this node among them.
    package var unconfirmed: [NodeID] { former.isEmpty ? [] : members.filter { confirmed[$0] != .max } }

    /// The members that keep even the connection limits at the smaller shares.
    package var blocking: [NodeID] {
        former.contains { $0.periodShortest == 0 } ? members.filter { confirmed[$0, default: 0] == 0 } : []
    }

    package mutating func adopt(own newOwn: NodeID, members new: Set<NodeID>, wallTime: Timestamp) {
        guard newOwn != own || new != Set(members) else { return }
        if new.isEmpty || newOwn != own || members.isEmpty {
            // † The others have divided the limits without this node.
            (former, lostAt) = (new.count > 1 ? [MemberShares.Former(members: [])] : [], nil)
        } else {
            if !new.isSuperset(of: members) { lostAt = wallTime }
            former = former.filter { $0.members != members } + [MemberShares.Former(members: members)]
            if former.count > Self.formerMost { former = [MemberShares.Former(members: [])] }
        }
        (own, members, confirmed) = (newOwn, new.sorted(), [:])
    }

    /// † After grants from etcd, any member may be using all of a limit. So this node has no share until all confirm.
    package mutating func startOver() {
        guard members.count > 1 else { return }
        former =
            former.filter { !$0.members.isEmpty }.suffix(Self.formerMost - 1) + [
                MemberShares.Former(members: [])
            ]
        confirmed = [:]
    }

    /// Whether a former member may have used a rate whose period is too short for `MemberCounts`.
    package func hasUncountedUse(by pacer: Pacer, wallTime: Timestamp) -> Bool {
        guard let lostAt, lostAt <= wallTime else { return false }
        let passed = wallTime.milliseconds - lostAt.milliseconds - SlidingCount.margin
        return pacer.periods.contains { passed <= $0 && $0 <= MemberCounts.shortPeriodLongest }
    }

    /// This node's confirmation. † The book must be on disk, and `shares` must be in force.
    ///
    /// A member that is gone may have used all of its share, so a rate stays divided with it for one period.
    package func confirmation(by pacer: Pacer, now: Timestamp, wallTime: Timestamp) -> Int64 {
        let fitting = pacer.periodNotFitting(finalShares, now: now)
        guard let lostAt else { return fitting }
        let passed = wallTime.milliseconds - lostAt.milliseconds - SlidingCount.margin
        return pacer.periods.filter { $0 >= passed }.reduce(fitting, min)
    }

    /// The member must have been asked after the last change of `members`.
    package mutating func confirm(_ period: Int64, by member: NodeID) {
        confirmed[member] = max(confirmed[member, default: 0], period)
        let least = members.map { confirmed[$0, default: 0] }.min() ?? 0
        for index in former.indices {
            former[index].periodShortest = max(former[index].periodShortest, least)
        }
        former.removeAll { $0.periodShortest == .max }
    }
}

/// The stored form has one line each for this node, `lostAt` or nothing, and the members. Each further line is an earlier
/// list: its period, then its members. Nodes are hexadecimal, and numbers are decimal milliseconds.
extension ShareBook {
    package static let noteKey = Array("shares".utf8)

    package func hasSameNote(as other: ShareBook) -> Bool {
        (own, lostAt, members, former) == (other.own, other.lostAt, other.members, other.former)
    }

    package var note: [UInt8] {
        let lines =
            [[own.hex], lostAt.map { ["\($0.milliseconds)"] } ?? [], members.map(\.hex)]
            + former.map { ["\($0.periodShortest)"] + $0.members.map(\.hex) }
        return Array(lines.map { $0.joined(separator: " ") }.joined(separator: "\n").utf8)
    }

    package init?(note: [UInt8]) {
        let lines = StoredWord.lines(note)
        func nodes(_ words: some Collection<StoredWord>) -> [NodeID]? {
            let nodes = Set(words.compactMap { NodeID(hex: $0.text) })
            return nodes.count == words.count ? nodes.sorted() : nil
        }
        guard (3...3 + Self.formerMost).contains(lines.count), let own = nodes(lines[0])?.first,
            let members = nodes(lines[2])
        else { return nil }
        self.init(own: own, members: Set(members))
        lostAt = lines[1].first?.number.map { Timestamp(milliseconds: $0) }
        for line in lines.dropFirst(3) {
            guard let period = line.first?.number, let members = nodes(line.dropFirst())
            else { return nil }
            former.append(MemberShares.Former(members: members, periodShortest: period))
        }
    }
}
