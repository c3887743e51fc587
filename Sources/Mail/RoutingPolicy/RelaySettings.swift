package import MailValues

/// Who may relay, as the configuration says it. Everything not listed is refused.
package struct RelaySettings: Sendable {
    /// Our own name, as the greeting says it.
    package var hostname: Domain
    /// The machine's names in the operating system. Local programs append them to names such as `root`.
    package var machineNames: Set<Domain> = []
    /// Addresses that reach us, for literals like `postmaster@[192.0.2.1]`.
    package var ownAddresses: Set<IPAddress> = []
    /// Who reads what comes for `<postmaster>`; has no default.
    package var postmaster: Mailbox
    /// Who reads what comes for abuse; nil: the postmaster.
    package var abuse: Mailbox?
    /// Domains that have only report addresses, and whose MX host is the node. It accepts postmaster and abuse there.
    package var reportDomains: Set<Domain> = []
    package var provider = ProviderName()
    /// Clients in these may send to anybody.
    package var networks = NetworkSet()
    /// Clients in these may be anybody's: see `SharedNetwork`.
    package var sharedNetworks: [SharedNetwork] = []
    /// SHA-256 fingerprints of client certificates that may relay; hexadecimal, with or without colons.
    package var certificateFingerprints: Set<String> = []
    /// Names in client certificates that may relay, where the certificate chains to the named authority.
    package var certificateNames: Set<String> = []
    /// The senders of logins that are not in the directory, such as certificates.
    package var accounts: [String: SenderScope] = [:]
    /// An account may also send as the aliases that lead to one of its senders.
    package var sendsAsAliases = false
    /// What the configuration contributes to `domains`. Ask that about a domain.
    package var relayDomains: [RelayDomain] = [] {
        didSet { use(DomainDirectory(relayDomains)) }
    }
    package private(set) var domains = DomainDirectory()
    /// Who reads mail for names at this host; the first of two equal ones holds.
    package var aliases: [Alias] = []
    package var routes = RouteTable()
    package var routeChoice = SenderRouteChoice()
    package var rewriting = AddressRewriting()
    package var archive: [ArchiveRule] = []
    /// What clients without a login may send as. The smallest network decides, and other clients have no limit.
    package var networkSenders: [Network: SenderScope] = [:]

    package internal(set) var customers: (any CustomerRules)?

    package init(hostname: Domain, postmaster: Mailbox) {
        self.hostname = hostname
        self.postmaster = postmaster
    }

    mutating func use(_ domains: DomainDirectory) {
        self.domains = domains
        routes.domains = domains
        rewriting.aliases.directory = domains
    }
}

/// Networks of a provider with other customers, so that the client address alone is not enough.
///
/// A message also needs a header that only the provider can set, such as `X-OriginatorOrg`, and an author or a
/// forwarder in the listed domains.
package struct SharedNetwork: Sendable, Equatable {
    /// For logs and `explain`.
    package var name: String
    package var networks: NetworkSet
    /// Domains that MAIL FROM must be of, unless it is empty or the message is forwarded.
    package var senderDomains: Set<Domain>
    /// Domains that every author in From, or the forwarding mailbox, must be of.
    package var authorDomains: Set<Domain>
    package var headerName: String
    /// Compared without regard to case of ASCII; the header must say this and nothing else, wherever it
    /// stands.
    package var headerValue: String

    package init(
        name: String, networks: NetworkSet, senderDomains: Set<Domain>, authorDomains: Set<Domain>,
        headerName: String,
        headerValue: String
    ) {
        self.name = name
        self.networks = networks
        self.senderDomains = senderDomains
        self.authorDomains = authorDomains
        self.headerName = headerName
        self.headerValue = headerValue
    }
}
