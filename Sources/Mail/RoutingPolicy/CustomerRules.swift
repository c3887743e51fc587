package import MailValues
import SMTPProtocol

/// The directory, as the relay policy sees it. Event loops call it, so it answers from memory.
package protocol CustomerRules: AnyObject, Sendable {
    /// Whether there is a stored object or a tenant.
    var isUsed: Bool { get }

    func domain(_ domain: Domain) -> RelayDomain?
    func tenant(of domain: Domain) -> String?
    /// The domain's owner, as the labels of a message record it. Nil for an outside domain, and unless `isUsed`.
    func owner(of domain: Domain) -> String?
    /// Whether the domain was added after `time`, and for another owner than `tenant`.
    func wasAdded(_ domain: Domain, after time: Timestamp, forOtherThan tenant: String?) -> Bool
    func account(_ name: String) -> (tenant: String?, senders: SenderScope)?
    func sendingTerms(account: String?, tenant: String?) -> SendingTerms
    /// Why the tenant may not send to one more recipient, after `pending` that are not counted yet; nil if it may.
    func refusal(ofTenant name: String, pending: Int) -> Reply?
    /// Whether the tenant of the account is suspended.
    func isSuspended(account name: String) -> Bool
    /// Why new mail with this label is refused; nil if it is not. Without a tenant, for the provider's mail.
    func refusal(ofMailing label: String?, tenant: String?) -> Reply?
    /// Whether the recipient's tenant has a block entry for this sender.
    func blocks(_ sender: ReversePath, to recipient: Mailbox) -> Bool
}

extension CustomerRules {
    package func claimant(of name: Domain) -> String? { domain(name)?.claimant }
}

/// A question to the directory. It does not count when two values are compared.
package struct LiveLookup<Key, Value>: Sendable, Equatable {
    package let find: @Sendable (Key) -> Value?

    package init(_ find: @escaping @Sendable (Key) -> Value?) { self.find = find }

    package static func == (left: Self, right: Self) -> Bool { true }
}

extension RelaySettings {
    /// From now on, all domains come from the directory. It must include `relayDomains`.
    package mutating func add(_ customers: any CustomerRules) {
        self.customers = customers
        use(DomainDirectory(relayDomains) { customers.domain($0) })
    }
}

extension RelayPolicy {
    package var hasCustomers: Bool { customers?.isUsed == true }

    package func tenant(ofRecipient mailbox: Mailbox) -> String? {
        domains.domain(mailbox.domain).flatMap { $0.recipients == nil ? nil : $0.owner.tenant }
    }

    package func owner(of domain: Domain) -> String? { customers?.owner(of: domain) }

    package func refusal(ofTenant name: String, pending: Int = 0) -> Reply? {
        customers?.refusal(ofTenant: name, pending: pending)
    }

    package func isSuspended(account name: String) -> Bool { customers?.isSuspended(account: name) == true }

    package func tenantBlocks(_ sender: ReversePath, to recipient: Mailbox) -> Bool {
        customers?.blocks(sender, to: recipient) == true
    }
}
