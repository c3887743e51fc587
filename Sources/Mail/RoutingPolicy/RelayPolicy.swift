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

    private let postmaster: Mailbox
    private let abuse: Mailbox
    private let machineNames: Set<Domain>
    private let networks: NetworkSet
    private let sharedNetworks: [SharedNetwork]
    private let fingerprints: Set<String>
    private let certificateNames: Set<String>
    private let accounts: [String: SenderScope]
    private let domains: DomainTable<RecipientDirectory>

    package init(_ settings: RelaySettings) {
        routes = settings.routes
        aliases = AliasTable(settings)
        postmaster = settings.postmaster
        abuse = settings.abuse ?? settings.postmaster
        machineNames = settings.machineNames
        networks = settings.networks
        sharedNetworks = settings.sharedNetworks
        fingerprints = Set(settings.certificateFingerprints.map(Self.plainFingerprint))
        certificateNames = Set(settings.certificateNames.map { Domain($0).name })
        accounts = settings.accounts
        var domains = DomainTable<RecipientDirectory>()
        for domain in settings.relayDomains { domains.insert(domain.recipients, for: domain.pattern) }
        self.domains = domains
    }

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

    /// Whether a domain is one that we take mail for.
    package func isRelayDomain(_ domain: Domain) -> Bool { domains.value(for: domain) != nil }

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
        guard let account = client.account else { return nil }
        guard let scope = scope(of: account), !scope.isEmpty else { return Replies.noSenders }
        if sender.mailbox.map(scope.allows) ?? true { return nil }
        return accounts[account] == nil ? Replies.noSenders : Replies.notYourAddress
    }

    /// Whether an account may write `mailbox` as sender or author (RFC 6409 §6.1).
    package func mayAccount(_ account: String, sendAs mailbox: Mailbox) -> Bool {
        scope(of: account)?.allows(mailbox) == true
    }

    private func scope(of account: String) -> SenderScope? {
        accounts[account] ?? (account.utf8.contains(0x40) ? SenderScope([account]) : nil)
    }

    /// Whether an account may write whatever it likes there.
    func mayAccountBeAnybody(_ account: String) -> Bool { accounts[account]?.isUnlimited == true }

    // MARK: RCPT

    package func recipientDecision(
        _ recipient: RecipientCommand, sender: ReversePath, client: ClientIdentity
    ) -> RecipientDecision {
        let mailbox = recipient.mailbox
        if AddressTrick.hasControls(recipient.rawPath) { return .refuse(Replies.badAddress) }
        if mailbox.domain.name.isEmpty {
            guard role(of: mailbox) != nil else { return .refuse(Replies.badAddress) }
            return accept(reader: postmaster)
        }
        if let directory = domains.value(for: mailbox.domain) {
            return ownDecision(recipient, directory: directory, client: client)
        }
        if aliases.isOwnHost(mailbox.domain) { return hostDecision(recipient, client: client) }
        if client.listener != .mx, let readers = readers(atMachine: mailbox), let right = right(of: client) {
            return .acceptAlias(right, readers: readers)
        }
        return foreignDecision(recipient, sender: sender, client: client)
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
    private func hostDecision(_ recipient: RecipientCommand, client: ClientIdentity) -> RecipientDecision {
        let mailbox = recipient.mailbox
        guard Self.trick(in: recipient).isHarmlessHere else {
            return .refuse(Replies.noSuchRecipient)
        }
        if let reader = role(of: mailbox) { return accept(reader: reader) }
        let right = right(of: client)
        let readers = aliases.readers(of: mailbox.localPart, orOthers: right != nil)
        return readers.isEmpty
            ? .refuse(Replies.noSuchRecipient) : .acceptAlias(right ?? .alias, readers: readers)
    }

    /// Who reads the reports about a message of this sender: the postmaster for users of this machine whom no alias
    /// leads anywhere, because their mail would come back here. Never none.
    package func reportReaders(of sender: Mailbox) -> [Mailbox] {
        if let readers = readers(atMachine: sender) { return readers }
        let isLost = aliases.isDeadEnd(sender) && routes.configuredRoute(for: sender.domain) == nil
        return aliases.readers(of: isLost ? postmaster : sender)
    }

    /// Who reads a role address may be a name at this host in turn.
    private func accept(reader: Mailbox) -> RecipientDecision {
        let readers = aliases.readers(of: reader)
        return readers == [reader]
            ? .accept(.role, mailbox: reader) : .acceptAlias(.role, readers: readers)
    }

    /// A recipient in one of our domains.
    private func ownDecision(
        _ recipient: RecipientCommand, directory: RecipientDirectory, client: ClientIdentity
    ) -> RecipientDecision {
        let mailbox = recipient.mailbox
        let match: RecipientSet.Match? =
            if case .listed(let set) = directory { set.match(mailbox.localPart) } else { nil }
        // Who plainly exists is taken however strange the name; a source route is not plain.
        let isPlainMatch = match == .exact && recipient.rawPath.first != 0x40
        let right = right(of: client)
        if right == nil && !isPlainMatch && Self.trick(in: recipient) != nil {
            return .refuse(Replies.relayDenied)
        }
        if case .refuse(let reply)? = routes.configuredRoute(for: mailbox.domain) { return .refuse(reply) }
        if match == RecipientSet.Match.none {
            if aliases.isOwnHost(mailbox.domain) { return hostDecision(recipient, client: client) }
            guard let reader = role(of: mailbox) else { return .refuse(Replies.noSuchRecipient) }
            return accept(reader: reader)
        }
        return .accept(right ?? .destination, mailbox: mailbox)
    }

    /// A recipient elsewhere: only for those who have a right.
    private func foreignDecision(
        _ recipient: RecipientCommand, sender: ReversePath, client: ClientIdentity
    ) -> RecipientDecision {
        let mailbox = recipient.mailbox
        if let right = right(of: client) {
            return unroutable(mailbox.domain, on: client.listener).map(RecipientDecision.refuse)
                ?? .accept(right, mailbox: mailbox)
        }
        guard let shared = sharedRight(of: client, sender: sender),
            Self.trick(in: recipient) == nil
        else {
            return .refuse(Replies.relayDenied)
        }
        return unroutable(mailbox.domain, on: client.listener).map(RecipientDecision.refuse)
            ?? .acceptProvisionally(shared, mailbox: mailbox)
    }

    /// The refusal of a domain that mail cannot reach, whatever rights the client has.
    private func unroutable(_ domain: Domain, on listener: ClientIdentity.ListenerKind) -> Reply? {
        if let route = routes.configuredRoute(for: domain) {
            if case .refuse(let reply) = route { return reply }
            return nil
        }
        if case .refuse(let reply) = routes.defaultRoute { return reply }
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
    private static func trick(in recipient: RecipientCommand) -> AddressTrick? {
        let trick = AddressTrick.find(in: recipient.rawPath)
        return trick == .finalDot ? nil : trick
    }

    /// Who reads a role address, or nil for an ordinary one.
    private func role(of mailbox: Mailbox) -> Mailbox? {
        switch RecipientSet.canonical(mailbox.localPart) {
        case "postmaster": postmaster
        case "abuse": mailbox.domain.name.isEmpty ? nil : abuse
        default: nil
        }
    }

    private static func plainFingerprint(_ text: String) -> String {
        Domain(text.filter { $0 != ":" }).name
    }

    private func sharedRight(of client: ClientIdentity, sender: ReversePath) -> SharedRight? {
        let candidates = sharedNetworks.filter { network(of: client, in: $0.networks) != nil }
        return candidates.isEmpty ? nil : SharedRight(candidates: candidates, sender: sender)
    }

    /// What clients hear; one text for each reason, so that it tells nothing about others.
    package enum Replies {
        package static let relayDenied = Reply(550, EnhancedStatus(5, 7, 1), "Relay access denied")
        package static let noSuchRecipient = Reply(550, EnhancedStatus(5, 1, 1), "No such recipient here")
        package static let badDomain = Reply(550, EnhancedStatus(5, 1, 2), "No such domain")
        package static let badAddress = Reply(553, EnhancedStatus(5, 1, 3), "Bad recipient address")
        package static let notYourAddress = Reply(
            553, EnhancedStatus(5, 7, 1), "Sender address not owned by this account")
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
