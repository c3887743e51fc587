package import AdminProtocol
import ClusterInterface
import DNSResolution
package import FilterPolicy
package import FilterValues
import HostSystem
package import Intake
import MailValues
import MessageAnalysis
package import NodeConfiguration
import Services
import SpamModel
import Synchronization
import Telemetry
import Timers

/// What the filter found in one message, and what it decided.
package struct Assessment: Sendable {
    /// With the context that the checks used.
    package let message: ExaminedMessage
    package let result: CheckResult
    package let verdict: Verdict
    let sender: SenderFacts?
    let plan: FilterPlan
    /// The owners that get the message from another owner, or beside one.
    let receivers: [Side]
    var waiting: RecipientHold?
}

/// The filter: runs all checks on a message and decides. It lives as long as the node, or for one `chappe score`.
package final class MailFilter: Service {
    /// `chappe status` reports DNS trouble after this many messages in a row without SPF and DMARC results.
    static let dnsFailuresReported = 20

    let parts: [any FilterPart]
    /// The parts before this index find the same for all owners of a message.
    let firstOwnPart: Int
    let files: FilePart?
    let goodMail: GoodMail
    let siteRate: SiteRate
    let statistics: FilterStatistics
    /// Nil without a node.
    let history: HistoryPart?
    package let learning: LearningPart
    /// Nil without a node.
    let reports: ReportPart?
    let campaigns: CampaignPart
    let environment: FilterEnvironment
    private let senders: SenderPart
    private let querying: QueryTurns
    let parsing = ParsingRoom()
    private let adopted = Mutex<FilterPlan?>(nil)

    /// - Parameter more: parts that only a node has.
    package convenience init(_ environment: FilterEnvironment, more: [any FilterPart] = []) {
        let (lists, senders) = (ListPart(environment), SenderPart(environment))
        let parts: [any FilterPart] = [
            FilePart(environment), lists, VirusPart(environment), RulePart(environment),
            ModelPart(environment),
            senders, OpenRelayPart(environment, lists: lists), CorrespondentPart(environment),
        ]
        self.init(environment, parts: parts + more, senders: senders)
    }

    init(_ environment: FilterEnvironment, parts: [any FilterPart], senders: SenderPart) {
        self.environment = environment
        querying = QueryTurns(environment.queryingMost)
        (learning, campaigns) = (LearningPart(environment), CampaignPart(environment))
        history = HistoryPart(environment, learning: learning)
        reports = ReportPart(environment, learning: learning)
        var parts = parts
        if let history {
            parts += [history, AutomaticTeacher(environment, learning: learning, contacts: history.contacts)]
        }
        self.parts = parts + [learning] + [reports].compactMap { $0 } + [campaigns]
        firstOwnPart = parts.firstIndex(where: Self.dependsOnOwner) ?? parts.count
        siteRate = SiteRate(environment)
        self.senders = senders
        files = parts.compactMap { $0 as? FilePart }.first
        goodMail = GoodMail(environment)
        statistics = FilterStatistics(environment, goodMail)
        learning.watchAnswers { [statistics, siteRate] entry in
            statistics.count(\.answered, findings: entry.findings)
            if let sample = entry.sample { siteRate.add(score: sample.score, from: sample.sender) }
        }
    }

    /// Must be called before the first message, and at each reload.
    package func adopt(_ configuration: Configuration) {
        for part in parts { part.adopt(configuration) }
        let plan = FilterPlan(configuration, environment).following(siteRate.scores)
        adopted.withLock { $0 = plan }
    }

    /// Exchanges the scores of good mail with the other members, and moves the thresholds.
    func followSiteRate() {
        siteRate.share()
        let scores = siteRate.scores
        adopted.withLock { $0 = $0?.following(scores) }
    }

    var isInNode: Bool { environment.cluster != nil }

    var plan: FilterPlan {
        guard let plan = adopted.withLock({ $0 }) else {
            preconditionFailure("the filter has no configuration")
        }
        return plan
    }

    /// The background work of a node, until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            for part in parts { group.addTask { await part.run() } }
            group.addTask { await self.statistics.run() }
            group.addTask {
                await repeating(every: SiteRate.interval, endsWithRound: true) { self.followSiteRate() }
            }
            await goodMail.run()
        }
    }

    /// Whether the last `dnsFailuresReported` incoming messages all went without SPF and DMARC.
    package var lacksDNS: Bool {
        statistics.dnsFailuresInARow >= Self.dnsFailuresReported && plan.filter.mode != .off
            && plan.senderCheck != nil
    }

    package var problems: [NodeStatus.Problem] {
        let overload = NodeStatus.Problem(
            .degraded, "too much mail waits for the filter, so new connections get 421",
            advice: "check the CPU, the resolver and the virus scanner, or add a node", isAdvisory: true)
        return (load == .normal ? [] : [overload]) + siteRate.problems + parts.flatMap(\.problems)
    }

    package var unwantedMessages: (spam: Int, viruses: Int) { statistics.unwanted }

    /// Messages that wait for an inspection process or a scanner do not count, so that they cannot stop all other mail.
    package var load: JudgeLoad {
        JudgeLoad(
            waiting: ComputeExecutor.shared.backlog + querying.waitingCount + parsing.waitingSmallMessages,
            limit: Cores.usable.filterBacklog
        )
    }

    /// Why the filter defers all mail; nil if it does not.
    package var obstacle: String? { parts.lazy.compactMap(\.obstacle).first }

    package var operations: [AdminOperation] {
        [
            Routes.rules.answer { _ in self.listing },
            Routes.ruleOutcomes.answer { _ in await self.statistics.outcomesOfCluster() },
        ]
            + parts.flatMap(\.operations)
    }

    /// Somebody released a message that was in quarantine because of its score.
    package func released(score: Double) {
        if score >= plan.lowestRejecting { goodMail.share(hasFalsePositive: true) }
    }

    /// - Parameter isQueued: The message is already accepted, so only its later owners decide.
    package func assess(_ message: ExaminedMessage, isQueued: Bool = false) async -> Assessment {
        let plan = plan
        var message = message
        let forwarding = Forwarding(&message, forwarders: plan.filter.decision.forwarders)
        var result = CheckResult(skipped: message.view.skipped)
        result.circumstances = message.circumstances
        let timeLeft = await inspectFiles(of: &message, plan, into: &result)
        let sender = await DNSOverload.withDeadline {
            await query(message, plan, within: timeLeft, into: &result)
        }
        if let sender {
            result.merge(plan.senderRules.result(sender, message, forwarding))
        } else if message.context.direction == .incoming {
            let reason = environment.resolver == nil ? "offline" : "filter.authentication is off"
            result.skipped += ["spf", "dkim", "dmarc"].map { SkippedCheck($0, reason: reason) }
        }
        if message.context.reverseName == .unknown { message.context.reverseName = result.reverseName }
        if plan.usesFeatures {
            message.sharedFeatures = MessageFeatures(message.view, context: message.context)
        }
        for part in parts[..<firstOwnPart] { part.examine(message, result: &result) }
        let (receivers, exit) = laterSides(of: &message, after: result, plan)
        if isQueued {
            let verdict = plan.policy.decide(
                queued: message.context, goodMessages: goodMail.total, later: receivers, exit: exit)
            return Assessment(
                message: message, result: result, verdict: verdict, sender: sender, plan: plan,
                receivers: receivers)
        }
        for part in parts[firstOwnPart...] { part.examine(message, result: &result) }
        let verdict = plan.policy.decide(
            result, message.context, goodMessages: goodMail.total, own: ownThresholds(message.context, plan),
            later: receivers, exit: exit
        ) {
            // Without a node, and in watch mode, no attempt is recorded and each counts as the first.
            !isInNode || plan.filter.mode != .on ? .zero : senders.greylistDelay(for: message, result: result)
        }
        return Assessment(
            message: message, result: result, verdict: verdict, sender: sender, plan: plan,
            receivers: receivers)
    }

    private enum Answer: Sendable {
        case part(CheckResult)
        case sender((value: SenderFacts, isOverloaded: Bool))
    }

    /// Runs everything that may wait, concurrently.
    private func query(
        _ message: ExaminedMessage, _ plan: FilterPlan, within limit: Duration, into result: inout CheckResult
    ) async -> SenderFacts? {
        var jobs: [@Sendable () async -> Answer] = []
        var sender: SenderFacts?
        if message.context.direction == .incoming, let check = plan.senderCheck {
            sender = check.recentFacts(for: message)
            if sender == nil { jobs.append { .sender(await check.facts(for: message)) } }
        }
        for part in parts {
            if let query = part.query(for: message) { jobs.append { .part(await query()) } }
        }
        guard !jobs.isEmpty else { return sender }
        let start = ContinuousClock.now
        let answers = await querying.run(
            for: message.context.tenant, waitingAtMost: min(limit / 2, DNSOverload.timeLeft),
            isPaused: environment.resolverHasBacklog
        ) {
            await Timeout.run(jobs, within: limit - min(.now - start, limit / 2))
        }
        for answer in answers {
            switch answer {
            case .part(let found): result.merge(found)
            case .sender(let facts):
                sender = facts.value
                if facts.isOverloaded { result.skipped.append(SenderCheck.overloaded) }
            }
        }
        return sender
    }
}

extension ExaminedMessage {
    /// The circumstances that need no DNS.
    var circumstances: Circumstances {
        var circumstances: Circumstances = context.direction == .incoming ? [] : .ownClient
        if context.forwarder != nil { circumstances.insert(.forwarded) }
        if wasAuthenticated { circumstances.insert(.authenticated) }
        guard context.reversePath == .null else { return circumstances }
        let author = view.from.first?.localPart
        // RFC 6522 §3 requires a status part. Servers that do not follow it write plain text.
        let hasStatus =
            view.parts.first?.type == "multipart/report"
            && view.parts.contains { $0.parent == 0 && $0.type.hasPrefix("message/") }
        let hasHTML = view.parts.contains { $0.type == "text/html" && !$0.isEnclosed }
        let isReport = hasStatus || !hasHTML && (author == "mailer-daemon" || author == "postmaster")
        return isReport ? circumstances.union(.bounce) : circumstances
    }
}
