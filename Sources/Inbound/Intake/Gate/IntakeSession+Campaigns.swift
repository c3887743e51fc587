import Campaigns
import MailValues
import QueueEngine
import SMTPProtocol
import Telemetry

extension IntakeSession {
    private var rule: CampaignRule { terms?.verdicts ?? .off }

    /// Whether a message's fingerprints are looked for. That costs some microseconds for 4 KiB, and is done where nobody
    /// has said a verdict yet too: the first one must find what waits in the queue.
    var checksCampaigns: Bool { rule != .off && flow.gate != nil }

    func refusesAttachment(in judgement: Judgement) -> Bool {
        let attachments = judgement.fingerprints.filter { $0.kind == .attachment }
        return flow.gate.map { rule.action(about: $0.opinion(of: attachments)) } == .reject
    }

    /// The message is whole.
    func judgeByCampaigns(_ message: IncomingMessage, _ judgement: inout Judgement) {
        guard checksCampaigns, let gate = flow.gate else { return judgement.fingerprints = [] }
        if judgement.isFromKnownSender { judgement.fingerprints.removeAll(where: \.kind.isOfText) }
        guard judgement.refusal == nil else { return }
        let opinion = gate.opinion(of: judgement.fingerprints)
        switch rule.action(about: opinion) {
        case .take: return
        case .note: note(.noted, opinion, message)
        case .hold:
            note(.held, opinion, message)
            let owner = Envelope.Hold.campaignPrefix + (opinion.fingerprint?.description ?? "")
            judgement.holds += [Envelope.Hold(by: owner, reason: opinion.reason, since: message.startedAt)]
        case .reject:
            note(.rejected, opinion, message)
            judgement.refusal = GateReplies.content(policy)
        }
        // The listener's rule decides about a campaign, so it adds nothing to the score.
        judgement.findings += [Judgement.Finding(rule: "campaign", weight: 0, evidence: opinion.reason)]
        guard judgement.refusal != nil, message.judge?.recognisesSenders == true else { return }
        // The filter's own decision would be misleading in the history.
        (judgement.fields, judgement.groups) = ([], [])
    }

    private func note(
        _ action: NodeMetrics.CampaignAction, _ opinion: CampaignOpinion, _ message: IncomingMessage
    ) {
        flow.metrics.campaignActions[action].increment()
        var event = Event(.gate, at: flow.clock(), message: message.id)
        event.add("session", .number(Int64(facts.session)))
        event.add("listener", listener)
        event.add("client", facts.client.description)
        event.add("about", opinion.fingerprint.map { "\($0)" })
        event.add("deed", action.rawValue)
        event.add("reason", String(opinion.reason.prefix(500)))
        flow.events.write(event.encoded())
    }
}
