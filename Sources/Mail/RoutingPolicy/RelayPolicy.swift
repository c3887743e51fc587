package import MailValues
package import SMTPProtocol

/// Decides which clients may relay to which recipients. It is built at each reload and shared by all
/// sessions.
///
/// The default is to refuse. A recipient is accepted if it exists in a relay domain, or if the client is
/// trusted by network, account or certificate. For a client in a shared network, the decision is made after
/// the content has arrived.
package final class RelayPolicy: Sendable {
    package let routes: RouteTable
    package let aliases: AliasTable
    package let rewriting: AddressRewriting
    package let changesHeaders: Bool
    /// False if `plan` would change nothing for any message.
    package let plansEnvelopes: Bool
    let customers: (any CustomerRules)?
    let sendsAsAliases: Bool
    private let rewritesRecipients: Bool
    let archive: [ArchiveRule]
    let routeChoice: SenderRouteChoice
    package let domains: DomainDirectory
    package let provider: ProviderName

    let postmaster: Mailbox
    let abuse: Mailbox
    private let machineNames: Set<Domain>
    private let reportDomains: Set<Domain>
    private let networks: NetworkSet
    private let sharedNetworks: [SharedNetwork]
    private let fingerprints: Set<String>
    private let certificateNames: Set<String>
    private let accounts: [String: SenderScope]
    private let networkSenders: [Network: SenderScope]
    private let limitedNetworks: NetworkSet

    package init(_ settings: RelaySettings) {
        routes = settings.routes
        aliases = AliasTable(settings)
        postmaster = settings.postmaster
        abuse = settings.abuse ?? settings.postmaster
        machineNames = settings.machineNames
        (provider, reportDomains) = (settings.provider, settings.reportDomains)
        networks = settings.networks
        sharedNetworks = settings.sharedNetworks
        fingerprints = Set(settings.certificateFingerprints.map(Self.plainFingerprint))
        certificateNames = Set(settings.certificateNames.map { Domain($0).name })
        (accounts, sendsAsAliases) = (settings.accounts, settings.sendsAsAliases)
        customers = settings.customers
        domains = settings.domains
        (networkSenders, limitedNetworks) = (
            settings.networkSenders, NetworkSet(settings.networkSenders.keys)
        )
        (rewriting, archive, routeChoice) = (settings.rewriting, settings.archive, settings.routeChoice)
        changesHeaders = settings.rewriting.changesHeaders
        rewritesRecipients =
            settings.rewriting.changesRecipients
            || settings.relayDomains.contains { !$0.aliases.isEmpty || $0.aliasOf != nil }
        plansEnvelopes =
            settings.rewriting.changesSenders || !settings.archive.isEmpty
            || !settings.routes.senderRoutes.isEmpty
    }

    var changesRecipients: Bool { rewritesRecipients || hasCustomers }

    /// The client's own right to send anywhere, if it has one.
    package func right(of client: ClientIdentity) -> Right? {
        if let account = client.account { return .account(account) }
        if let network = network(of: client, in: networks) { return .network(network) }
        return certificateRight(of: client)
    }

    /// Nil for a client whose address only its proxy knew, even where all the world is listed.
    private func network(of client: ClientIdentity, in set: NetworkSet) -> Network? {
        client.address == ConnectionFacts.unknownClient ? nil : set.network(containing: client.address)
    }

    private func certificateRight(of client: ClientIdentity) -> Right? {
        if let fingerprint = client.certificateFingerprint,
            fingerprints.contains(Self.plainFingerprint(fingerprint))
        {
            return .certificate(fingerprint)
        }
        guard !certificateNames.isEmpty else { return nil }
        return client.certificateNames.first { certificateNames.contains(Domain($0).name) }.map(
            Right.certificate)
    }

    /// Whether a domain is one that we take mail for, and is proved.
    package func isRelayDomain(_ domain: Domain) -> Bool { domains.isOwn(domain) }

    // MARK: MAIL

    /// Whether this client may send as `sender` here. nil: yes.
    package func senderDecision(_ sender: ReversePath, client: ClientIdentity) -> Reply? {
        switch client.listener {
        case .mx:
            break
        case .submission:
            // RFC 6409 §4.3: who submits has shown who he is.
            if client.account == nil && certificateRight(of: client) == nil {
                return Replies.authenticationRequired
            }
        case .inside:
            if right(of: client) == nil
                && !sharedNetworks.contains(where: { network(of: client, in: $0.networks) != nil })
            {
                return Replies.notInside
            }
        }
        // The return path belongs to nobody. Intake checks the address in From instead.
        let owned = provider.isReturnPath(sender) ? nil : sender.mailbox
        if let scope = networkScope(of: client), owned.map(scope.allows) == false {
            return Replies.notThisNetwork
        }
        guard let account = client.account else { return nil }
        guard let scope = client.senders ?? scope(of: account), !scope.isEmpty else {
            return Replies.noSenders
        }
        if owned.map({ allows($0, by: scope) }) ?? true { return nil }
        return (client.senders ?? listedScope(of: account)) == nil
            ? Replies.noSenders : Replies.notYourAddress
    }

    /// The senders of a client that may relay without a login. Nil if its network has no limit.
    package func networkScope(of client: ClientIdentity) -> SenderScope? {
        guard !networkSenders.isEmpty, client.account == nil, right(of: client) != nil else { return nil }
        return network(of: client, in: limitedNetworks).flatMap { networkSenders[$0] }
    }

    /// What an account may write as sender or author (RFC 6409 §6.1).
    func scope(of account: String) -> SenderScope? {
        listedScope(of: account) ?? (account.utf8.contains(0x40) ? SenderScope([account]) : nil)
    }

    private func listedScope(of account: String) -> SenderScope? {
        accounts[account] ?? customers?.account(account)?.senders
    }

    // MARK: RCPT

    /// Resolves the address into its paths, and applies all checks to them.
    ///
    /// - Parameter answers: whether the addresses of earlier `lookUp` results exist.
    package func recipientDecision(
        _ recipient: RecipientCommand, sender: ReversePath, client: ClientIdentity,
        answers: [Mailbox: Bool] = [:], context: RecipientContext = RecipientContext()
    ) -> RecipientDecision {
        let decision = uncheckedDecision(
            recipient, sender: sender, client: client, answers: answers, context: context)
        guard case .accept(let acceptance) = decision else { return decision }
        let checks = PathChecks(acceptance, sender: sender, context, self)
        return checks.refusal.map(RecipientDecision.refuse) ?? .accept(checks.acceptance)
    }

    /// The decision before `PathChecks`.
    func uncheckedDecision(
        _ recipient: RecipientCommand, sender: ReversePath, client: ClientIdentity, answers: [Mailbox: Bool],
        context: RecipientContext
    ) -> RecipientDecision {
        if AddressTrick.hasControls(recipient.rawPath) { return .refuse(Replies.badAddress) }
        var request = RecipientRequest(
            command: recipient, sender: sender, client: client, right: right(of: client), answers: answers,
            context: context)
        if request.right != nil {
            request.context.sender = context.sender ?? owner(of: client, sender: sender)
        }
        if let decision = srsDecision(request) { return decision }
        let domain = domains.domain(recipient.mailbox.domain)
        // A client in a shared network may be ours, and then an unproved domain must not get its mail.
        let isShared = domain?.claimant != nil && sharedRight(of: client, sender: sender) != nil
        let last = request.context.sender ?? (isShared ? .provider : nil)
        return decision(at: end(at: recipient.mailbox, in: domain, after: last), in: domain, request)
    }

    func decision(
        at end: Resolution.End, in domain: RelayDomain?, _ request: RecipientRequest
    ) -> RecipientDecision {
        let (mailbox, start) = (end.address, Resolution(end, from: request.context.sender, self))
        if changesRecipients, let decision = rewrittenDecision(start, request) { return decision }
        if mailbox.domain.name.isEmpty { return roleDecision(start, request) ?? .refuse(Replies.badAddress) }
        if let directory = domain?.recipients, !end.isUnproved {
            return ownDecision(start, request, directory: directory)
        }
        if aliases.isOwnHost(mailbox.domain) { return hostDecision(start, request) }
        if reportDomains.contains(mailbox.domain), routes.configuredRoute(for: mailbox.domain) == nil,
            Self.trick(in: request.command) == nil, let decision = roleDecision(start, request)
        {
            return decision
        }
        if request.client.listener != .mx, let right = request.right,
            let readers = readers(atMachine: mailbox)
        {
            return accept(start, for: readers, right, request)
        }
        return foreignDecision(start, request)
    }

    /// The targets of an alias at one of the machine's names. Nil for other addresses, which are routed as usual.
    private func readers(atMachine mailbox: Mailbox) -> [Mailbox]? {
        let domain = mailbox.domain
        guard machineNames.contains(domain), !aliases.isOwnHost(domain), !isRelayDomain(domain),
            routes.configuredRoute(for: domain) == nil
        else { return nil }
        // A name with a dot may have mailboxes elsewhere, so `*` does not apply to it.
        let readers = aliases.readers(of: mailbox.localPart, orOthers: !domain.name.utf8.contains(0x2E))
        return readers.isEmpty ? nil : readers
    }

    /// A name at this host, where nobody has a mailbox: a role, or an alias.
    ///
    /// Everybody may write to an alias, because what the machine's own users send is answered, and returned, to there;
    /// `*` is only for those who have a right of their own.
    private func hostDecision(_ start: Resolution, _ request: RecipientRequest) -> RecipientDecision {
        guard Self.trick(in: request.command).isHarmlessHere else {
            return .refuse(Replies.noSuchRecipient)
        }
        if let decision = roleDecision(start, request) { return decision }
        let readers = aliases.readers(of: request.command.mailbox.localPart, orOthers: request.right != nil)
        return readers.isEmpty
            ? .refuse(Replies.noSuchRecipient) : accept(start, for: readers, request.right ?? .alias, request)
    }

    /// Who reads the reports about a message of this sender: the postmaster for users of this machine whom no alias
    /// leads anywhere, because their mail would come back here. Never none.
    package func reportReaders(of sender: Mailbox) -> [Mailbox] {
        let readers = (readers(atMachine: sender) ?? [sender]).flatMap(finalRecipients)
        return readers.allSatisfy(isLost) ? finalRecipients(of: postmaster) : readers
    }

    /// Whether mail for the address would come back to this host.
    func isLost(_ mailbox: Mailbox) -> Bool {
        aliases.isDeadEnd(mailbox) && routes.configuredRoute(for: mailbox.domain) == nil
    }

    /// A recipient in one of our domains.
    private func ownDecision(
        _ start: Resolution, _ request: RecipientRequest, directory: RecipientDirectory
    ) -> RecipientDecision {
        let mailbox = request.command.mailbox
        let match: RecipientSet.Match? =
            if case .listed(let set) = directory { set.match(mailbox.localPart) } else { nil }
        // Who plainly exists is taken however strange the name; a source route is not plain.
        let isPlainMatch = match == .exact && request.command.rawPath.first != 0x40
        let right = request.right
        if right == nil && !isPlainMatch && Self.trick(in: request.command) != nil {
            return .refuse(Replies.relayDenied)
        }
        let paths = start.paths
        if case .refuse(let reply)? = routeTable(for: paths[0], request).configuredRoute(for: mailbox.domain)
        {
            return .refuse(reply)
        }
        var exists = match != RecipientSet.Match.none
        if case .external(let source) = directory {
            guard let answer = request.exists(mailbox, source: source) else {
                return .lookUp(mailbox, source: source)
            }
            exists = answer
        }
        if exists { return .accept(Acceptance(right: right ?? .destination, paths: paths)) }
        if aliases.isOwnHost(mailbox.domain) {
            let decision = hostDecision(start, request)
            if decision != .refuse(Replies.noSuchRecipient) { return decision }
        }
        return unlistedDecision(start, request)
    }

    /// A recipient elsewhere: only for those who have a right.
    private func foreignDecision(_ start: Resolution, _ request: RecipientRequest) -> RecipientDecision {
        let paths = start.paths
        if let right = request.right {
            return unroutable(paths[0], request).map(RecipientDecision.refuse)
                ?? .accept(Acceptance(right: right, paths: paths))
        }
        guard let shared = sharedRight(of: request.client, sender: request.sender),
            Self.trick(in: request.command) == nil
        else {
            return .refuse(Replies.relayDenied)
        }
        return unroutable(paths[0], request).map(RecipientDecision.refuse)
            ?? .accept(Acceptance(provisional: shared, paths: paths))
    }

    private func routeTable(for path: RecipientPath, _ request: RecipientRequest) -> RouteTable {
        guard plansEnvelopes else { return routeTable(for: path, chosen: nil) }
        let (client, sender) = (request.client, request.sender)
        let mayRelay =
            right(of: client) != nil
            || (sharedRight(of: client, sender: sender) != nil
                && !isRelayDomain(request.command.mailbox.domain))
        return routeTable(for: path, chosen: senderRoute(of: rewritten(sender), client, mayRelay: mayRelay))
    }

    /// The refusal of a target that mail cannot reach, whatever rights the client has.
    func unroutable(_ path: RecipientPath, _ request: RecipientRequest) -> Reply? {
        let (domain, routes, listener) = (
            path.target.domain, routeTable(for: path, request), request.client.listener
        )
        if let route = routes.configuredRoute(for: domain) {
            if case .refuse(let reply) = route { return reply }
            return nil
        }
        if case .refuse(let reply) = routes.defaultRoute, !awaitsHeader(path, request) { return reply }
        guard !domain.isLiteral else { return nil }
        // RFC 6409 §4.2: submitted domains are fully qualified, also where a smarthost would get the message.
        if listener == .submission, !domain.name.utf8.contains(0x2E) { return Replies.badDomain }
        guard case .mx = routes.defaultRoute else { return nil }
        // DNS cannot lead a single label or `127.0.0.1` without brackets anywhere.
        guard let dot = domain.name.utf8.lastIndex(of: 0x2E) else { return Replies.badDomain }
        let top = domain.name.utf8[dot...].dropFirst()
        let isNumber = top.allSatisfy { $0 >= 0x30 && $0 <= 0x39 }
        return isNumber || domain.aLabel == nil ? Replies.badDomain : nil
    }

    /// A final dot hides nothing: what is sent on has none.
    static func trick(in recipient: RecipientCommand) -> AddressTrick? {
        let trick = AddressTrick.find(in: recipient.rawPath)
        return trick == .finalDot ? nil : trick
    }

    /// Who reads a role address, or nil for an ordinary one.
    func role(of mailbox: Mailbox) -> Mailbox? {
        switch RecipientSet.canonical(mailbox.localPart) {
        case "postmaster": postmaster
        case "abuse": mailbox.domain.name.isEmpty ? nil : abuse
        default: nil
        }
    }

    func readsRole(_ mailbox: Mailbox) -> Bool { mailbox == postmaster || mailbox == abuse }

    private static func plainFingerprint(_ text: String) -> String {
        Domain(text.filter { $0 != ":" }).name
    }

    func sharedRight(of client: ClientIdentity, sender: ReversePath) -> SharedRight? {
        let candidates = sharedNetworks.filter { network(of: client, in: $0.networks) != nil }
        return candidates.isEmpty ? nil : SharedRight(candidates: candidates, sender: sender)
    }

    /// What clients hear; one text for each reason, so that it tells nothing about others.
    package enum Replies {
        package static let relayDenied = Reply(550, EnhancedStatus(5, 7, 1), "Relay access denied")
        package static let noSuchRecipient = Reply(550, EnhancedStatus(5, 1, 1), "No such recipient here")
        package static let blocked = Reply(
            550, EnhancedStatus(5, 7, 1), "The recipient has blocked this sender")
        package static let cannotReceive = Reply(
            550, EnhancedStatus(5, 2, 1), "This recipient cannot receive mail")
        package static let cannotReceiveNow = Reply(
            450, EnhancedStatus(4, 2, 1), "This recipient cannot receive mail now, try again later")
        package static let srsForged = Reply(550, EnhancedStatus(5, 1, 1), "This SRS address is not valid")
        package static let srsExpired = Reply(550, EnhancedStatus(5, 1, 1), "This SRS address has expired")
        package static let badDomain = Reply(550, EnhancedStatus(5, 1, 2), "No such domain")
        package static let badAddress = Reply(553, EnhancedStatus(5, 1, 3), "Bad recipient address")
        package static let notYourAddress = Reply(
            553, EnhancedStatus(5, 7, 1), "Sender address not owned by this account")
        package static let notThisNetwork = Reply(
            553, EnhancedStatus(5, 7, 1), "Sender address not allowed for this network")
        package static let authorNotThisNetwork = Reply(
            550, EnhancedStatus(5, 7, 1), "From address not allowed for this network")
        package static let badAlias = Reply(451, EnhancedStatus(4, 6, 0), "Alias expansion error")
        package static let noSenders = Reply(
            553, EnhancedStatus(5, 7, 1),
            "Sender address not owned by this account: no senders are listed for this login")
        package static let notYourName = Reply(
            550, EnhancedStatus(5, 7, 1), "From does not name this account")
        package static let authenticationRequired = Reply(
            530, EnhancedStatus(5, 7, 0), "Authentication required")
        package static let notInside = Reply(
            550, EnhancedStatus(5, 7, 1), "Not for this network: the client address is not in relay.networks")
    }
}

extension AddressTrick? {
    /// Our own literal is the one form that names us rightly.
    fileprivate var isHarmlessHere: Bool { self == nil || self == .literal }
}
