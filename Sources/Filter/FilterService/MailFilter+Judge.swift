import ClusterInterface
import DNSResolution
import FilterPolicy
import FilterValues
package import Intake
package import MailValues
import MessageAnalysis
import NodeConfiguration
import QueueEngine
import Reputation
import RoutingPolicy
import SMTPProtocol
import Telemetry
import Timers

extension MailFilter: MessageJudge {
    package var name: String { "the filter" }
    package var recognisesSenders: Bool { true }

    /// The policy with this filter as its judge, unless the filter is off.
    package func installed(in policy: IntakePolicy) -> IntakePolicy {
        plan.filter.mode == .off ? policy : policy.with(judge: self)
    }

    package func clientConnected(_ address: IPAddress) {
        guard !plan.filter.decision.forwarders.contains(address) else { return }
        for part in parts { part.clientConnected(address) }
    }

    package func judge(_ message: ReceivedMessage) async -> Judgement {
        // The messages that fill the parsing room may wait for DNS, so the wait for a place counts too.
        await DNSOverload.withDeadline { await judgeInParsingRoom(message) }
    }

    private func judgeInParsingRoom(_ message: ReceivedMessage) async -> Judgement {
        guard let place = await parsing.enter(size: message.facts.sizeOctets) else {
            var judgement = Judgement()
            judgement.refusal = Reply(
                451, EnhancedStatus(4, 3, 2), "The filter is overloaded, try again later")
            return judgement
        }
        defer { place.open() }
        var context = MailContext(receivedAt: message.receivedAt)
        context.id = message.id
        context.direction = message.direction
        if message.client.address != ConnectionFacts.unknownClient { context.client = message.client.address }
        if let name = message.clientName { context.reverseName = .confirmed(name) }
        context.helloName = message.helloName
        context.account = message.client.account
        context.tenant = message.tenant
        context.reversePath = message.reversePath
        context.address(to: message.paths)
        return await judge(message.octets, context)
    }

    /// Even a small message can be crafted to take many milliseconds, so none is filtered on an event loop.
    package func makeExecutor() -> (any TaskExecutor)? { MessageExecutor() }

    package func message(_ id: QueueID, isStoredAs ids: [QueueID]) {
        for part in parts { part.message(id, isStoredAs: ids) }
    }

    func judge(_ octets: MessageOctets, _ context: MailContext) async -> Judgement {
        let assessment = await assessAndCount(octets, context)
        var judgement = assessment.judgement
        judgement.isFromKnownSender = assessment.isFromKnownSender
        judgement.sender.results = assessment.sender?.field
        judgement.sender.isAuthenticated = (assessment.receivers.first?.result ?? assessment.result)
            .circumstances.contains(.authenticated)
        judgement.sender.isFirstContact = assessment.result.findings.contains {
            $0.name == HistoryFinding.firstContact.rawValue
        }
        if !Task.isCancelled { (judgement.fingerprints, judgement.delay) = campaigns.count(assessment) }
        return judgement
    }

    func assessAndCount(_ octets: MessageOctets, _ context: MailContext) async -> Assessment {
        let start = ContinuousClock.now
        var assessment = await assess(
            ExaminedMessage(context: context, octets: octets, view: MessageView(octets)))
        if !Task.isCancelled {
            statistics.add(assessment, took: .now - start)
            report(&assessment)
        }
        return assessment
    }

    /// Passes the decision to the parts, and counts good mail.
    private func report(_ assessment: inout Assessment) {
        let (verdict, isOn) = (assessment.verdict, assessment.plan.filter.mode == .on)
        var result = assessment.result
        result.findings = verdict.sheet.lines.compactMap {
            if case .silenced = $0.state { nil } else { $0.finding }
        }
        // A receiver's settings must not get its sender restricted.
        let actions: [FilterAction] = verdict.recipients.map {
            !isOn
                ? .accept
                : $0.action == .tempfail || $0.action == .greylist ? $0.action : $0.firstAction ?? $0.action
        }
        for part in parts {
            let hold = part.hold(
                after: assessment.message, result: result, score: verdict.sheet.score, actions: actions)
            if let hold { assessment.waiting = hold }
        }
        rememberForReceivers(assessment)
        if assessment.message.context.direction == .incoming, result.isProvenGood {
            siteRate.add(
                score: result.withoutBonuses(verdict.sheet.score),
                from: SenderName(assessment.message.view)?.text ?? "")
        }
        guard isOn, result.circumstances.contains(.authenticated) else { return }
        if verdict.sheet.score < assessment.plan.lowestRejecting {
            if verdict.action == .accept { goodMail.count() }
        } else if assessment.message.context.tenant == nil,
            result.entries.contains(where: { $0.isAllowed && actions[$0.recipient] == .accept })
        {
            goodMail.share(hasFalsePositive: true)
        }
    }
}

extension Assessment {
    static let skippedRecordedMost = 24
    private static let passedOn: Circumstances = [.forwarded, .mailingList]

    /// The checks that gave no result, as `checks: reason`. Checks with the same reason share a line.
    var notChecked: [String] { Self.notChecked(in: result) }

    private static func notChecked(in result: CheckResult) -> [String] {
        var groups: [(checks: String, reason: String)] = []
        for skipped in result.skipped.prefix(Self.skippedRecordedMost) {
            if let index = groups.firstIndex(where: { $0.reason == skipped.reason }) {
                groups[index].checks += ", " + skipped.check
            } else {
                groups.append((skipped.check, skipped.reason))
            }
        }
        let omitted = result.skipped.count - Self.skippedRecordedMost
        return groups.map { "\($0.checks): \(ScoreSheet.cut($0.reason))" }
            + (omitted > 0 ? ["\(omitted) more checks"] : [])
    }

    /// The steps that led to the actions.
    var decision: [String] { decision(from: verdict.record(for: message.context.recipients)) }

    private func decision(from record: [String]) -> [String] {
        var steps = record
        if let forwarder = message.context.forwarder {
            let origin = message.context.client?.description ?? "not known"
            steps.insert("\(forwarder) is a forwarder; the host before it is \(origin)", at: 0)
        }
        return plan.filter.mode == .on
            ? steps : steps + ["accept: filter.mode is \(plan.filter.mode.rawValue)"]
    }

    var isFromKnownSender: Bool {
        result.circumstances.contains(.knownSender) || result.entries.contains(where: \.isAllowed)
            || result.findings.contains { $0.name == "auth.well-known-pass" }
    }

    private var refusal: Reply? {
        guard verdict.action == .tempfail,
            result.skipped.first(where: { $0.action == .tempfail })?.isDNSOverload == true
        else { return verdict.refusal(contact: plan.contact) }
        return Reply(451, EnhancedStatus(4, 4, 3), "The DNS resolver is overloaded, try again later")
    }

    var judgement: Judgement {
        var judgement = Judgement()
        let isOn = plan.filter.mode == .on
        judgement.refusal = isOn ? refusal : nil
        if receivers.isEmpty || judgement.refusal != nil {
            judgement.fields = Self.fields(verdict.sheet, decision, result)
        }
        let direction = message.context.direction
        if direction != .incoming {
            judgement.fields.append(EventField("direction", .text(direction.rawValue)))
        }
        if let sender {
            judgement.fields.append(EventField("authentication", .list(sender.lines)))
            if plan.addsAuthenticationResults { judgement.tags = [sender.field] }
        }
        if isOn { judgement.offence = offence }
        if judgement.refusal == nil, isOn || !receivers.isEmpty {
            judgement.groups = groups
        } else {
            judgement.fields.append(field(for: verdict.action))
            if !receivers.isEmpty { judgement.fields.append(receiverDecision) }
        }
        return judgement
    }

    private func field(for action: FilterAction) -> EventField {
        EventField(plan.filter.mode == .on ? "action" : "watched_action", .text(action.rawValue))
    }

    private static func fields(
        _ sheet: ScoreSheet, _ decision: [String], _ result: CheckResult
    ) -> [EventField] {
        var fields = [
            EventField("score", .text(Points.text(sheet.score))),
            EventField("findings", .list(sheet.record)), EventField("decision", .list(decision)),
        ]
        if !result.skipped.isEmpty { fields.append(EventField("not_checked", .list(notChecked(in: result)))) }
        return fields
    }

    /// Why the receivers refuse the message. Only the provider sees it.
    private var receiverDecision: EventField {
        EventField(
            "receiver_decision",
            .list(Verdict.record(of: verdict.recipients, for: message.context.recipients)))
    }

    /// Lists and forwarders pass on what others sent, and a test or a block entry says nothing about the host.
    private var offence: Counters.Kind? {
        guard result.circumstances.isDisjoint(with: Self.passedOn) else { return nil }
        if verdict.hasVirus { return .virus }
        let isSpam = verdict.recipients.allSatisfy {
            ($0.firstAction ?? $0.action).severity >= FilterAction.reject.severity && $0.reason == .score
        }
        return isSpam ? .spam : nil
    }

    private var groups: [RecipientGroup] {
        var groups: [RecipientGroup] = []
        for (index, recipient) in verdict.recipients.enumerated() {
            let hold = waiting.flatMap { $0.recipients.contains(index) ? $0.hold : nil }
            let same = groups.firstIndex {
                $0.hold == hold && verdict.recipients[$0.recipients[0]].hasSameResult(as: recipient)
            }
            if let same {
                groups[same].recipients.append(index)
                continue
            }
            var group = RecipientGroup(recipients: [index], fields: [field(for: recipient.action)])
            group.hold = hold
            group.keeper = recipient.receiver.map { MailOwner(tenant: receivers[$0].context.tenant) }
            if plan.filter.mode == .on {
                (group.disposition, group.isSpam) = (disposition(recipient), recipient.isSpam)
                if showsScore(to: recipient) { group.tags = verdict.fields(for: recipient) }
                group.quarantineOnFailure = quarantineOnFailure(recipient)
            }
            groups.append(group)
        }
        for index in groups.indices where !receivers.isEmpty {
            groups[index].fields += ownersFields(for: groups[index].recipients)
        }
        return groups
    }

    /// The findings and steps of the one owner that has decided for these recipients.
    private func ownersFields(for indices: [Int]) -> [EventField] {
        let recipients = indices.map { verdict.recipients[$0] }
        let side = recipients[0].receiver.map { receivers[$0] }
        let known = side?.addresses ?? [:]
        let record = Verdict.record(
            of: recipients, for: indices.map { known[$0] ?? message.context.recipients[$0] })
        return Self.fields(verdict.sheet(for: recipients[0]), decision(from: record), side?.result ?? result)
    }

    /// Mail from our own clients to other sites gets no X-Spam fields, unless the action is `tag`.
    func showsScore(to recipient: Verdict.Recipient) -> Bool {
        message.context.direction == .incoming || recipient.receiver != nil || recipient.action == .tag
            || message.context.recipients.allSatisfy { plan.senderRules.isOwn($0.domain) }
    }

    private func disposition(_ recipient: Verdict.Recipient) -> RecipientGroup.Disposition {
        switch recipient.action {
        case .accept, .tag, .greylist, .tempfail, .reject: return .deliver
        case .hold: return .hold(reason: recipient.reason.text)
        case .discard: return .discard(reason: recipient.reason.text)
        case .quarantine: return .quarantine(quarantineRecord(recipient))
        }
    }

    private func quarantineRecord(_ recipient: Verdict.Recipient) -> QuarantineRecord {
        let sheet = verdict.sheet(for: recipient)
        let lines = sheet.lines
        let harmful = lines.first { $0.hardReason == .virus } ?? lines.first { $0.hardReason == .program }
        // `chappe av ignore` finds the messages of a signature by this evidence.
        let hard: [String] = lines.filter { $0.hardReason != nil }.map {
            "\($0.finding.name): \($0.finding.evidence)"
        }
        let others: [String] = lines.filter { $0.hardReason == nil && $0.points > 0 }.map(\.finding.name)
        let unchecked = result.skipped.first { $0.action == .hold }
        let reason = recipient.reason.text + (unchecked.map { ", and \($0.check) gave no result" } ?? "")
        let isOutgoing = message.context.direction != .incoming && recipient.receiver == nil
        var record = QuarantineRecord(
            reason: harmful?.finding.evidence ?? reason, score: sheet.score,
            subject: message.view.displayText(of: "subject") ?? "",
            author: message.view.displayText(of: "from") ?? "",
            findings: hard + others,
            isAdministratorOnly: harmful != nil || unchecked != nil || isOutgoing)
        record.forward = recipient.isSpamForProvider.map {
            recipient.isStoppedForward ? .stopped : $0 ? .spam : .harmless
        }
        return record
    }
}
