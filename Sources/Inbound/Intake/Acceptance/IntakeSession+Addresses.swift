import FilterValues
import MailValues
import MessageFormat
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import Telemetry

/// Applies aliases, rewriting, the archive and sender routes to a transaction.
extension IntakeSession {
    /// Nil if the header stays as it is.
    func rewritten(
        _ header: HeaderEdit, of message: IncomingMessage, _ transaction: Transaction, received: HeaderEdit
    ) -> HeaderEdit? {
        let edited = withRewrittenAddresses(header, of: message, transaction, received: received)
        return withoutFeedbackID(edited ?? header) {
            signingKeys(header, transaction, received: received, rewritten: edited)
        } ?? edited
    }

    /// Nil if no address changes.
    private func withRewrittenAddresses(
        _ header: HeaderEdit, of message: IncomingMessage, _ transaction: Transaction, received: HeaderEdit
    ) -> HeaderEdit? {
        guard policy.relay.changesHeaders, direction(of: transaction) != .incoming else { return nil }
        let rewriting = policy.relay.rewriting
        var steps: [String] = []
        let content = header.content { old, isSender in
            let new = (isSender ? rewriting.sender(old) : rewriting.recipient(old, isInHeader: true))
                .addresses[0]
            guard new != old, new.isASCII || transaction.mail.smtpUTF8 else { return nil }
            if steps.count < Resolution.stepsMost { steps.append(Resolution.step("header", old, [new])) }
            return new
        }
        // An internal domain has no DMARC record. Rewriting would turn a forged address there into one that we sign.
        guard let content, !EarlierDMARC(in: received).doubts(header.fromDomains() ?? []) else { return nil }
        let edited = HeaderEdit(content, rules: policy.headerRules)
        // Forwarded mail needs its author's signature to pass DMARC.
        guard header.values(of: "DKIM-Signature").isEmpty || edited.fromAddresses() != header.fromAddresses()
        else { return nil }
        message.addressSteps += steps
        return edited
    }

    /// It runs after the filter and the milters, which must see the client's sender and no archive address.
    func applyPlan(to envelope: inout Envelope, of message: IncomingMessage, _ transaction: Transaction) {
        let plan = policy.relay.plan(
            sender: envelope.reversePath, given: transaction.writtenAddresses,
            recipients: envelope.recipients.map(\.mailbox), client: transaction.clientIdentity,
            mayRelay: direction(of: transaction) != .incoming, paths: envelope.paths)
        (envelope.reversePath, envelope.route, envelope.archive) = (plan.sender, plan.route, plan.archive)
        if !plan.archive.isEmpty {
            envelope.archivedRecipients = envelope.addressesOnPaths(written: transaction.writtenAddresses)
        }
        if let acting = message.acting {
            envelope.route = policy.relay.senderRoute(ofFirst: acting.candidates, transaction.clientIdentity)
        }
        if plan.sender.mailbox?.isASCII == false { envelope.smtpUTF8 = true }
        message.addressSteps += plan.steps
    }
}
