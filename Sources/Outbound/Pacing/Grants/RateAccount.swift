import MailValues

/// Decides how many tokens of a provider's rates this process reserves, and reports how many it has used.
///
/// † Tokens count against the rate from the moment they are reserved. If their process vanishes, they count as used at
/// the end of their life. Records use the wall clock, so a rate is as exact as the clocks of the nodes agree.
struct RateAccount: Sendable {
    static let tokenLife = Duration.seconds(2)
    /// For one reservation.
    static let tokensMost = 512
    /// If its tokens have expired unused, a process leaves them to the waiting ones for this long.
    static let rest = Duration.milliseconds(500)
    /// The record of another process is deleted this long after it has stopped counting.
    static let recordKept = Duration.seconds(3600)

    private(set) var exhausted = Metered<PaceWait?>(nil)
    /// Of the tokens for messages, delivery leaves this many to urgent mail.
    private(set) var spareCount = 0
    /// For each period in which this process has rivals.
    private var paces: [Int64: EvenPace] = [:]
    private var counts = Metered(SlidingCounts())
    /// The end of the reserved tokens, by the wall clock.
    private var reservedUntil = Metered<Int64>(0)
    /// What delivery gets if the last write succeeds.
    private var asked = Metered<Reservation?>(nil)
    private var granted = Metered(Grant.Tokens())
    private var restUntil = Metered(Timestamp(milliseconds: 0))
    /// The rates that allowed fewer tokens than the last round wanted, as `name(of:)` writes them.
    private var shortRates: [String] = []

    private struct Reservation: Sendable, Equatable {
        var tokens: Grant.Tokens
        var wallEnd: Int64
    }

    /// What one rate allows this process.
    private struct Room {
        let rate: Rate
        let part: Rate
        let hasRivals: Bool
        /// The tokens that it may have now.
        var free: Int

        var isQuota: Bool { rate.milliseconds > EvenPace.periodLongest }
    }

    /// Starts from these counts, which are on the steady clock.
    mutating func restart(from prior: Metered<SlidingCounts>, at time: GrantTime) {
        self = RateAccount()
        for meter in Meter.allCases {
            counts[meter] = SlidingCounts(
                prior[meter].all.map { count in count.moved { time.wall(Timestamp(milliseconds: $0)) } })
        }
    }

    mutating func note(_ demand: Demand, at time: GrantTime) {
        for meter in Meter.allCases {
            let tokens = demand.tokens[meter]
            if tokens.usedCount > 0 {
                counts[meter].add(
                    at: time.wall(tokens.usedAt), count: tokens.usedCount, for: demand.limits[meter])
            }
            counts[meter].forgetOld(now: time.wall(time.now))
        }
    }

    /// Whether neither the other processes nor delivery need this account any more.
    func isOver(at time: GrantTime) -> Bool {
        Meter.allCases.allSatisfy {
            counts[$0].isEmpty(at: time.wall(time.now)) && exhausted[$0]?.until ?? time.now <= time.now
        }
    }

    /// - Parameter connections: How many delivery may have open; nil without a limit.
    mutating func plan(
        _ demand: Demand, _ view: GrantView, connections: Int?, at time: GrantTime
    ) -> [GrantWrite?] {
        // Most processes only wait for a connection, and need not read the counts of the others.
        let isConnected = connections != 0 || demand.openCount > 0
        let others = isConnected ? view.others(.rates).mapValues { RateUse($0.value) } : [:]
        let rivals = view.others(.waitsForRate).values.flatMap {
            StoredWord.lines($0.value).joined().map(\.text)
        }
        var use = RateUse()
        var wanted =
            isConnected && demand.openCount < connections ?? .max
            ? min(demand.readyCount, demand.openCount + 1) : 0
        shortRates = []
        for meter in [Meter.openings, .messages] {
            let lines = others.values.flatMap(\.lines).filter { $0.meter == meter }
            let reserved = reserve(wanted, meter, demand, beside: lines, rivals: rivals, at: time)
            // Two processes would wait for each other if one had the last token of each meter.
            let maySend =
                isConnected && (demand.openCount > 0 || reserved > 0 || demand.limits.connectionRates.isEmpty)
            wanted =
                maySend && demand.readyCount > 0
                ? min(demand.readyCount + demand.tokens[.messages].usedCount, Self.tokensMost) : 0
            let until = reserved == 0 ? 0 : asked[meter]?.wallEnd ?? reservedUntil[meter]
            use.lines += demand.limits[meter].map { rate in
                RateUse.Line(
                    meter: meter, limit: rate.count,
                    count: counts[meter][rate] ?? SlidingCount(period: rate.milliseconds),
                    reserved: reserved, until: until)
            }
        }
        return [
            view.write(.rates, use.value, gains: asked != Metered(nil)),
            view.write(
                .waitsForRate, shortRates.isEmpty ? nil : Array(shortRates.joined(separator: " ").utf8)),
            Self.removal(of: others, view, at: time),
        ]
    }

    mutating func written() {
        for meter in Meter.allCases {
            guard let reservation = asked[meter].take() else { continue }
            (granted[meter], reservedUntil[meter]) = (reservation.tokens, reservation.wallEnd)
        }
    }

    mutating func takeTokens() -> Metered<Grant.Tokens> { exchange(&granted, with: Metered(Grant.Tokens())) }

    private static func name(of rate: Rate, _ meter: Meter) -> String {
        "\(meter.rawValue)/\(rate.milliseconds)"
    }

    /// Returns the tokens that delivery has after a successful write.
    ///
    /// - Parameter rivals: The rates that other processes wait for, each once for each process.
    private mutating func reserve(
        _ wanted: Int, _ meter: Meter, _ demand: Demand, beside others: [RateUse.Line], rivals: [String],
        at time: GrantTime
    ) -> Int {
        let left = demand.tokens[meter]
        (asked[meter], exhausted[meter]) = (nil, exhausted[meter].flatMap { $0.until > time.now ? $0 : nil })
        if meter == .messages { spareCount = 0 }
        guard wanted > 0, !demand.limits[meter].isEmpty else { return left.count }
        exhausted[meter] = nil
        var rooms: [Room] = []
        for rate in demand.limits[meter] {
            let name = Self.name(of: rate, meter)
            let rivalCount = rivals.count { $0 == name }
            var room = room(in: rate, meter, beside: others, rivalCount: rivalCount, at: time)
            // With fewer tokens than processes, the one that had the last token would often get the next one too.
            if rate.count <= rivalCount, time.now - left.usedAt < .milliseconds(rate.milliseconds) + Self.rest
            {
                room.free = 0
            }
            rooms.append(room)
        }
        if meter == .messages { spread(&rooms, wanted: wanted, usedCount: left.usedCount, now: time.now) }
        let spare = meter == .messages ? spareCount : 0
        shortRates += rooms.filter { $0.free < wanted + spare }.map { Self.name(of: $0.rate, meter) }
        let possible = rooms.map(\.free).reduce(wanted + spare, min)
        let isAgeing = left.count > 0 && left.until - time.now < Self.tokenLife / 2
        if left.usedCount > 0 {
            restUntil[meter] = time.now
        } else if isAgeing, left.count > spare, !rivals.isEmpty {
            restUntil[meter] = left.until + Self.rest
        }
        guard restUntil[meter] <= time.now, possible > left.count || (possible == left.count && isAgeing)
        else { return left.count }
        let until = time.now + Self.tokenLife
        asked[meter] = Reservation(
            tokens: .init(count: possible - left.count, until: until), wallEnd: time.wall(until))
        return possible
    }

    /// Applies `EvenPace` to the short rates that rivals wait for, and chooses the spare tokens.
    private mutating func spread(_ rooms: inout [Room], wanted: Int, usedCount: Int, now: Timestamp) {
        let before = exchange(&paces, with: [:])
        let spare = rooms.map { EvenPace.spare(of: $0.part.count) }.min() ?? 0
        // A quota must be used up, because only then does its mail move to another address.
        let endsQuota = rooms.contains { $0.isQuota && $0.free <= spare }
        for (index, room) in rooms.enumerated() where room.hasRivals && !room.isQuota {
            spareCount = endsQuota ? 0 : spare
            var pace = before[room.rate.milliseconds] ?? EvenPace()
            rooms[index].free = min(
                room.free, pace.allowance(of: room.part, usedCount: usedCount, now: now) + spareCount)
            paces[room.rate.milliseconds] = pace
            guard rooms[index].free < wanted + spareCount, exhausted[.messages] == nil else { continue }
            // So that `explain` names the rate, not etcd. New tokens end the wait sooner.
            let step = Duration.milliseconds(room.part.milliseconds) / room.part.count
            exhausted[.messages] = PaceWait(until: now + max(step, Self.rest), cause: .rate(room.rate))
        }
    }

    /// Also notes if the rate is used up.
    private mutating func room(
        in rate: Rate, _ meter: Meter, beside others: [RateUse.Line], rivalCount: Int, at time: GrantTime
    ) -> Room {
        let (own, wall) = (
            counts[meter][rate] ?? SlidingCount(period: rate.milliseconds), time.wall(time.now)
        )
        let all = Total(
            own, others.filter { $0.count.period == rate.milliseconds }, limit: rate.count, now: wall)
        if let end = all.used.freeAt(limit: all.limit, now: wall) {
            let wait = PaceWait(until: time.now + .milliseconds(end - wall), cause: meter.cause(rate))
            if wait.until > exhausted[meter]?.until ?? time.now { exhausted[meter] = wait }
        }
        let fair = (all.limit + rivalCount) / (rivalCount + 1)
        return Room(
            rate: rate, part: Rate(max(1, fair), milliseconds: rate.milliseconds), hasRivals: rivalCount > 0,
            free: min(all.limit - all.used.count(at: wall) - all.reserved, fair - own.count(at: wall)))
    }

    /// Deletes one record that a dead process has left.
    private static func removal(
        of others: [String: RateUse], _ view: GrantView, at time: GrantTime
    ) -> GrantWrite? {
        let then = time.wall(time.now - recordKept)
        let dead = others.filter { _, use in
            !use.lines.isEmpty
                && use.lines.allSatisfy { $0.count.count(at: then) == 0 && $0.until + $0.count.period < then }
        }
        return dead.keys.min().flatMap { view.others(.rates)[$0] }.map {
            GrantWrite(name: $0.name, value: nil, guarded: $0.name, revision: view.revision)
        }
    }

    /// One rate over all processes.
    private struct Total {
        let used: SlidingCount
        /// The tokens that others may still use or give back.
        let reserved: Int
        /// The lowest among the processes that are sending.
        let limit: Int

        init(_ own: SlidingCount, _ others: [RateUse.Line], limit: Int, now: Int64) {
            let sending = others.filter { $0.until > now }
            let unreported = others.filter { $0.until <= now }.map {
                SlidingCount.Bucket(first: $0.until, last: $0.until, count: $0.reserved)
            }
            let buckets = own.buckets + others.flatMap(\.count.buckets) + unreported
            used = SlidingCount(period: own.period, buckets: buckets.sorted { $0.last < $1.last })
            reserved = sending.reduce(0) { $0 + $1.reserved }
            self.limit = sending.map(\.limit).reduce(limit, min)
        }
    }
}
