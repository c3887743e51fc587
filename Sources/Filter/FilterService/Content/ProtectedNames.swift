import ContentRules
import CustomerObjects
import FilterValues
import MailValues
import MessageAnalysis
import RoutingPolicy

/// Chooses the domains that a message may imitate: those of the provider, and those of the tenants that receive it.
///
/// Among 100,000 domains, most names are one letter away from one. So those of other tenants do not count.
struct ProtectedNames: Sendable {
    /// An owner with more domains hosts them for unrelated parties. Only those that the message names then count.
    static let domainsPerOwnerMost = 200
    private static let linksMost = 20

    let configured: OwnNames
    let directory: CustomerDirectory

    func names(for message: ExaminedMessage) -> OwnNames {
        var names = configured
        names.common.append(domains(of: nil, message))
        guard directory.hasTenants else { return names }
        let context = message.context
        var tenants = Set(context.tenant.map { [$0] } ?? [])
        if context.direction == .incoming {
            tenants.formUnion(Self.addressed(context).compactMap(directory.tenant(of:)))
        }
        names.tenants = tenants.sorted().map { domains(of: $0, message) }
        return names
    }

    private func domains(of tenant: String?, _ message: ExaminedMessage) -> OwnNames.Domains {
        if let all = directory.derived(
            fromDomainsOf: tenant, atMost: Self.domainsPerOwnerMost, OwnNames.Domains.init)
        {
            return all
        }
        // A domain of the same owner in From or in a link is no imitation.
        let view = message.view
        let hosts =
            (view.from + view.replyTo).prefix(Self.linksMost).compactMap(\.host)
            + view.links.prefix(Self.linksMost).compactMap(\.host)
        let named = Set(Self.addressed(message.context) + hosts.map { Domain($0.registrableDomain) })
        return OwnNames.Domains(
            named.filter { directory.domain($0)?.owner == MailOwner(tenant: tenant) }.map(\.name).sorted())
    }

    private static func addressed(_ context: MailContext) -> [Domain] {
        var domains = context.recipients.map(\.domain)
        for path in context.paths where path.steps.count > 1 { domains.append(path.written.domain) }
        return domains
    }
}
