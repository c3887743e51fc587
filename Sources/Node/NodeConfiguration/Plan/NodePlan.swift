package import Bounces
import Cryptography
package import CustomerObjects
import DNSRecords
package import DNSResolution
import FilterValues
package import HostSystem
package import Intake
package import MailAuthentication
package import MailValues
import MessageFormat
package import OAuth
package import Pacing
import QueueEngine
package import QueueStorage
package import RoutingPolicy
package import SMTPProtocol
package import SMTPTransport
package import SourceAddresses
package import SourceWatch
import Timers
package import TransportSecurity

/// The settings of each part of the node, derived from a configuration before any part is changed.
///
/// A reload builds a complete plan first, so it applies either all changes or none.
package struct NodePlan: Sendable {
    package struct Listener: Sendable {
        package var configuration: ListenerConfiguration
        package var session: SessionSettings
        package var tls: TLSServerContext?
    }

    /// What delivery needs from files and interfaces. The node adds the rest, so that this target need not import it.
    package struct Outbound: Sendable {
        package let listenerAddresses: Set<IPAddress>
        package let credentials: [String: DialTarget.Credentials]
        package let grants: [String: TokenGrant]
        package var pools: SourcePools
        package let signer: DKIMSigner
        let changes: ChangePolicy?
        package let senderRewriting: SenderRewriting?
        package let security: TransportSecuritySettings
        package let replies: (catalogue: ReplyCatalogue, pace: PaceSettings, providers: [String: String])
    }

    package var configuration: Configuration
    package var listeners: [Listener]
    package var intake: IntakePolicy
    package var outbound: Outbound
    package var accounts: AccountTable
    package var clientTLS: TLSClientContext
    package var clientCertificate: ClientCertificate?
    package var bounces: BounceSettings
    /// Nil unless the web page uses TLS.
    package var webTLS: TLSServerContext?
    package var openID: OpenIDSettings?
    /// Those of the configuration, and the source addresses that are objects.
    package var sources: SourceSettings

    /// Warnings about the files that the configuration names.
    package let warnings: [ConfigurationProblem]

    /// - Parameter path: the configuration file, for error messages.
    package init(
        _ configuration: Configuration, path: String, customers: CustomerDirectory? = nil
    ) throws(ConfigurationError) {
        var configuration = configuration
        var reader = PlanReader(configuration: configuration)
        reader.judgeUser()
        reader.judgeAdminGroup()
        let accounts = reader.addAccounts(to: &configuration.objects)
        reader.addTokens(to: &configuration.objects, stored: customers?.stored)
        reader.addKeys(to: &configuration.objects)
        configuration.attach(to: customers)
        reader.configuration = configuration
        reader.judgeDomains()
        RuleConfiguration.check(reader)
        FilterConfiguration.checkThresholds(reader)
        let identities = reader.identities(now: WallClock.now())
        let listeners = Self.listeners(reader, identities)
        webTLS = reader.webTLS(identities, accounts: accounts)
        openID = reader.openID()
        reader.judgeLoginDirectory()
        let outbound = Self.outbound(reader)
        let clientTLS = Self.clientTLS(reader)
        clientCertificate = Self.clientCertificate(reader, identities)
        let pools = reader.poolChoice(accounts: accounts)
        bounces = reader.bounces()
        bounces.replies = outbound.replies.catalogue
        guard !reader.problems.hasErrors, let clientTLS else {
            throw ConfigurationError(path: path, problems: reader.problems.inOrder)
        }
        configuration.unusableKeys += reader.problems.unusableKeys
        self.configuration = configuration
        SharedSections.add(configuration.directory.fileKeys, to: &self.configuration.sharedSections)
        self.listeners = listeners
        intake = Self.intake(configuration, pools, outbound)
        self.outbound = outbound
        self.accounts = AccountTable(
            directory: configuration.directory, certificates: Self.certificateAccounts(configuration),
            iterations: accounts.map(\.verifier.iterations))
        self.clientTLS = clientTLS
        warnings = reader.problems.inOrder
        sources = configuration.outbound.sources
        addSourceObjects()
    }

    /// Reads the file and all files that it names. If the plan is nil, `problems` contains the errors.
    package static func examine(path: String) -> (plan: NodePlan?, problems: [ConfigurationProblem]) {
        examine { () throws(ConfigurationError) in try Configuration.load(path: path) }
    }

    package static func examine(
        customers: CustomerDirectory? = nil, _ load: () throws(ConfigurationError) -> Configuration
    ) -> (plan: NodePlan?, problems: [ConfigurationProblem]) {
        let configuration: Configuration
        do { configuration = try load() } catch { return (nil, error.problems) }
        do throws(ConfigurationError) {
            let plan = try NodePlan(configuration, path: "", customers: customers)
            return (plan, inOrder(configuration.warnings + plan.warnings))
        } catch {
            return (nil, inOrder(configuration.warnings + error.problems))
        }
    }

    /// Sorts by position in the file.
    private static func inOrder(_ problems: [ConfigurationProblem]) -> [ConfigurationProblem] {
        problems.sorted { ($0.line, $0.column) < ($1.line, $1.column) }
    }

    // MARK: Accounts

    /// Accounts for AUTH EXTERNAL, one for each certificate that may relay. Such an account may use any
    /// sender, because the certificate allows that even without AUTH.
    private static func certificateAccounts(_ configuration: Configuration) -> CertificateAccounts {
        var accounts = CertificateAccounts()
        for fingerprint in configuration.relay.certificateFingerprints {
            let plain = fingerprint.filter { $0 != ":" }.lowercased()
            accounts.byFingerprint[plain] = "certificate:\(plain)"
        }
        for name in configuration.relay.certificateNames { accounts.byName[name] = "certificate:\(name)" }
        return accounts
    }

    // MARK: Listeners

    private static func listeners(_ reader: PlanReader, _ identities: [TLSIdentity]) -> [Listener] {
        let configuration = reader.configuration
        var authorities: [UInt8]?
        if let file = configuration.tls.clientAuthoritiesFile {
            authorities = reader.take("tls.client-authorities", file: file) { try Self.authorities(file) }
        }
        // Each listener would report the same errors again.
        guard !reader.problems.hasErrors else { return [] }
        return configuration.listeners.enumerated().compactMap { number, each in
            reader.take("listeners[\(number)]") {
                let tls = each.tls == .none ? nil : try serverTLS(each, identities, authorities)
                return Listener(configuration: each, session: session(each, configuration), tls: tls)
            }
        }
    }

    private static func session(
        _ listener: ListenerConfiguration, _ configuration: Configuration
    ) -> SessionSettings {
        var options = SessionOptions(hostname: configuration.hostname)
        options.greetingText = listener.greeting
        options.tls = listener.tls
        options.requiresTLS = listener.requiresTLS
        options.offersRequireTLS = listener.offersRequireTLS && listener.tls != .none
        options.verp = listener.kind == .mx ? .understood : .offered
        options.offersScheduling = listener.kind != .mx  // RFC 4865 §4.2
        options.allowsClearAuthentication = listener.allowsClearAuthentication
        options.lineEnds = listener.lineEnds
        // Only own scripts and devices get this tolerance. From other clients it would allow SMTP smuggling.
        options.acceptsAnyHello = listener.kind == .inside
        options.takesLineFeeds = listener.kind == .inside && listener.lineEnds == .repair
        options.earlyTalkers = listener.earlyTalkers
        options.takesBareNames = listener.kind != .mx
        options.xclientPeers = listener.xclientPeers
        options.limits = listener.limits
        if listener.offersAuthentication {
            options.authenticationMechanisms = configuration.authentication.offeredMechanisms
        }
        if !listener.offersDSN { options.withheldExtensions.insert("DSN") }
        return SessionSettings(options)
    }

    private static func serverTLS(
        _ listener: ListenerConfiguration, _ identities: [TLSIdentity], _ authorities: [UInt8]?
    ) throws -> TLSServerContext? {
        guard !identities.isEmpty else { return nil }
        var settings = TLSServerSettings(identities: identities)
        settings.oldestVersion =
            switch listener.oldestTLS {
            case .v10: .v10
            case .v12: .v12
            case .v13: .v13
            }
        if listener.asksClientCertificate { settings.clientCertificates = .asked(authorities: authorities) }
        return try TLSServerContext(settings: settings)
    }

    /// Reads CA certificates, and checks that the TLS library accepts them.
    static func authorities(_ file: String) throws -> [UInt8] {
        let octets = try TextFile.read(file)
        _ = try TLSClientContext(settings: TLSClientSettings(authorities: .only(octets)))
        return octets
    }

    // MARK: Intake

    private static func intake(
        _ configuration: Configuration, _ pools: PoolChoice?,
        _ outbound: Outbound
    ) -> IntakePolicy {
        var relay = configuration.relay
        relay.sendsAsAliases = configuration.authentication.sendsAsAliases
        let certificates = certificateAccounts(configuration)
        for account in Array(certificates.byFingerprint.values) + Array(certificates.byName.values) {
            relay.accounts[account] = .unlimited
        }
        var limits = SessionCensus.Limits()
        limits.total = configuration.intake.sessions(within: .current, files: Privileges.descriptorLimit)
        if let perNetwork = configuration.intake.sessionsPerNetwork { limits.perNetwork = perNetwork }
        let serverName = configuration.filter.authentication.serverName ?? configuration.hostname
        var rules = HeaderRules(authenticationServiceIDs: [configuration.hostname.name, serverName.name])
        rules.limits.sectionOctets = configuration.intake.limits.headerOctets
        rules.controlField = pools?.header
        rules.recordsSubjects = configuration.admin.web.recordsSubjects
        rules.removesSpamFields = configuration.filter.mode == .on
        var listeners: [ListenerName: IntakePolicy.Listener] = [:]
        for listener in configuration.listeners {
            var policy = IntakePolicy.Listener(kind: listener.kind)
            policy.looksUpNames = listener.looksUpNames
            policy.xclientPeers = listener.xclientPeers
            policy.holdsMessages = listener.holdsMessages
            policy.authors = listener.authors
            policy.reputation = listener.reputation
            policy.verdicts = listener.verdicts
            listeners[listener.name] = policy
        }
        return IntakePolicy(
            hostname: configuration.hostname, postmaster: configuration.postmaster,
            relay: RelayPolicy(relay), listeners: listeners, headerRules: rules, sessionLimits: limits,
            slowing: configuration.gate.slowing, hopLimit: configuration.intake.hopLimit,
            judge: configuration.senderJudge, pools: pools,
            signer: outbound.signer, changes: outbound.changes, senderRewriting: outbound.senderRewriting,
            verpSenders: Set(configuration.delivery.verpSenders.map { $0.description.lowercased() }),
            lifetime: configuration.delivery.retry.lifetime)
    }

    // MARK: Delivery

    private static func outbound(_ reader: PlanReader) -> Outbound {
        let addresses = reader.listenerAddresses()
        let (credentials, grants) = reader.smarthostLogins()
        let (pools, signer) = (
            reader.pools(logins: credentials), DKIMSigner(source: reader.configuration.directory)
        )
        return Outbound(
            listenerAddresses: addresses, credentials: credentials, grants: grants, pools: pools,
            signer: signer,
            changes: reader.changePolicy(signer: signer),
            senderRewriting: reader.senderRewriting(signer: signer),
            security: reader.security(signer: signer),
            replies: reader.replies())
    }

    private static func clientCertificate(
        _ reader: PlanReader, _ identities: [TLSIdentity]
    ) -> ClientCertificate? {
        let (tls, hostname) = (reader.configuration.tls, reader.configuration.hostname)
        guard !tls.clientCertificateHosts.isEmpty, !reader.problems.hasErrors else { return nil }
        guard
            let identity = identities.first(where: { $0.doubtAboutName(hostname) == nil }) ?? identities.first
        else {
            reader.note(.error, "tls.present-to", "needs a certificate; add one to `tls.certificates`")
            return nil
        }
        var hosts = DomainTable<Bool>()
        for pattern in tls.clientCertificateHosts { hosts.insert(true, for: pattern) }
        guard let context = clientTLS(reader, identity: identity) else { return nil }
        return ClientCertificate(context: context) { [hosts] in hosts.value(for: Domain($0)) != nil }
    }

    private static func clientTLS(_ reader: PlanReader, identity: TLSIdentity? = nil) -> TLSClientContext? {
        let file = reader.configuration.tls.serverAuthoritiesFile
        return reader.take(identity == nil ? "tls.server-authorities" : "tls.present-to", file: file) {
            var settings = TLSClientSettings(identity: identity)
            if let file { settings.authorities = .only(try TextFile.read(file)) }
            return try TLSClientContext(settings: settings)
        }
    }

    // MARK: Settings that apply only at start

    package static func resolver(_ configuration: DNSConfiguration, threads: Int = 1) -> ResolverSettings {
        func server(_ endpoint: SocketEndpoint) -> ResolverSettings.Server {
            ResolverSettings.Server(endpoint.address, port: endpoint.port)
        }
        var settings = ResolverSettings()
        if !configuration.forwarders.isEmpty {
            settings.mode = .forward(configuration.forwarders.map(server))
        }
        settings.stubZones = configuration.stubZones.map {
            ResolverSettings.StubZone(name: $0.key.name, servers: $0.value.map(server))
        }
        for (name, addresses) in configuration.hosts {
            for address in addresses { settings.hosts.insert(name.name, address) }
        }
        settings.trustAnchor = configuration.trustAnchorFile.map { .file($0) } ?? .none
        settings.threadCount = threads
        settings.limits.promptLookups =
            configuration.lookupsInFlight
            ?? max(settings.limits.promptLookups, threads * ResolverLimits.promptLookupsPerThread)
        return settings
    }

    package static func store(
        _ configuration: QueueConfiguration, memory: MemoryLimit = .current
    ) -> StoreOptions {
        var options = StoreOptions()
        options.createsNewestFormat = true
        options.backgroundThreads = Cores.usable.storeThreads
        if let octets = configuration.ledgerOctets { options.ledgerOctets = octets }
        options.ledgerDiskPercent = configuration.ledgerDiskPercent
        if let age = configuration.ledgerAge { options.ledgerAge = age }
        if let octets = configuration.logOctets { options.logOctetsLargest = octets }
        options.contentBufferOctets = memory.budget(
            configuration.contentBufferOctets, default: options.contentBufferOctets)
        options.smallBufferOctets = memory.budget(default: options.smallBufferOctets)
        if let octets = configuration.blockCacheOctets { options.blockCacheOctets = octets }
        return options
    }
}

extension Configuration {
    /// Nil if the sender checks are disabled.
    package var senderJudge: MailAuthenticationJudge? {
        MailAuthenticationJudge(filter.authentication, hostname: hostname) { limit, checks in
            // Crafted signatures take milliseconds to check, which is too long for an event loop.
            await withTaskExecutorPreference(globalConcurrentExecutor) {
                let results = await DNSOverload.outlast { await Timeout.run(within: limit, checks) }
                return results.isOverloaded ? nil : results.value
            }
        }
    }
}
