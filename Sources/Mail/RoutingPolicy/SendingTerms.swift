package import SMTPProtocol

/// What an account and its tenant have set for their outgoing mail.
package struct SendingTerms: Sendable, Equatable {
    /// For messages that name no mailing.
    package var mailing: String?
    /// For messages that declare no kind.
    package var kind: DeliveryRequest.Kind?
    /// Whether a suppressed recipient is accepted, dropped and reported. Nil if the node's setting decides.
    package var dropsSuppressed: Bool?

    package init() {}
}

extension RelayPolicy {
    package func sendingTerms(account: String?, tenant: String?) -> SendingTerms {
        guard hasCustomers, let customers else { return SendingTerms() }
        return customers.sendingTerms(account: account, tenant: tenant)
    }
}
