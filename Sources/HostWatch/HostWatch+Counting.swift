package import AdminProtocol
import Bounces
import ClusterSharing
package import FilterService
package import FilterValues
import Glibc
import HostProfiles
package import MailValues
import MessageAnalysis
package import NodeConfiguration
package import QueueEngine
import RoutingPolicy
import Synchronization
import Telemetry

/// From the filter's decisions and from bounces to counts, and from counts to rulings.
extension HostWatch: FilterPart {
    /// What one member has counted since its last message to the others.
    private struct Counts: Codable {
        var sender: String
        /// The operator's last decision that the member knew.
        var after: Moment?
        var activity: Activity
    }

    /// A ruling below `hold` ends this long after the last sign.
    static let slowFor = Duration.seconds(900)
    /// So that the postmaster gets one notice a day.
    static let unusualFor = Duration.seconds(86_400)

    package func adopt(_ configuration: Configuration) {
        let filter = configuration.filter
        var plan = Plan(
            settings: filter.hosts,
            marks: Marks(
                spamPoints: filter.spamPoints,
                traps: Set(filter.relays.traps.map { $0.description.lowercased() })),
            postmaster: configuration.postmaster, relayNetworks: configuration.relay.networks)
        if filter.mode == .off || plan.settings.mode == .on { plan.settings.mode = filter.mode }
        let path = filter.hosts.countryDatabase ?? HostConfiguration.usualCountryDatabase
        if plan.settings.mode != .off, access(path, F_OK) == 0 {
            do { plan.marks.countries = try CountryDatabase(path: path) } catch {
                plan.countryProblem = "\(path): \(error)"
            }
        }
        state.withLock { [plan] state in
            state.plan = plan
            if !state.standings.isEmpty { hasRestrictions.store(true, ordering: .releasing) }
        }
    }

    package func decided(
        _ message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction]
    ) {
        let context = message.context
        guard context.direction != .incoming, !context.isForNeighbour, !actions.contains(.tempfail),
            let sender = InsideSender(client: context.client, account: context.account)
        else { return }
        let (mode, marks) = state.withLock { ($0.plan.settings.mode, $0.plan.marks) }
        guard mode != .off else { return }
        let activity = Self.activity(of: message, result: result, score: score, actions: actions, marks)
        let isSuspicious = activity.spam + activity.viruses + activity.traps > 0
        add(activity, of: sender, isOwn: true, startedAt: context.receivedAt) { profile, isRestricted in
            profile.report.stopped += activity.stopped
            guard isSuspicious || isRestricted && profile.report.messages.count < Profile.samplesMost else {
                return
            }
            profile.add(
                HostReport.Message(
                    id: context.id?.description ?? "", at: context.receivedAt,
                    client: context.client?.description,
                    from: context.reversePath?.description ?? "",
                    to: context.recipients.first?.description ?? "",
                    subject: message.view.displayText(of: "subject") ?? "",
                    score: (score * 10).rounded() / 10,
                    action: (actions.first ?? .accept).rawValue))
        }
    }

    private static func activity(
        of message: ExaminedMessage, result: CheckResult, score: Double, actions: [FilterAction],
        _ marks: Marks
    ) -> Activity {
        let context = message.context
        var activity = Activity()
        (activity.messages, activity.recipients, activity.newRecipients) = (
            1, context.recipients.count, result.newRecipients.count
        )
        if message.isBulk { activity.bulkRecipients = context.recipients.count }
        if score >= marks.spamPoints, !message.passesSpamOn {
            // One user's report of an alert must not stop the monitoring server.
            let learned = result.findings.filter { $0.name.hasPrefix("learned.") && !$0.isWatched }
            if learned.reduce(score, { $0 - max($1.weight, 0) }) >= marks.spamPoints { activity.spam = 1 }
        }
        if actions.contains(where: { $0 != .accept && $0 != .tag }) { activity.stopped = 1 }
        if result.findings.contains(where: { $0.hardReason == .virus && !$0.isWatched }) {
            activity.viruses = 1
        }
        if !marks.traps.isEmpty, context.reversePath != .null,
            context.recipients.contains(where: { marks.traps.contains($0.description.lowercased()) })
        {
            activity.traps = 1
        }
        if let name = context.helloName { activity.helloNames.insert(Activity.hash(name)) }
        if let domain = context.reversePath?.mailbox?.domain {
            activity.senderDomains.insert(Activity.hash(domain.name))
        }
        if context.account != nil, let client = context.client {
            activity.networks.insert(Activity.hash(client.masked(to: client.isV4 ? 16 : 32).octets))
            if let country = marks.countries?.country(of: client) { activity.countries = [country] }
        }
        return activity
    }

    /// A next hop has refused a recipient permanently.
    ///
    /// It counts only if the message is in the last hour's counts. Otherwise the few dead addresses of a mailing that
    /// was released, or that leaves slowly, would be all the recipients of that hour.
    package func refused(_ recipient: Mailbox, of envelope: Envelope, with reply: Reply) {
        let (origin, now) = (envelope.origin, seams.clock())
        guard envelope.reversePath != .null, BounceClass(reply).isDeadAddress,
            let sender = InsideSender(client: origin.client, account: origin.account)
        else { return }
        // Only our own clients have profiles.
        let since = state.withLock { state in
            state.profiles[sender]?.recent.advance(to: now)
            return state.profiles[sender]?.recent.since
        }
        guard let since, envelope.acceptedAt >= since else { return }
        count(unknown: recipient, of: origin.client, account: origin.account)
    }

    /// Each address counts once: writing to a colleague who has left is not guessing.
    package func count(unknown recipient: Mailbox, of client: IPAddress?, account: String?) {
        guard let sender = InsideSender(client: client, account: account) else { return }
        let hash = Activity.hash(recipient.description.lowercased())
        guard !state.withLock({ $0.profiles[sender]?.deadAddresses.contains(hash) ?? false }) else { return }
        var activity = Activity()
        activity.unknownRecipients = 1
        add(activity, of: sender, isOwn: true) { profile, _ in profile.remember(deadAddress: hash) }
    }

    func sendCounts() {
        let all = state.withLock { state in
            exchange(&state.unsent, with: [:]).map {
                Counts(
                    sender: $0.key.description, after: state.standings[$0.key]?.decision?.at,
                    activity: $0.value)
            }
        }
        if seams.cluster.members.count > 1 { counts.send(all.map(Self.encoded)) }
    }

    func receive(counts records: [[UInt8]]) {
        for counts in records.compactMap({ Self.decoded(Counts.self, $0) }) {
            guard let sender = InsideSender(counts.sender) else { continue }
            let decided = state.withLock { $0.standings[sender]?.decision?.at }
            if let decided, counts.after.map({ $0 < decided }) ?? true { continue }
            add(counts.activity, of: sender, isOwn: false)
        }
    }

    func add(
        _ activity: Activity, of sender: InsideSender, isOwn: Bool, startedAt: Timestamp? = nil,
        note: (inout Profile, _ isRestricted: Bool) -> Void = { _, _ in }
    ) {
        let now = seams.clock()
        let found: (ruling: Ruling, isNew: Bool)? = state.withLock { state in
            guard state.plan.settings.mode != .off else { return nil }
            guard let index = profileIndex(of: sender, &state, since: startedAt ?? now, now: now) else {
                return nil
            }
            if isOwn { state.unsent[sender, default: Activity()].add(activity) }
            let standing = state.standings[sender]
            let current = standing?.current(now: now, includingWatched: state.plan.settings.mode == .watch)
            let (rules, slowRate) = (state.plan.settings.rules, state.plan.settings.slowPerMinute)
            func update(_ profile: inout Profile) -> [Sign] {
                profile.recent.add(activity, now: now)
                if current?.restriction == .hold { profile.whileHeld.add(activity) }
                // The first recipient was counted at MAIL.
                if isOwn, current?.restriction ?? .none >= .slow, activity.recipients > 1 {
                    profile.addToBacklog(recipients: activity.recipients - 1, perMinute: slowRate, now: now)
                }
                profile.lastActive = now
                note(&profile, current != nil)
                return profile.signs(by: rules, isLifted: standing?.liftedUntil(now: now) != nil)
            }
            let signs = update(&state.profiles.values[index])
            return judge(sender, by: signs, current: current, &state, now: now)
        }
        if isOwn { sending.request() }
        guard let (ruling, isNew) = found else { return }
        publish(ruling)
        guard isNew else { return }
        record(ruling)
        announcing.request()
    }

    /// Begins a profile for a new sender. Nil if there are too many.
    private func profileIndex(
        of sender: InsideSender, _ state: inout State, since: Timestamp, now: Timestamp
    ) -> [InsideSender: Profile].Index? {
        if let index = state.profiles.index(forKey: sender) { return index }
        guard state.profiles.count < Self.profilesMost else { return nil }
        state.profiles[sender] = Profile(usual: habits(of: sender)?.usual(now: now), now: since)
        return state.profiles.index(forKey: sender)
    }

    /// Returns a stricter ruling, or one that renews the current.
    private func judge(
        _ sender: InsideSender, by signs: [Sign], current: Ruling?, _ state: inout State, now: Timestamp
    ) -> (Ruling, isNew: Bool)? {
        guard !signs.isEmpty else { return nil }
        let restriction = Restriction(for: signs)
        let isNew = restriction > current?.restriction ?? .none
        let isEnding =
            restriction == .slow && current?.restriction == .slow
            && current?.until.map { $0.timestamp - now < Self.slowFor / 2 } == true
        guard isNew || isEnding, !state.plan.isExempt(sender) else { return nil }
        var ruling = Ruling(
            sender, .found, at: isNew ? now : current?.at.timestamp ?? now, by: seams.cluster.ownMember.name,
            reasons: (signs.contains { $0.kind == .whileHeld } ? current?.reasons ?? [] : [])
                + signs.map(\.description))
        (ruling.restriction, ruling.after) = (restriction, state.standings[sender]?.decision?.at)
        if restriction < .hold {
            ruling.until = Moment(now + (restriction == .slow ? Self.slowFor : Self.unusualFor))
        }
        if state.plan.settings.mode == .watch {
            ruling.isWatched = true
        } else if isNew {
            state.unannounced.insert(sender)
        }
        state.standings[sender, default: Standing()].apply(ruling)
        return (ruling, isNew)
    }

    func record(_ ruling: Ruling) {
        var event = Event(.host, at: seams.clock())
        event.add("sender", ruling.sender)
        event.add("action", ruling.kind == .found ? ruling.restriction.rawValue : ruling.kind.rawValue)
        event.add("by", ruling.by)
        event.add("reasons", .list(ruling.reasons))
        event.add("until", ruling.until?.description)
        if ruling.isWatched == true { event.add("mode", "watch") }
        seams.events.write(event.encoded())
    }

    package var problems: [NodeStatus.Problem] {
        let all = restricted.filter { $0.restriction >= .slow }
        var problems = all.prefix(5).map { ruling in
            var row = HostRow(InsideSender(ruling.sender) ?? .account("?"))
            (row.restriction, row.isWatched) = (ruling.restriction, ruling.isWatched == true)
            return NodeStatus.Problem(
                ruling.restriction >= .hold && !row.isWatched ? .degraded : .ok,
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
    fileprivate func isExempt(_ sender: InsideSender) -> Bool {
        switch sender {
        case .host(let address): settings.exemptNetworks.contains(address)
        case .account(let name): settings.exemptAccounts.contains(name)
        }
    }
}

extension ExaminedMessage {
    /// Exchange adds these when it forwards. An inbox rule writes a new message, which has no Received field.
    private static let exchangeMarks = ["x-ms-exchange-inbox-rules-loop", "x-ms-exchange-forwardingloop"]

    /// A report to an abuse desk, or a mailbox server that forwards or returns mail. One user's spam must not stop that server.
    fileprivate var passesSpamOn: Bool {
        if context.recipients.allSatisfy({ ["abuse", "postmaster"].contains($0.localPart.lowercased()) }) {
            return true
        }
        if context.reversePath == .null,
            view.field("content-type")?.text.lowercased().contains("multipart/report") == true
        {
            return true
        }
        if view.fields.contains(where: { Self.exchangeMarks.contains($0.name) }) { return true }
        guard view.field("received") != nil else { return false }
        let sender = context.reversePath?.mailbox?.localPart.lowercased() ?? ""
        return sender.hasPrefix("srs0") || sender.hasPrefix("srs1")
            || view.fields.contains {
                ["resent-from", "delivered-to", "x-sieve-redirected-from"].contains($0.name)
            }
    }
}
