import FilterValues
import MailValues
import SMTPProtocol
import Telemetry

/// The milters are asked after the node's own checks have let a command pass.
extension IntakeSession {
    var milterClient: MilterClient {
        var client = MilterClient(
            facts: facts, direction: transaction.map(direction) ?? direction(of: clientIdentity))
        (client.name, client.helloName, client.account) = (clientName, helloName, account)
        client.nameLookup = nameLookup
        (client.isExtended, client.mechanism) = (isExtended, account.map { _ in mechanism ?? "XCLIENT" })
        return client
    }

    /// The answer to a command that has passed, or nil if it follows later.
    ///
    /// - Parameter before: the transaction to go back to if a milter refuses the command.
    func accepted(
        _ stage: MilterStage, before: Transaction? = nil, _ ticket: Ticket, _ asker: any AnswerTaker
    ) -> Answer? {
        guard let milters else { return paced(stage, ticket, asker) }
        openTicket = ticket
        milters.ask(stage, milterClient) { [weak asker, lane = asker.lane] reply in
            lane.run { [weak asker] in
                guard let asker, self.openTicket == ticket else { return }
                let answer =
                    reply.map { self.refusedByMilter($0, stage, before) } ?? self.paced(stage, ticket, asker)
                if let answer { asker.answer(ticket, answer) }
            }
        }
        return nil
    }

    private func paced(_ stage: MilterStage, _ ticket: Ticket, _ asker: any AnswerTaker) -> Answer? {
        switch stage {
        case .connect: paced(.accept, ticket, asker)
        case .mail: paced(.accept, ticket, asker, by: senderDelay())
        case .hello, .recipient: .accept
        }
    }

    private func refusedByMilter(_ reply: Reply, _ stage: MilterStage, _ before: Transaction?) -> Answer {
        switch stage {
        case .connect:
            // RFC 5321 §3.1, §4.3.2: only these codes may replace the greeting.
            let reply = Reply(reply.isTransient ? 421 : 554, reply.enhanced, reply.text)
            flow.metrics.sessionsRefused[.policy].increment()
            record(refusal: reply, sender: nil)
            return .refuse(reply)
        case .hello:
            record(refusal: reply, sender: nil)
            return refuse(reply, stage: .hello)
        case .mail(let command):
            transaction = nil
            record(refusal: reply, sender: command.reversePath)
            return refuse(reply, stage: .mail)
        case .recipient(let command):
            transaction = before
            record(refusal: reply, sender: before?.mail.reversePath, recipient: command)
            return refuse(reply, stage: .recipient)
        }
    }
}
