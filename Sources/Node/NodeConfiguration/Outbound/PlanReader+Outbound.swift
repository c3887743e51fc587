import Cryptography
import CustomerObjects
import MailAuthentication
import MailValues
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import SourceWatch
import TransportSecurity

extension PlanReader {
    func addKeys(to objects: inout FileObjects) {
        let path = configuration.dkimDirectory
        guard !path.isEmpty else { return }
        let (entries, problems) = DKIMKeyFolder(path).read()
        let start = self.problems.all.count
        for problem in problems { note(.error, "dkim.directory", problem) }
        self.problems.tolerateKeyProblems(from: start)
        for folder in problems.isEmpty ? DKIMKeyFolder(path).directoriesWithoutKey(beside: entries) : [] {
            note(
                .warning, "dkim.directory",
                "\(folder) has no key, so this domain's mail is not signed; it needs a file SELECTOR.key")
        }
        if !entries.contains(where: { $0.use == .active }), problems.isEmpty,
            configuration.isGiven("dkim.directory")
        {
            note(
                .warning, "dkim.directory",
                "\(path) has no key, so no mail is signed; run `chappe dkim new DOMAIN`")
        }
        for entry in entries {
            objects.add(entry.key, use: entry.use.word, origin: ObjectOrigin(file: entry.path))
        }
    }

    func security(signer: DKIMSigner) -> TransportSecuritySettings {
        checkProviderKeys(signer: signer)
        let security = configuration.delivery.security
        if let sender = security.reportSender, signer.keys(for: sender.domain).isEmpty {
            note(
                .warning, "delivery.tls-reports.from",
                "recipients ignore reports without a DKIM signature; run `chappe dkim new \(sender.domain)`")
        }
        if !security.daneOnly.isEmpty, configuration.dns.trustAnchorFile == nil {
            note(
                .error, "delivery.tls-policies.require-dane",
                "DANE needs DNSSEC; remove `dns.trust-anchor: none`")
        }
        return security
    }

    /// This node's addresses and pools in the file. It also checks the logins at the proxies.
    func pools(logins: [String: DialTarget.Credentials]) -> SourcePools {
        let pools = configuration.outbound.sources.pools(on: configuration.hostname)
        for (address, terms) in configuration.directory.sources {
            guard let name = terms.login, logins[name]?.suitsProxy != true else { continue }
            // A stored object must not keep the node from starting.
            note(
                configuration.outbound.sources.addresses[address] == nil ? .warning : .error,
                "credentials.\(name)",
                "the SOCKS5 proxy of \(address) needs this login, with at most 255 bytes for the user and the password"
            )
        }
        warn(about: pools)
        let names = Set(configuration.sources.pools.keys).union([SourcePools.defaultName])
        for tenant in configuration.objects.records(of: .tenant) {
            guard let pool = tenant.fields.text("pool"), !names.contains(pool) else { continue }
            note(
                .warning, "tenants.\(tenant.name).pool",
                "unless a stored source address has the pool `\(pool)`, its mail uses `default`")
        }
        return pools
    }

    private func warn(about pools: SourcePools) {
        for (name, pool) in configuration.sources.pools.sorted(by: { $0.key < $1.key })
        where pools.pools[name] != nil && !pool.weights.keys.contains(where: \.isV4) {
            note(
                .warning, "outbound.pools.\(name)",
                pool.weights.isEmpty
                    ? "has no address, so its mail would wait"
                    : "has no IPv4 address, so its mail to hosts without IPv6 would wait")
        }
        guard pools.pools[SourcePools.defaultName] == nil else { return }
        for case let address? in [configuration.delivery.sourceV4, configuration.delivery.sourceV6]
        where pools.sources.contains(where: { $1.local ?? $0 == address }) {
            note(
                .warning, "outbound.pools",
                "mail without a pool would leave from \(address) even while it is listed; define the pool `default`"
            )
        }
    }

    /// Account names get the form that a login has.
    func poolChoice(accounts: [Account]) -> PoolChoice? {
        var choice = configuration.outbound.choice
        choice.poolOfDomain = configuration.directory.pool(of:)
        choice.claimant = configuration.directory.claimant(of:)
        let known = Set(accounts.map(\.name.text))
        func prepared(_ name: String) -> String {
            let text = name.hasPrefix("certificate:") ? name : PreparedName(name)?.text ?? name
            if !known.contains(text), !name.hasPrefix("certificate:"),
                !configuration.authentication.hasOtherUsers, configuration.directory.account(text) == nil
            {
                note(.warning, "outbound", "there is no account `\(name)`; see `chappe account ls`")
            }
            return text
        }
        choice.accounts = Dictionary(choice.accounts.map { (prepared($0), $1) }) { first, _ in first }
        choice.headerAccounts = Set(choice.headerAccounts.map(prepared))
        return choice
    }
}
