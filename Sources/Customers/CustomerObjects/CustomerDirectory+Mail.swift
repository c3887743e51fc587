import FilterValues
package import MailValues
package import RoutingPolicy
import SMTPProtocol
import SenderPolicy
import Synchronization

/// What the objects mean for mail.
extension CustomerDirectory: CustomerRules {
    private static let suspended = Reply(
        550, EnhancedStatus(5, 7, 1), "Sending is suspended for this customer")
    private static let overQuota = Reply(
        452, EnhancedStatus(4, 7, 0), "This customer has reached its daily quota, try again later")

    package func copies(ofTenant name: String) -> String? { terms(ofTenant: name)?.copies }

    package func account(_ name: String) -> (tenant: String?, senders: SenderScope)? {
        guard let item = item(.init(.account, name, tenant: nil)) else { return nil }
        return (item.record.tenant, terms(ofAccount: item).senders)
    }

    package func sendingTerms(account: String?, tenant: String?) -> SendingTerms {
        let own = account.flatMap { record(.account, $0) }?.fields
        var terms = SendingTerms()
        terms.mailing = own?.text("mailing")
        terms.kind = own?.text("mailKind").flatMap { .init(rawValue: $0) }
        let action =
            own?.text("onSuppressed") ?? tenant.flatMap { record(.tenant, $0) }?.fields.text("onSuppressed")
        terms.dropsSuppressed = action.map { $0 == "drop" }
        return terms
    }

    package func dailyQuota(ofTenant name: String) -> Int? { terms(ofTenant: name)?.recipientsPerDayMost }

    package func refusal(ofTenant name: String, pending: Int = 0) -> Reply? {
        guard let terms = terms(ofTenant: name) else { return nil }
        if terms.isSuspended { return Self.suspended }
        guard let quota = terms.recipientsPerDayMost else { return nil }
        return sentToday(name) + pending < quota ? nil : Self.overQuota
    }

    package func blocks(_ sender: ReversePath, to recipient: Mailbox) -> Bool {
        guard let tenant = tenant(of: recipient.domain), let entries = senderEntries(of: tenant) else {
            return false
        }
        var context = MailContext(receivedAt: clock())
        (context.reversePath, context.recipients) = (sender, [recipient])
        return entries.matches(authors: [], isAuthenticated: false, context).entries.contains {
            !$0.isAllowed
        }
    }
}
