package import MailValues
package import RoutingPolicy

extension IntakeFlow: RecipientFacts {
    /// The policy of the transaction answers the checks of its directory.
    package func refusal(by check: PathCheck) -> Reply? {
        switch check {
        case .suppression(let recipient, let sender, let tenant):
            bounces?.isOn == true ? bounces?.refusal(of: recipient, sender: sender, tenant: tenant) : nil
        case .queueShare(let path): queueRefusal(path)
        case .sending, .block: nil
        }
    }

    package func exists(_ mailbox: Mailbox, source: String) -> Bool? {
        recipients?.cached(mailbox, source: source)
    }

    /// Asks the source. Nil if there is no answer now.
    package func lookUp(_ mailbox: Mailbox, source: String, client: IPAddress) async -> Bool? {
        // RFC 5321 §4.5.1: without a mailbox of their own, these are accepted as roles.
        await recipients?.exists(mailbox, source: source, client: client)
            ?? (AliasTable.isRole(LookupAddress(mailbox).name) ? false : nil)
    }

    func context(of transaction: Transaction?) -> RecipientContext {
        var context = RecipientContext()
        (context.sender, context.counts, context.facts) = (
            transaction?.sender, transaction?.counts ?? [:], self
        )
        context.mayBeTransactional = transaction?.mayBeTransactional == true
        context.dropsSuppressed = transaction?.dropsSuppressed == true
        return context
    }

    /// Calls the function above. `inout` avoids a copy of the session's transaction, which does not change.
    func context(of transaction: inout Transaction?) -> RecipientContext { context(of: transaction) }
}
