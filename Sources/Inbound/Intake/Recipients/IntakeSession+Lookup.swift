package import MailValues
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// The servers that know the recipients of relay domains, by the name in `RecipientDirectory.external`.
package protocol RecipientLookup: Sendable {
    /// Whether the recipient exists. Nil if the server must be asked. Called on the event loop.
    func cached(_ mailbox: Mailbox, source: String) -> Bool?
    /// Nil if there is no answer now.
    func exists(_ mailbox: Mailbox, source: String, client: IPAddress) async -> Bool?
}

/// The relay policy decides one RCPT command again with each answer, until it needs no further one.
struct RecipientAnswers: Sendable {
    var known: [Mailbox: Bool] = [:]
    var wanted: (mailbox: Mailbox, source: String)?
}

extension IntakeSession {
    static let lookupFailed = Reply(
        451, EnhancedStatus(4, 4, 3), "Cannot check this recipient now, try later")

    /// The answer to RCPT, or nil if it follows later.
    func recipient(
        _ command: RecipientCommand, known: [Mailbox: Bool] = [:], _ ticket: Ticket, _ asker: any AnswerTaker
    ) -> Answer? {
        var answers = RecipientAnswers(known: known)
        let before = milters == nil ? nil : transaction
        let answer = recipient(command, &answers)
        guard let (mailbox, source) = answers.wanted else {
            guard milters != nil, answer == .accept else { return answer }
            return accepted(.recipient(command), before: before, ticket, asker)
        }
        guard let lookup = flow.recipients, known[mailbox] == nil else { return unchecked(command) }
        if let exists = lookup.cached(mailbox, source: source) {
            answers.known[mailbox] = exists
            return recipient(command, known: answers.known, ticket, asker)
        }
        openTicket = ticket
        Task.detached { [weak asker, lane = asker.lane, client = facts.client] in
            // RFC 5321 §4.5.1: without a mailbox of their own, these are accepted as roles.
            let isRole = ["postmaster", "abuse"].contains(LookupAddress(mailbox).name)
            let exists =
                await lookup.exists(mailbox, source: source, client: client) ?? (isRole ? false : nil)
            lane.run { [weak asker] in
                guard let asker, self.openTicket == ticket else { return }
                guard let exists else { return asker.answer(ticket, self.unchecked(command)) }
                let known = known.merging([mailbox: exists]) { $1 }
                if let answer = self.recipient(command, known: known, ticket, asker) {
                    asker.answer(ticket, answer)
                }
            }
        }
        return nil
    }

    private func unchecked(_ command: RecipientCommand) -> Answer {
        record(refusal: Self.lookupFailed, sender: transaction?.mail.reversePath, recipient: command)
        return refuse(Self.lookupFailed, stage: .recipient)
    }
}
