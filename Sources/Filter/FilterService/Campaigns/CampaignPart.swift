import CampaignDetection
import Campaigns
import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
package import MailValues
import MessageAnalysis
import NodeConfiguration
package import RoutingPolicy
import SpamModel
import Synchronization
import Telemetry
import Timers

/// Counts messages that look alike across the cluster, and reports campaigns. Intake and the queue hold their mail.
final class CampaignPart: FilterPart {
    /// A kind of message is new for this long, and its doubtful messages wait.
    private static let newFor = Duration.seconds(60)
    private static let unsentMost = 20_000

    private struct State {
        var settings = CampaignConfiguration()
        var spamPoints = 5.0
        var ownDomains = DomainDirectory()
        var counts = CampaignCounts()
        var unsent: [[UInt8]] = []
    }

    private let environment: FilterEnvironment
    private let state = Mutex(State())
    private let broadcast: Broadcast?
    private let reports: StoredReports?
    /// Sightings are sent once a second, and at once while a campaign may be beginning.
    private let (sending, alerting) = (Wakeup(), Wakeup())
    private let recognised: Counter

    init(_ environment: FilterEnvironment) {
        self.environment = environment
        broadcast = environment.cluster.map { Broadcast("campaigns/sightings", cluster: $0) }
        reports = environment.store.flatMap { store in
            environment.campaigns.map { StoredReports(store: store, register: $0) }
        }
        recognised = environment.metrics.counter(
            "chappe_campaigns_recognised_total",
            "Campaigns that this node has recognised, also in watch mode.")
        broadcast?.receive(isQuick: true) { [weak self] in self?.count(received: $0) }
    }

    private func count(received records: [[UInt8]]) {
        let now = environment.clock()
        for sighting in records.compactMap(Sighting.init(octets:)) {
            let (outcome, hasUnsent) = state.withLock {
                ($0.counts.add(sighting, isOwn: false, now: now), !$0.unsent.isEmpty)
            }
            // This node's waiting sightings may belong to the same campaign.
            if hasUnsent, case .counted(_, isGrowing: true) = outcome { alerting.request() }
        }
    }

    func adopt(_ configuration: Configuration) {
        var settings = configuration.filter.campaigns
        if settings.mode == .on { settings.mode = configuration.filter.mode }
        let points = configuration.filter.spamPoints
        let ownDomains = configuration.relay.domains
        // The old directory can be large. It is freed outside the lock, which the transport's thread takes too.
        _ = state.withLock {
            ($0.settings, $0.spamPoints, $0.counts.spamLeast) = (settings, points, settings.spamLeast)
            return exchange(&$0.ownDomains, with: ownDomains)
        }
    }

    func run() async {
        let settings = state.withLock { $0.settings }
        await reports?.restore(
            lifetime: settings.mode == .on ? settings.holdTime : .zero, now: environment.settledTime())
        await withDiscardingTaskGroup { group in
            group.addTask { await self.reports?.run() }
            group.addTask { await self.sending.runBatched { self.sendSightings() } }
            await alerting.run(pause: .milliseconds(100)) { sendSightings() }
        }
    }

    private func sendSightings() { broadcast?.send(state.withLock { exchange(&$0.unsent, with: []) }) }

    /// Returns the approximate fingerprints of the message, and how long it should wait for the cluster to see more.
    func count(_ assessment: Assessment) -> (fingerprints: [Fingerprint], delay: Duration?) {
        let (settings, spamPoints, ownDomains) = state.withLock {
            ($0.settings, $0.spamPoints, $0.ownDomains)
        }
        // The delivery reports of all servers of one make have the same text.
        guard settings.mode != .off, !assessment.result.circumstances.contains(.bounce) else {
            return ([], nil)
        }
        let rating = assessment.rating(spamPoints: spamPoints)
        let counted = assessment.fingerprints(rating: rating, ownDomains: ownDomains)
        // Good mail still counts against a campaign of its links or structure.
        let fingerprints = rating == .good ? counted.map(MessageShape.inGoodMail) : counted
        guard !counted.isEmpty, environment.campaigns?.covers(counted) != true else {
            return (fingerprints, nil)
        }
        let sighting = Sighting(counted, rating, source: assessment.source)
        let now = environment.clock()
        let octets = sighting.octets
        let outcome = state.withLock { state in
            let outcome = state.counts.add(sighting, isOwn: true, now: now)
            if outcome != .ignored, state.unsent.count < Self.unsentMost {
                state.unsent.append(octets)
            }
            return outcome
        }
        switch outcome {
        case .ignored: return (fingerprints, nil)
        case .campaign(let tally):
            report(tally, assessment, settings, now: now)
            alerting.request()
        case .counted(_, let isGrowing): (isGrowing ? alerting : sending).request()
        }
        guard case .counted(let since, _) = outcome, settings.mode == .on, settings.wait > .zero,
            now - since < Self.newFor,
            sighting.rating == .doubtful, assessment.message.context.direction == .incoming,
            !assessment.isFromKnownSender
        else { return (fingerprints, nil) }
        return (fingerprints, settings.wait)
    }

    private func report(
        _ tally: CampaignCounts.Tally, _ assessment: Assessment, _ settings: CampaignConfiguration,
        now: Timestamp
    ) {
        recognised.increment()
        var event = Event(.campaign, at: now, message: assessment.message.context.id)
        event.add("fingerprint", tally.fingerprint.description)
        event.add("messages", .number(Int64(tally.messages)))
        event.add("spam", .number(Int64(tally.spam)))
        event.add("traps", .number(Int64(tally.traps)))
        event.add("mode", settings.mode.rawValue)
        environment.events?.write(event.encoded())
        guard settings.mode == .on else { return }
        let fact = CampaignFact(
            seen: UInt64(tally.messages), senders: UInt64(tally.sources.count), networks: 0,
            band: UInt8(clamping: Int(assessment.verdict.sheet.score / 10)), first: tally.first, last: now,
            isCertain: false)
        environment.campaigns?.observe(fact, about: tally.fingerprint, lifetime: settings.holdTime)
        reports?.keep(fact, about: tally.fingerprint)
    }
}

extension ExaminedMessage {
    /// The approximate fingerprints. Links to our own domains and to the sender's proven one do not count.
    package func shapeFingerprints(
        ownDomains: DomainDirectory, provenDomain: String? = nil
    ) -> [Fingerprint] {
        MessageShape.fingerprints(of: view, wordHashes: features.wordHashes, provenDomain: provenDomain) {
            host in
            ownDomains.isOwn(Domain(host.name))
                || host.registrableDomain != host.name && ownDomains.isOwn(Domain(host.registrableDomain))
        }
    }
}

extension Fingerprint {
    /// An operator's order applies whatever the filter thinks of a message, so it names the form of good mail too.
    package var orderedForms: [Fingerprint] {
        let other = MessageShape.inGoodMail(self)
        return other == self ? [self] : [self, other]
    }
}

extension Assessment {
    private var authorDomain: String? { message.view.from.first?.host?.registrableDomain }

    fileprivate func fingerprints(rating: Sighting.Rating, ownDomains: DomainDirectory) -> [Fingerprint] {
        let proven = result.circumstances.contains(.authenticated) ? authorDomain : nil
        let all = message.shapeFingerprints(ownDomains: ownDomains, provenDomain: proven)
        func has(_ name: String) -> Bool { result.findings.contains { $0.name == name && !$0.isWatched } }
        if has(LearnedModel.good.name) { return [] }
        // Spam also has the links of common footers.
        if has(LearningConfiguration.correspondent.name), verdict.sheet.score < 0 {
            return all.filter { $0.kind == .file }
        }
        // An outsider must not stop our people's mail with spam that has the links of their signatures.
        if message.context.direction != .incoming, rating == .good || rating == .doubtful {
            // Nor with spam that quotes their legal footer, which is most of a short message.
            let isPersonal = message.context.account != nil || message.view.field("in-reply-to") != nil
            return all.filter {
                $0.kind == .file || ($0.kind == .similar ? !isPersonal : rating == .doubtful)
            }
        }
        // A forger copies the text and the structure of a known sender's mail.
        return isFromKnownSender ? all.filter { $0.kind == .file || $0.kind == .links } : all
    }

    fileprivate func rating(spamPoints: Double) -> Sighting.Rating {
        let sheet = verdict.sheet
        if result.entries.contains(where: \.isAllowed) || sheet.score < spamPoints / 2 { return .good }
        if sheet.lines.contains(where: {
            $0.finding.name == OpenRelayConfiguration.trap.name && $0.points > 0
        }) {
            return .trap
        }
        return sheet.score < spamPoints ? .doubtful : .spam
    }

    /// The author's domain. If that is known to be unproven, each network that uses it is another sender.
    fileprivate var source: String {
        let domain = authorDomain ?? ""
        guard sender != nil, !result.circumstances.contains(.authenticated), !result.isAuthenticationUnknown,
            let client = message.context.client
        else { return domain }
        return "\(domain) \(client.masked(to: client.isV4 ? 24 : 48))"
    }
}
