package import FilterPolicy
package import FilterValues
import Intake
package import MailValues
import MessageAnalysis
package import MessageFormat
import NodeConfiguration
import QueueEngine
import Telemetry

/// The verdict for another mail server, which has one result for all recipients and no quarantine.
package struct NeighbourVerdict: Sendable {
    package let sheet: ScoreSheet
    /// `accept`, `tag`, `hold`, `discard`, or an action with a `refusal`.
    package let action: FilterAction
    package let required: Double
    package let refusal: Reply?
    package let fields: [AddedField]
    /// The sum of the score, as `chappe score` prints it.
    package let page: [String]
    /// The result for spamd's protocol. That protocol cannot greylist, so the score decides instead.
    package let isSpam: Bool
}

extension MailFilter {
    /// Filters a message that does not pass through this node. `chappe explain` finds the decision by the context's id.
    package func verdict(
        forNeighbour octets: MessageOctets, _ context: MailContext, askedBy asker: String
    ) async -> NeighbourVerdict {
        var context = context
        context.isForNeighbour = true
        let assessment = await MessageExecutor.run { [context] in await assessAndCount(octets, context) }
        let (verdict, judgement, isOn) = (
            assessment.verdict, assessment.judgement, assessment.plan.filter.mode == .on
        )
        let mildest =
            verdict.recipients.min { $0.action.severity < $1.action.severity } ?? verdict.recipients[0]
        var action = isOn ? mildest.action : .accept
        if action == .quarantine {
            action = [.hard(.virus), .hard(.program)].contains(mildest.reason) ? .hold : .tag
        }
        record(assessment, judgement.fields, askedBy: asker, answer: action)
        return NeighbourVerdict(
            sheet: verdict.sheet, action: action,
            required: mildest.required ?? assessment.plan.filter.spamPoints,
            refusal: judgement.refusal.map {
                Reply($0.code, $0.enhanced, "\($0.text) (id \(context.id?.description ?? "-"))")
            },
            fields: judgement.tags
                + (isOn && assessment.showsScore(to: mildest) ? verdict.fields(for: mildest) : []),
            page: assessment.page,
            isSpam: action == .greylist ? mildest.isSpam : action != .accept && action != .tempfail)
    }

    private func record(
        _ assessment: Assessment, _ fields: [EventField], askedBy asker: String, answer: FilterAction
    ) {
        let context = assessment.message.context
        guard let id = context.id else { return }
        var event = Event(.filter, at: context.receivedAt, message: id)
        event.add("asked_by", asker.printable(limit: 200))
        event.add("client", context.client?.description)
        func short(_ address: String) -> String { String(address.unicodeScalars.prefix(320)) }
        event.add("from", context.reversePath.map { short($0.description) })
        event.add("to", .list(context.recipients.prefix(20).map { short($0.description) }))
        event.add("message_id", assessment.message.view.field("message-id").flatMap { messageIDText($0.raw) })
        event.add("answer", answer.rawValue)
        for field in fields { event.add(field.name, field.value) }
        let line = event.encoded()
        environment.events?.write(line)
        environment.store?.commitWithoutWaiting([.ledger(LedgerLine(id: id, at: event.at, line: line))])
    }
}
