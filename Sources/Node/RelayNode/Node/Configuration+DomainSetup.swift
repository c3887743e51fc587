import CustomerObjects
import CustomerService
import DNSRecords
import FilterPolicy
import FilterValues
import MailValues
import NodeConfiguration
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import SourceWatch

/// What the page of a domain tells a customer.
extension Configuration {
    var memberEndpoints: MemberEndpoints {
        let names = (admin.web.mailHosts.isEmpty ? [hostname] : admin.web.mailHosts).map(\.name)
        var own = MemberEndpoints()
        if listeners.contains(where: { $0.kind == .mx }) { own.exchanges = names }
        for listener in listeners where listener.kind == .submission && !listener.isHTTP {
            let tls = listener.tls == .implicit ? "implicit" : listener.tls == .startTLS ? "starttls" : "none"
            for endpoint in listener.endpoints {
                own.submission += names.map { SubmissionPort(host: $0, port: Int(endpoint.port), tls: tls) }
            }
        }
        guard sendsDirectly else { return own }
        let fixed = [delivery.sourceV4, delivery.sourceV6].compactMap { $0 }.filter(\.isPubliclyDialable)
        own.senders = fixed.map(\.description) + (fixed.count == 2 ? [] : [hostname.name])
        return own
    }

    var domainSetup: DomainSetup {
        var setup = DomainSetup()
        let thresholds = filter.thresholdsInPoints.incoming
        setup.defaults.tagAt = thresholds.points(for: .tag)
        setup.defaults.quarantineAt = thresholds.points(for: .quarantine)
        setup.defaults.rejectAt = thresholds.points(for: .reject)
        setup.defaults.language = filter.quarantine.digest.language.rawValue
        setup.spfInclude = admin.web.spfInclude?.name
        if sendsDirectly { setup.pools = { pools(of: $0) } }
        return setup
    }

    private var sendsDirectly: Bool { if case .mx = relay.routes.defaultRoute { true } else { false } }

    /// The addresses of other pools may be those of another customer.
    private func pools(of domain: Domain) -> [[IPAddress]] {
        let (all, choice, tenant) = (sources.pools, outbound.choice, directory.tenant(of: domain))
        let own = choice.senderDomains.value(for: domain) ?? directory.pool(of: domain)
        var names = own.map { [$0] } ?? [PoolChoice.defaultName] + choice.listeners.values
        names += tenant.flatMap { directory.record(.tenant, $0) }?.fields.list("pools") ?? []
        names += choice.accounts.filter { directory.record(.account, $0.key)?.tenant == tenant }.values
        return names.map { name in
            (all[name] ?? all[PoolChoice.defaultName])?.weights.keys.filter { !$0.isPrivate } ?? []
        }
    }
}
