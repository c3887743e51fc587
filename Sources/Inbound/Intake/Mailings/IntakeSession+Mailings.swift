import FilterValues
import MailValues
import MessageFormat
import RoutingPolicy
import SMTPProtocol

/// The mailing, the kind and the schedule of a message. MAIL or the injection call decides first, then the header,
/// then the account.
extension IntakeSession {
    private static let requestDenied = Reply(
        555, EnhancedStatus(5, 5, 4),
        "HOLDFOR, HOLDUNTIL, BY and MT-PRIORITY are only for clients that may relay")

    /// Takes what MAIL asks for into a new transaction. Returns the refusal, if any.
    func readRequest(of transaction: inout Transaction) -> Reply? {
        let request = transaction.mail.request
        guard transaction.clientDirection != .incoming else {
            return request == DeliveryRequest() ? nil : Self.requestDenied
        }
        adoptSendingTerms(for: &transaction)
        transaction.mayBeTransactional = request.kind != .bulk
        guard request != DeliveryRequest() else { return nil }
        do { try transaction.terms.add(request, now: flow.clock()) } catch {
            return Reply(501, EnhancedStatus(5, 5, 4), error.description)  // RFC 4865 §4.2
        }
        return nil
    }

    func adoptSendingTerms(for transaction: inout Transaction) {
        let terms = policy.relay.sendingTerms(account: account, tenant: transaction.sender?.tenant)
        (transaction.accountRequest.mailing, transaction.accountRequest.kind) = (terms.mailing, terms.kind)
        transaction.dropsSuppressed = terms.dropsSuppressed ?? (flow.bounces?.dropsSuppressed == true)
    }

    /// Completes the terms from the header. Returns the refusal, if any.
    func readRequest(in header: HeaderEdit, of message: IncomingMessage, _ current: Transaction) -> Reply? {
        guard direction(of: current) != .incoming else { return nil }
        var terms = current.terms
        // A stranger has written the header of a forwarded message.
        if let fields = ControlFields(in: header), !isForward(header) { message.controlFields = fields }
        do {
            let now = message.startedAt
            if let fields = message.controlFields { try terms.add(fields.request(), now: now) }
            var usual = current.accountRequest
            if terms.kind == nil, usual.kind == nil ? header.looksLikeBulk : header.isListMail {
                usual.kind = .bulk
            }
            try terms.add(usual, now: now)
        } catch { return Reply(550, EnhancedStatus(5, 6, 0), error.description) }
        let isTransactional = terms.kind == .transactional
        transaction?.terms = terms
        transaction?.mayBeTransactional = isTransactional
        guard current.needsTransactional, !isTransactional, let transaction else { return nil }
        return refusalOfPaths(of: transaction)
    }
}
