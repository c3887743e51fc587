package import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterValues
import HostProfiles
import MailValues
import NodeConfiguration
import Services
import Synchronization
import Telemetry
import Timers

/// From counts and evidence to rulings.
extension HostWatch {
    /// A ruling below `hold` ends this long after the last sign.
    static let slowFor = Duration.seconds(900)
    /// So that the postmaster gets one notice a day.
    static let unusualFor = Duration.seconds(86_400)
    /// With this many recipients, a sender's counts do not wait for the next second.
    /// For a large sender, less than a hundredth of its hour hardly changes a share.
    static func unsentRecipientsMost(afterSending recipients: Int) -> Int { max(50, recipients / 100) }

    func add(
        _ activity: Activity, _ evidence: [Evidence], of sender: InsideSender, isOwn: Bool,
        startedAt: Timestamp? = nil, note: (inout Profile, _ isRestricted: Bool) -> Void = { _, _ in }
    ) {
        let now = context.clock()
        let found: [(ruling: Ruling, isNew: Bool)] = state.withLock { state in
            guard state.plan.settings.mode != .off,
                let index = profileIndex(
                    of: sender, &state, hasEvidence: !evidence.isEmpty, since: startedAt ?? now, now: now)
            else { return [] }
            let decidedAt = state.standings[sender]?.decision?.at
            if isOwn { state.unsent[sender, default: Unsent()].add(activity, evidence) }
            let (current, slowRate) = (state.current(sender, now: now), state.plan.settings.slowPerMinute)
            let unsentMost = Self.unsentRecipientsMost(
                afterSending: state.profiles.values[index].recent.total.recipients)
            // Evidence of another member is urgent too: that member needs this node's good mail to weigh it.
            if !evidence.isEmpty || isOwn && current?.restriction ?? .none >= .slow
                || isOwn && state.unsent[sender]?.activity.recipients ?? 0 >= unsentMost
            {
                alerting.request()
            }
            func update(_ profile: inout Profile) {
                profile.recent.add(activity, now: now)
                for fact in evidence { profile.evidence.add(fact, now: now) }
                if current?.restriction == .hold { profile.whileHeld.add(activity) }
                if isOwn { markVolume(of: sender, &profile, decidedAt: decidedAt?.timestamp, now: now) }
                // The first recipient was counted at MAIL.
                if isOwn, current?.restriction ?? .none >= .slow, activity.recipients > 1 {
                    profile.addToBacklog(recipients: activity.recipients - 1, perMinute: slowRate, now: now)
                }
                profile.lastActive = now
                note(&profile, current != nil)
            }
            update(&state.profiles.values[index])
            // Good mail makes no evidence stronger, so most messages need only the limits of their client.
            let weighsEvidence = !evidence.isEmpty || current?.restriction == .hold
            guard weighsEvidence || sender.part == nil else { return [] }
            let signs = signs(of: sender, weighingEvidence: weighsEvidence, &state, now: now)
            let templates = signs.compactMap { sign in
                sign.template.flatMap {
                    rule(onTemplate: $0, of: sender, because: sign.description, &state, now: now)
                }
            }
            let own = judge(sender, by: signs, current: current, &state, now: now)
            return templates.map { ($0, true) } + (own.map { [$0] } ?? [])
        }
        if isOwn { sending.request() }
        for (ruling, isNew) in found { if isNew { issue(ruling) } else { publish(ruling) } }
    }

    /// Makes a new ruling known to the members, in the event log and by mail.
    func issue(_ ruling: Ruling) {
        publish(ruling)
        record(ruling)
        announcing.request()
    }

    /// The evidence counts against a client that sends for one, and otherwise against its parts.
    func signs(
        of sender: InsideSender, weighingEvidence: Bool, _ state: inout State, now: Timestamp
    ) -> [Sign] {
        guard let index = state.profiles.index(forKey: sender) else { return [] }
        let rules = state.plan.settings.rules
        var hour = state.profiles.values[index].hour
        hour.isLifted = [sender, sender.client].contains { state.standings[$0]?.liftedUntil(now: now) != nil }
        guard weighingEvidence, known.isShared(sender.client, now: now) == (sender.part != nil) else {
            return rules.signs(in: hour, of: sender.part)
        }
        let decidedAt = state.standings[sender]?.decision?.at.timestamp
        hour.missed = missed(by: &state.profiles.values[index], of: sender, decidedAt: decidedAt, now: now)
        let profile = state.profiles.values[index]
        hour.evidence = profile.evidence.all(since: profile.recent.since)
        if sender.part?.isGroup != true, let sign = rules.sign(whileHeld: profile.whileHeld, in: hour) {
            return [sign]
        }
        return rules.signs(in: hour, of: sender.part)
    }

    /// Begins a profile for a new sender. Nil if there are too many.
    private func profileIndex(
        of sender: InsideSender, _ state: inout State, hasEvidence: Bool, since: Timestamp, now: Timestamp
    ) -> [InsideSender: Profile].Index? {
        if let index = state.profiles.index(forKey: sender) { return index }
        // Ever-changing addresses must leave room for the clients and the groups.
        let isAuthor = sender.part?.isGroup == false
        let most =
            !isAuthor ? Self.profilesMost : hasEvidence ? Self.profilesMost / 4 * 3 : Self.profilesMost / 2
        guard state.profiles.count < most else { return nil }
        state.profiles[sender] = Profile(habits: sender.part == nil ? habits(of: sender) : nil, now: since)
        return state.profiles.index(forKey: sender)
    }

    /// Returns a stricter ruling, or one that renews the current.
    private func judge(
        _ sender: InsideSender, by signs: [Sign], current: Ruling?, _ state: inout State, now: Timestamp
    ) -> (Ruling, isNew: Bool)? {
        guard !signs.isEmpty else { return nil }
        let restriction = Restriction(for: signs, of: sender.part)
        let isNew = restriction > current?.restriction ?? .none
        let isEnding =
            restriction == .slow && current?.restriction == .slow
            && current?.until.map { $0.timestamp - now < Self.slowFor / 2 } == true
        guard isNew || isEnding, !state.plan.isExempt(sender) else { return nil }
        if restriction == .unusual, sender.part != nil,
            state.profiles[sender.client]?.notices.take(of: Profile.noticesMost, now: now) != true
        {
            return nil
        }
        let ruling = rule(
            restriction, about: sender,
            reasons: (signs.contains { $0.kind == .whileHeld } ? current?.reasons ?? [] : [])
                + signs.map(\.description),
            until: restriction >= .hold ? nil : now + (restriction == .slow ? Self.slowFor : Self.unusualFor),
            renewing: isNew ? nil : current, &state, now: now)
        return (ruling, isNew)
    }

    /// Applies a ruling here. The caller publishes it outside the lock.
    func rule(
        _ restriction: Restriction, about sender: InsideSender, reasons: [String], until: Timestamp?,
        template: String? = nil, renewing current: Ruling? = nil, _ state: inout State, now: Timestamp
    ) -> Ruling {
        var ruling = Ruling(
            sender, .found, at: current?.at.timestamp ?? now, by: context.cluster.ownMember.name,
            reasons: reasons)
        (ruling.restriction, ruling.after) = (restriction, state.standings[sender]?.decision?.at)
        (ruling.until, ruling.template) = (until.map(Moment.init), template)
        if state.plan.settings.mode == .watch {
            ruling.isWatched = true
        } else if current == nil {
            state.unannounced.insert(sender)
        }
        state.add(ruling, about: sender)
        return ruling
    }

    func record(_ ruling: Ruling) {
        var event = Event(.host, at: context.clock())
        event.add("sender", ruling.sender)
        event.add("action", ruling.kind == .found ? ruling.restriction.rawValue : ruling.kind.rawValue)
        event.add("by", ruling.by)
        event.add("reasons", .list(ruling.reasons))
        event.add("until", ruling.until?.description)
        if ruling.isWatched == true { event.add("mode", "watch") }
        context.events.write(event.encoded())
    }

    /// A restricted sender is no fault of a node, and must not stop a rolling restart.
    package var problems: [NodeStatus.Problem] {
        let all = restricted.filter { $0.restriction >= .slow }
        var problems = all.prefix(5).map { ruling in
            var row = HostRow(InsideSender(ruling.sender) ?? .account("?"))
            (row.restriction, row.isWatched) = (ruling.restriction, ruling.isWatched == true)
            return NodeStatus.Problem(
                .ok,
                "\(row.sender) \(row.isWatched ? "" : "is ")\(row.stateText): \(ruling.reasons.joined(separator: "; "))",
                advice: "`chappe host show \(row.sender)`")
        }
        if all.count > problems.count {
            problems.append(
                .init(
                    .ok, "\(all.count - problems.count) more senders are restricted",
                    advice: "`chappe host top`"))
        }
        if let problem = state.withLock({ $0.plan.countryProblem }) {
            problems.append(
                .init(
                    .degraded, "the countries of logins are not checked: \(problem)",
                    advice: "replace the file, then `chappe reload`"))
        }
        return problems
    }
}

extension HostWatch.Plan {
    func isExempt(_ sender: InsideSender) -> Bool {
        switch sender {
        case .host(let address): settings.exemptNetworks.contains(address)
        case .account(let name): settings.exemptAccounts.contains(name)
        case .part, .subset: isExempt(sender.client)
        }
    }
}
