package import MailValues

/// Counts messages and connections for each `PaceKey`, and decides whether more may go. It does no I/O.
package struct Pacer: Sendable {
    /// How this node gets its part of the limits that several nodes use.
    enum Sharing: Sendable, Equatable {
        case alone
        case shares(MemberShares)
        case grants
    }

    /// A server may count a connection a little longer than the client has it.
    package static let closingTime = Duration.milliseconds(100)
    /// Mail without a share is woken when the shares change. This is only the fallback.
    private static let shareWait = Duration.seconds(600)
    package static let notePrefix = Array("pace/".utf8)

    package private(set) var settings: PaceSettings
    /// False if nothing is configured, and no shipped rule is in force. Then nothing needs to be counted.
    package private(set) var isActive: Bool
    var lanes: [PaceKey: PaceLane] = [:]
    var unstored: Set<PaceKey> = []
    /// The domains and mailings that a rule limits at some provider, or did until a moment ago.
    package private(set) var blamed: Set<PaceKey.Origin> = []
    var sharing = Sharing.alone
    var waivedProviders: Set<String> = []
    var grants: [PaceKey: Grant] = [:]
    var grantTerm = GrantTerm()
    var warmUpProgress: [PaceKey: WarmUpProgress] = [:]
    /// Set only on the copy that fills the fields of a `PaceRow` about this node alone.
    var showsOwnWarmUp = false

    package init(_ settings: PaceSettings) {
        self.settings = settings
        isActive = !settings.isEmpty
    }

    /// The counts go on. A rule that was changed or removed no longer restricts anything.
    package mutating func adopt(_ settings: PaceSettings) {
        self.settings = settings
        let rules =
            settings.rules + settings.shippedRules
            + (settings.unknownRecipients.count > 0 ? [settings.unknownRecipients.rule] : [])
        for key in lanes.keys { lanes[key]?.restrictions.removeAll { !rules.contains($0.rule) } }
        isActive = !settings.isEmpty || lanes.values.contains { !$0.restrictions.isEmpty }
    }

    /// Ends the counting if only shipped rules needed it, and they have ended.
    package mutating func stopIfUnneeded(now: Timestamp) {
        guard isActive, settings.isEmpty else { return }
        isActive = lanes.values.contains { lane in lane.restrictions.contains { $0.until > now } }
    }

    // MARK: Asking

    /// Nil if one more message may go now. Of several limits, the one that ends last.
    package func wait(for key: PaceKey, isUrgent: Bool = false, now: Timestamp) -> PaceWait? {
        let own = ownLimits(key, now: now)
        if own.connections == 0, sharing != .grants {
            return PaceWait(until: now + Self.shareWait, cause: .share(holders: holderNames(of: key)))
        }
        let token = waitForToken(.messages, key, usesSpare: isUrgent, now: now)
        guard let lane = lanes[key] else { return token.map { namingWarmUp($0, key) } }
        var waits = Self.waits(own.rates, lane.messages, now: now, PaceWait.Cause.rate)
        if let token { waits.append(token) }
        if let (rate, day) = ownWarmUp(key, lane, now: now) {
            waits += Self.waits([rate], lane.messages, now: now) { .warmUp($0, day: day) }
        }
        for index in waits.indices { waits[index] = namingWarmUp(waits[index], key) }
        for restriction in lane.restrictions where restriction.until > now {
            var more = Self.waits(restriction.rule.limits.rates, lane.messages, now: now, PaceWait.Cause.rate)
            if restriction.rule.pauses { more = [PaceWait(until: restriction.until, cause: .pause)] }
            waits += more.map { $0.set(by: restriction) }
        }
        return waits.max { $0.until < $1.until }
    }

    /// Nil if the rate of connections allows one more.
    package func waitToConnect(for key: PaceKey, now: Timestamp) -> PaceWait? {
        let token = waitForToken(.openings, key, now: now)
        guard let lane = lanes[key] else { return token }
        var waits = Self.waits(
            ownLimits(key, now: now).connectionRates, lane.openings, now: now, PaceWait.Cause.connectionRate)
        if let token { waits.append(token) }
        for restriction in lane.restrictions where restriction.until > now {
            waits += Self.waits(
                restriction.rule.limits.connectionRates, lane.openings, now: now,
                PaceWait.Cause.connectionRate
            )
            .map { $0.set(by: restriction) }
        }
        return waits.max { $0.until < $1.until }
    }

    /// This node's part of the configured limits, with those of the warm-up and of the rules in force.
    package func limits(for key: PaceKey, now: Timestamp) -> PaceLimits {
        var limits = ownLimits(key, now: now)
        let lane = lanes[key] ?? PaceLane()
        if let (rate, _) = ownWarmUp(key, lane, now: now) { limits.rates.append(rate) }
        for restriction in lane.restrictions where restriction.until > now {
            let more = restriction.rule.limits
            limits.connections = [limits.connections, more.connections].compactMap { $0 }.min()
            limits.messagesPerConnection = [limits.messagesPerConnection, more.messagesPerConnection]
                .compactMap { $0 }.min()
            limits.rates += more.rates
            limits.connectionRates += more.connectionRates
        }
        return limits
    }

    /// How many more connections are allowed; negative if a limit was lowered. Nil without a limit.
    package func freeConnections(for key: PaceKey, now: Timestamp) -> Int? {
        limits(for: key, now: now).connections.map { $0 - (lanes[key]?.connections(at: now) ?? 0) }
    }

    /// How many more messages the rates allow now. Nil without a rate.
    package func freeMessages(for key: PaceKey, isUrgent: Bool = false, now: Timestamp) -> Int? {
        let free = limits(for: key, now: now).rates.map {
            $0.count - (lanes[key]?.messages[$0]?.count(at: now.milliseconds) ?? 0)
        }.min()
        return free.map { min($0, tokenCount(.messages, key, usesSpare: isUrgent, now: now) ?? .max) }
    }

    package func isConnected(_ key: PaceKey) -> Bool { lanes[key]?.connectionCount ?? 0 > 0 }

    package func isPaused(_ key: PaceKey, now: Timestamp) -> Bool {
        lanes[key]?.restrictions.contains { $0.rule.pauses && $0.until > now } == true
    }

    // MARK: Counting

    package mutating func sent(_ key: PaceKey, now: Timestamp) {
        let rates = limits(for: key, now: now).rates
        guard !rates.isEmpty else { return }
        if sharing == .grants { grants[key]?.tokens[.messages].use(now: now) }
        var lane = lanes.removeValue(forKey: key) ?? PaceLane()
        if lane.warmSince == nil, isInWarmUp(key) { lane.warmSince = now }
        lane.messages.add(at: now.milliseconds, for: rates)
        if lane.hasLongMemory, !key.origin.isBlamed { unstored.insert(key) }
        lanes[key] = lane
    }

    package mutating func connecting(_ key: PaceKey, now: Timestamp) {
        lanes[key, default: PaceLane()].connectionCount += 1
        reconnecting(key, now: now)
    }

    /// A counted connection is replaced by another.
    package mutating func reconnecting(_ key: PaceKey, now: Timestamp) {
        let rates = limits(for: key, now: now).connectionRates
        lanes[key]?.openings.add(at: now.milliseconds, for: rates)
        if !rates.isEmpty { grants[key]?.tokens[.openings].use(now: now) }
    }

    /// Must follow each `connecting` once, when the socket is closed.
    package mutating func disconnected(_ key: PaceKey, remainsAtHost: Duration = .zero, now: Timestamp) {
        lanes[key]?.connectionCount -= 1
        lanes[key]?.closings.removeAll { $0 <= now }
        lanes[key]?.closings.append(now + max(Self.closingTime, remainsAtHost))
    }

    // MARK: Rules

    /// Applies the first rule that matches a refusal and has reached its threshold. If the rule is in force, its time
    /// starts again.
    ///
    /// - Returns: The rule, if it was not in force before.
    package mutating func learn(from reply: Reply, _ key: PaceKey, now: Timestamp) -> ReplyRule? {
        let reached = settings.rules(matching: reply, key).filter {
            ($0.blames != .address) == key.origin.isBlamed
                && lanes[key, default: PaceLane()].countMatch(of: $0, now: now)
        }
        guard let rule = reached.first else { return nil }
        return restrict(key, by: rule, after: reply, now: now)
    }

    /// Notes whether a provider knows a recipient of a tenant.
    ///
    /// - Parameter refusal: The reply to RCPT, unless the recipient was accepted.
    /// - Returns: The rule about unknown recipients, if it was not in force before.
    package mutating func noteRecipient(refusal: Reply?, _ key: PaceKey, now: Timestamp) -> ReplyRule? {
        let (setting, unknown) = (
            settings.unknownRecipients, refusal?.namesUnknownRecipient == true ? refusal : nil
        )
        guard setting.count > 0, unknown != nil || lanes[key] != nil else { return nil }
        let history = (lanes[key]?.unknownRecipients ?? 0) << 1 | (unknown == nil ? 0 : 1)
        lanes[key, default: PaceLane()].unknownRecipients = history
        guard let unknown else { return nil }
        lanes[key]?.unknownKeptUntil = now + setting.duration
        guard history.nonzeroBitCount >= setting.count else { return nil }
        return restrict(key, by: setting.rule, after: unknown, now: now)
    }

    mutating func restrict(
        _ key: PaceKey, by rule: ReplyRule, after reply: Reply, now: Timestamp
    ) -> ReplyRule? {
        if key.origin.isBlamed {
            guard blamed.count < Self.blamedMost || blamed.contains(key.origin) else { return nil }
            blamed.insert(key.origin)
        }
        isActive = true
        let others = lanes[key]?.restrictions.filter { $0.until > now } ?? []
        let restriction = PaceLane.Restriction(rule: rule, reply: reply, until: now + rule.duration)
        lanes[key, default: PaceLane()].restrictions = others.filter { $0.rule != rule } + [restriction]
        return others.contains { $0.rule == rule } ? nil : rule
    }

    /// Ends the rules in force for a provider, and returns how many there were.
    package mutating func resume(provider: String, now: Timestamp) -> Int {
        var count = 0
        for key in lanes.keys where key.provider == provider {
            count += lanes[key]?.restrictions.count { $0.until > now } ?? 0
            lanes[key]?.restrictions = []
            lanes[key]?.matches = [:]
            lanes[key]?.unknownRecipients = 0
        }
        return count
    }

    // MARK: Storing

    /// The notes that changed since the last call. A nil value deletes the note.
    package mutating func takeNotes(ahead: Duration) -> [(key: [UInt8], value: [UInt8]?)] {
        exchange(&unstored, with: []).map { key in
            lanes[key]?.isStored = true
            return (Self.notePrefix + key.storedName, lanes[key]?.note(ahead: ahead.wholeMilliseconds))
        }
    }

    /// The warm-up and the long counts of these addresses, for another node's `adopt`.
    package func records(of addresses: Set<IPAddress>, ahead: Duration) -> [[UInt8]] {
        lanes.compactMap { key, lane in
            guard case .address(let address) = key.origin, addresses.contains(address), lane.hasLongMemory
            else { return nil }
            return key.storedName + [0] + lane.note(ahead: ahead.wholeMilliseconds)
        }
    }

    /// Takes over what another node has sent from one of these addresses.
    package mutating func adopt(
        _ record: [UInt8], of addresses: Set<IPAddress>, ahead: Duration, now: Timestamp
    ) {
        guard let end = record.firstIndex(of: 0), let key = PaceKey(storedName: record[..<end]),
            case .address(let address) = key.origin, addresses.contains(address)
        else { return }
        let theirs = PaceLane(note: Array(record[(end + 1)...]), ahead: ahead.wholeMilliseconds, now: now)
        var lane = lanes[key] ?? PaceLane()
        lane.warmSince = [lane.warmSince, theirs.warmSince].compactMap { $0 }.min()
        lane.messages = theirs.messages
        lanes[key] = lane
        unstored.insert(key)
    }

    /// - Returns: false if a part of the note was left out, because it cannot be read.
    @discardableResult
    package mutating func restore(key: [UInt8], note: [UInt8], ahead: Duration, now: Timestamp) -> Bool {
        guard let key = PaceKey(storedName: key.dropFirst(Self.notePrefix.count)) else { return false }
        lanes[key] = PaceLane(note: note, ahead: ahead.wholeMilliseconds, now: now)
        warmUpProgress[key] = lanes[key]?.warmSince.map { WarmUpProgress(since: $0, now: now) }
        return StoredWord.lines(note).joined().allSatisfy { $0.number != nil }
    }

    /// Forgets the lanes that no limit depends on.
    package mutating func forgetIdle(now: Timestamp) {
        for (key, lane) in lanes where lane.isIdle(at: now) && !(lane.warmSince != nil && isInWarmUp(key)) {
            lanes[key] = nil
            if lane.isStored { unstored.insert(key) } else { unstored.remove(key) }
        }
        guard !blamed.isEmpty else { return }
        blamed.formIntersection(
            lanes.lazy.filter { $1.restrictions.contains { $0.until > now } }.map(\.key.origin))
    }

    // MARK: Limits

    /// This node's part of the configured limits. Without a share, it has no connections.
    func ownLimits(_ key: PaceKey, now: Timestamp) -> PaceLimits {
        var limits = wholeLimits(for: key)
        switch sharing {
        case .shares(let shares) where isShared(key):
            return part(of: key, by: shares) ?? PaceLimits(connections: 0)
        case .grants where isShared(key):
            limits.connections = limits.connections.map { min($0, grantedConnections(key, now: now)) }
        case .alone, .shares, .grants: break
        }
        return limits
    }

    private static func waits(
        _ rates: [Rate], _ counts: SlidingCounts, now: Timestamp, _ cause: (Rate) -> PaceWait.Cause
    ) -> [PaceWait] {
        rates.compactMap { rate in
            counts[rate]?.freeAt(limit: rate.count, now: now.milliseconds).map {
                PaceWait(until: Timestamp(milliseconds: $0), cause: cause(rate))
            }
        }
    }
}

extension PaceWait {
    fileprivate func set(by restriction: PaceLane.Restriction) -> PaceWait {
        PaceWait(until: min(until, restriction.until), cause: cause, rule: restriction.rule.name)
    }
}

extension Reply {
    /// The mailbox does not exist, has moved or is disabled (RFC 3463 §3.2 and §3.3).
    fileprivate var namesUnknownRecipient: Bool {
        guard let enhanced else { return [550, 551, 553].contains(code) }
        return ["5.1.0", "5.1.1", "5.1.6", "5.1.10", "5.2.1"].contains(enhanced.description)
    }
}
