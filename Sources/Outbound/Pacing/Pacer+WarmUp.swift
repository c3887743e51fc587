package import MailValues

/// How far the cluster is with the warm-up of one address at one provider.
struct WarmUpProgress: Sendable, Equatable {
    /// The first message of any member. Each member stores only its own first message.
    let since: Timestamp
    var daysPassed: Int
    /// The messages of the other members in the last 24 hours.
    var countOfOthers = 0

    init(since: Timestamp, now: Timestamp) {
        self.since = since
        daysPassed = Int(max(0, now.milliseconds - since.milliseconds) / Rate.day)
    }
}

/// The warm-up of new addresses.
///
/// If several nodes use an address, the limit of the day is one of its shared rates. The day counts from the first
/// message of any member.
extension Pacer {
    /// The limits of all nodes together.
    func wholeLimits(for key: PaceKey) -> PaceLimits {
        var limits = settings.limits(for: key)
        guard let rate = sharedWarmUp(key)?.rate else { return limits }
        // Shares and grants keep one count for each period.
        if let index = limits.rates.firstIndex(where: { $0.milliseconds == rate.milliseconds }) {
            if rate.count < limits.rates[index].count { limits.rates[index] = rate }
        } else {
            limits.rates.append(rate)
        }
        return limits
    }

    /// Of all rates that nodes may share, in milliseconds.
    var periods: [Int64] { settings.periods + (settings.sharedWarmUpAddresses.isEmpty ? [] : [Rate.day]) }

    /// Whether the key has limits, and several nodes may send its mail.
    func isShared(_ key: PaceKey) -> Bool { settings.isShared(key) || sharedWarmUp(key) != nil }

    /// Adopts earlier starts, and moves on to the next day. Call it after each round of `MemberCounts`.
    ///
    /// - Returns: The providers at which some address has reached another day.
    package mutating func adopt(_ use: WarmUpUse, now: Timestamp) -> Set<String> {
        let (addresses, before) = (settings.sharedWarmUpAddresses, warmUpProgress)
        func isAffected(_ key: PaceKey) -> Bool {
            if case .address(let address) = key.origin { addresses.contains(address) } else { false }
        }
        let starts = use.starts.merging(sharedWarmUpStarts.map { ($0.key, $0.start) }, uniquingKeysWith: min)
        warmUpProgress = [:]
        for (key, start) in starts where isAffected(key) {
            warmUpProgress[key] = WarmUpProgress(since: start, now: now)
            warmUpProgress[key]?.countOfOthers = use.counts[key] ?? 0
        }
        return Set(
            warmUpProgress.filter { $1.daysPassed != before[$0]?.daysPassed ?? 0 }.keys.map(\.provider))
    }

    /// The starts of the warm-ups that several nodes follow, also of those that have ended.
    var sharedWarmUpStarts: [(key: PaceKey, start: Timestamp)] {
        lanes.compactMapValues(\.warmSince).merging(warmUpProgress.mapValues(\.since), uniquingKeysWith: min)
            .filter { sharesWarmUp($0.key) }.map { ($0.key, $0.value) }
    }

    /// Also those that only other members have used.
    package var sharedWarmUpKeys: [PaceKey] { warmUpProgress.keys.filter { sharedWarmUp($0) != nil } }

    /// Whether the plan is the daily limit of several nodes.
    func isLimitedByPlan(_ key: PaceKey) -> Bool {
        sharedWarmUp(key).map { wholeLimits(for: key).rates.contains($0.rate) } ?? false
    }

    func isInWarmUp(_ key: PaceKey) -> Bool {
        if case .address(let address) = key.origin {
            settings.warmUpAddresses.contains(address)
        } else {
            false
        }
    }

    /// Nil unless this node alone follows the plan. The first day is 1.
    func ownWarmUp(_ key: PaceKey, _ lane: PaceLane, now: Timestamp) -> (rate: Rate, day: Int)? {
        guard isInWarmUp(key), !sharesWarmUp(key) else { return nil }
        return planned(afterDays: WarmUpProgress(since: lane.warmSince ?? now, now: now).daysPassed)
    }

    /// Nil unless several nodes follow the plan.
    func sharedWarmUp(_ key: PaceKey) -> (rate: Rate, day: Int)? {
        sharesWarmUp(key) ? planned(afterDays: warmUpProgress[key]?.daysPassed ?? 0) : nil
    }

    /// Names the warm-up if it causes the wait. Such a wait ends with the day, because the next one allows more.
    func namingWarmUp(_ wait: PaceWait, _ key: PaceKey) -> PaceWait {
        var wait = wait
        if case .rate(let used) = wait.cause, let (rate, day) = sharedWarmUp(key),
            used.milliseconds == rate.milliseconds, wholeLimits(for: key).rates.contains(rate)
        {
            wait.cause = .warmUp(rate, day: day)
        }
        if case .warmUp(_, let day) = wait.cause,
            let since = warmUpProgress[key]?.since ?? lanes[key]?.warmSince
        {
            wait.until = min(wait.until, since + .milliseconds(Int64(day) * Rate.day))
        }
        return wait
    }

    /// Nil if the key is not in warm-up.
    func warmUpState(_ key: PaceKey, now: Timestamp) -> (day: Int, use: PaceRow.Use)? {
        let lane = lanes[key] ?? PaceLane()
        guard let (rate, day) = sharedWarmUp(key) ?? ownWarmUp(key, lane, now: now) else { return nil }
        let others = sharesWarmUp(key) ? warmUpProgress[key]?.countOfOthers ?? 0 : 0
        return (
            day,
            .init(rate: "\(rate)", count: others + (lane.messages[rate]?.count(at: now.milliseconds) ?? 0))
        )
    }

    /// A floating address has one user at a time, and its counts move with it.
    private func sharesWarmUp(_ key: PaceKey) -> Bool {
        guard case .address(let address) = key.origin, settings.warmUpAddresses.contains(address) else {
            return false
        }
        return sharing != .alone && !showsOwnWarmUp && !settings.nodeAddresses.contains(address)
    }

    private func planned(afterDays passed: Int) -> (rate: Rate, day: Int)? {
        guard passed < settings.warmUpPlan.count else { return nil }
        return (Rate(settings.warmUpPlan[passed], milliseconds: Rate.day), passed + 1)
    }
}

extension PaceSettings {
    /// The addresses in warm-up that every node may use.
    var sharedWarmUpAddresses: Set<IPAddress> { Set(warmUpAddresses).subtracting(nodeAddresses) }
}
