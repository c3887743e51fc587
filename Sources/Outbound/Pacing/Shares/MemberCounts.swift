package import MailValues

/// What members have counted against the shared rates with long periods.
///
/// After a change of members, the next holder of a share takes only the used part away from it. Without these counts, it
/// has to assume that the whole share is used, and to wait for one period.
package struct MemberCounts: Sendable, Equatable {
    /// One rate of one key.
    struct Counter: Sendable, Hashable {
        var key: PaceKey
        var meter: Meter
        var period: Int64
    }

    /// Waiting for a period up to this does no harm. In milliseconds.
    static let shortPeriodLongest: Int64 = 60_000
    /// A member reports the counters that are closest to their limits. The others count as unused.
    static let countersMost = 128
    /// In one report. The next one has others.
    static let startsMost = 128

    private var counts: [NodeID: [Counter: SlidingCount]] = [:]
    /// Former members whose mail may still count.
    private var departed: Set<NodeID> = []
    /// Only in a report. The pacer stores them, and forgets them when the address leaves the warm-up.
    private(set) var warmUpStarts: [PaceKey: Timestamp] = [:]

    package init() {}

    /// What this node tells the others: its own counts, and those of former members, which a new member has never seen.
    package func report(of pacer: Pacer, _ book: ShareBook, now: Timestamp) -> MemberCounts {
        var report = MemberCounts()
        report.departed = book.departed
        report.counts = counts.filter { !book.members.contains($0.key) }
        report.counts[book.own] = pacer.longCounts(now: now)
        let starts = pacer.sharedWarmUpStarts
        for step in 0..<min(starts.count, Self.startsMost) {
            let (key, start) = starts[
                (Int(now.milliseconds.magnitude % UInt64(starts.count)) + step) % starts.count]
            report.warmUpStarts[key] = start
        }
        return report
    }

    func dailyMessages(without own: NodeID, now: Timestamp) -> [PaceKey: Int] {
        var sums: [PaceKey: Int] = [:]
        for (member, counters) in counts where member != own {
            for (counter, count) in counters where counter.meter == .messages && counter.period == Rate.day {
                sums[counter.key, default: 0] += count.count(at: now.milliseconds)
            }
        }
        return sums
    }

    /// Keeps the higher of two counts.
    ///
    /// - Returns: Whether a member is new, or a count has grown.
    @discardableResult
    package mutating func merge(_ other: MemberCounts, now: Timestamp) -> Bool {
        var hasGrown = false
        departed.formUnion(other.departed)
        for (member, theirs) in other.counts {
            if counts[member] == nil { (counts[member], hasGrown) = ([:], true) }
            for (counter, count) in theirs
            where count.count(at: now.milliseconds) > counts[member]?[counter]?.count(at: now.milliseconds)
                ?? 0
            {
                counts[member]?[counter] = count
                hasGrown = true
            }
        }
        return hasGrown
    }

    package mutating func forgetOld(_ book: ShareBook, now: Timestamp) {
        departed = book.isChanging ? departed.union(book.departed) : []
        counts = counts.mapValues { $0.filter { $0.value.count(at: now.milliseconds) > 0 } }
            .filter { book.isChanging || book.members.contains($0.key) }
    }

    /// What former members have sent. They cannot tell etcd themselves.
    package func useOfDeparted(_ book: ShareBook) -> PriorUse {
        var use = PriorUse()
        for (member, counters) in counts where !book.members.contains(member) {
            for (counter, count) in counters { use.add([count], counter.meter, counter.key) }
        }
        return use
    }

    /// † Each other member must have reported since it began to use the book's list. Its excess can then only fall.
    ///
    /// - Returns: Nil if nobody has the counts of some former member.
    package func earlierUse(for pacer: Pacer, _ book: ShareBook, now: Timestamp) -> MemberShares.EarlierUse? {
        guard departed.union(book.departed).allSatisfy({ counts[$0] != nil }) else { return nil }
        var (use, all) = (MemberShares.EarlierUse(), counts)
        all[book.own] = pacer.longCounts(now: now)
        for (member, counters) in all {
            let shares = MemberShares(own: member, members: book.members)
            for (counter, count) in counters {
                let rates = pacer.part(of: counter.key, by: shares)?[counter.meter]
                let share = rates?.first { $0.milliseconds == counter.period }?.count ?? 0
                let excess = count.count(at: now.milliseconds) - share
                guard excess > 0 else { continue }
                if member == book.own {
                    use.overdrawn.insert(counter.key)
                } else {
                    use.excess[counter, default: 0] += excess
                }
            }
        }
        return use
    }
}

/// The form in calls and in the store has four kinds of lines. Nodes and keys are hexadecimal.
///
///     departed NODE
///     warm-up KEY TIME
///     member NODE
///     messages KEY PERIOD TIME COUNT TIME COUNT …     (or `openings`; of the last member)
///
/// Times are milliseconds on a clock that is `ahead` of the pacer's.
extension MemberCounts {
    package static let noteKey = Array("member-counts".utf8)

    /// For calls: a clock that always shows the same time, because the wall clocks of two members can differ.
    package static func aheadInCalls(now: Timestamp) -> Duration {
        .milliseconds(100 * Rate.day - now.milliseconds)
    }

    package func note(ahead: Duration) -> [UInt8] {
        var lines = departed.map { "departed \($0.hex)" }
        for (key, start) in warmUpStarts {
            lines.append(
                "warm-up \(key.storedName.hexDigits) \(max(0, start.milliseconds + ahead.wholeMilliseconds))")
        }
        for (member, counters) in counts {
            lines.append("member \(member.hex)")
            for (counter, count) in counters {
                let numbers = [counter.period] + count.moved { max(0, $0 + ahead.wholeMilliseconds) }.numbers
                let words =
                    [counter.meter.rawValue, counter.key.storedName.hexDigits] + numbers.map { String($0) }
                lines.append(words.joined(separator: " "))
            }
        }
        return Array(lines.joined(separator: "\n").utf8)
    }

    package init?(note: [UInt8], ahead: Duration, now: Timestamp) {
        var member: NodeID?
        for line in StoredWord.lines(note) {
            guard line.count >= 2 else { return nil }
            let numbers = line.dropFirst(2).compactMap(\.number)
            if line[0].text == "departed", let node = NodeID(hex: line[1].text) {
                departed.insert(node)
            } else if line[0].text == "member", let node = NodeID(hex: line[1].text) {
                (member, counts[node]) = (node, [:])
            } else if line[0].text == "warm-up", let name = [UInt8](hexDigits: line[1].text),
                let key = PaceKey(storedName: name[...]), let time = numbers.first
            {
                warmUpStarts[key] = Timestamp(
                    milliseconds: min(time - ahead.wholeMilliseconds, now.milliseconds))
            } else if let member, let meter = Meter(rawValue: line[0].text),
                let name = [UInt8](hexDigits: line[1].text), let key = PaceKey(storedName: name[...]),
                numbers.count == line.count - 2, numbers.count % 2 == 1
            {
                let count = SlidingCount(period: numbers[0], numbers: numbers[1...])
                counts[member]?[Counter(key: key, meter: meter, period: count.period)] = count.moved {
                    min($0 - ahead.wholeMilliseconds, now.milliseconds)
                }
            } else {
                return nil
            }
        }
    }
}

extension Pacer {
    /// Whether the members need each other's `MemberCounts`.
    package var sharesLongRates: Bool {
        sharing != .alone && periods.contains { $0 > MemberCounts.shortPeriodLongest }
    }

    fileprivate func longCounts(now: Timestamp) -> [MemberCounts.Counter: SlidingCount] {
        var found: [(counter: MemberCounts.Counter, count: SlidingCount, used: Double)] = []
        for (key, lane) in lanes where isShared(key) {
            for meter in Meter.allCases {
                for rate in wholeLimits(for: key)[meter]
                where rate.milliseconds > MemberCounts.shortPeriodLongest {
                    guard let count = lane[meter][rate] else { continue }
                    let used = Double(count.count(at: now.milliseconds)) / Double(rate.count)
                    found.append((.init(key: key, meter: meter, period: rate.milliseconds), count, used))
                }
            }
        }
        let busiest = found.sorted { $0.used > $1.used }.prefix(MemberCounts.countersMost)
        return Dictionary(busiest.map { ($0.counter, $0.count) }) { first, _ in first }
    }
}
