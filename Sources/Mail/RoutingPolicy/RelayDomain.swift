package import MailValues

/// One of our domains, from the configuration or from a command. `DomainField.all` declares its fields.
package struct RelayDomain: Sendable, Equatable {
    /// Each field needs a property in `RelayDomain+Properties.swift`.
    struct Fields: Sendable, Equatable {
        /// `example.org`, or `.example.org` for every name below it.
        var pattern: String
        var owner = MailOwner.provider
        /// Nil if the domain only sends.
        var recipients: RecipientDirectory?
        /// The server that is asked if `recipients` is external.
        var source: RecipientSource?
        /// By the folded address.
        var aliases: [Mailbox: [AddressTarget]] = [:]
        /// Mail for other names goes to the same name in this domain.
        var aliasOf: Domain?
        /// These get the mail for names that do not exist.
        var catchAll: [Mailbox] = []
        var route: Route?
        /// The routes of single mailboxes, by the folded local part.
        var addressRoutes: [String: Route] = [:]
        var pool: String?
        /// The scores from which the filter acts. Infinity turns the action off.
        var tagAt: Double?
        var quarantineAt: Double?
        var rejectAt: Double?
        var wantsDigest = false
        var language: String?
        var isProved = true
        /// If it is nil, every client that may send as the domain gets its signature.
        var keyClients: KeyClients?
    }

    var shared: CopyOnWrite<Fields>

    package init(_ pattern: String, recipients: RecipientDirectory? = nil) {
        shared = CopyOnWrite(Fields(pattern: pattern, recipients: recipients))
    }

    /// The pattern without its leading dot.
    package var name: Domain { Domain(pattern.drop { $0 == "." }) }

    /// The tenant, as long as it has not proved that the domain is its own.
    package var claimant: String? { isProved ? nil : owner.tenant }
}
