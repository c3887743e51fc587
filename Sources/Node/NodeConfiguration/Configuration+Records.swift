import DNSRecords
package import MailAuthentication
import MailValues
import RoutingPolicy
import SourceAddresses
import SourceWatch

extension Configuration {
    /// The records for the domains of `check-records`.
    package func publishedRecords(signer: DKIMSigner) -> PublishedRecords {
        var records = PublishedRecords(hostname: hostname.name)
        records.otherNames = delivery.ownNames.map(\.name)
        let (relayed, hasMX) = (relay.domains, listeners.contains { $0.kind == .mx })
        let reported = reportDomains.union(srs.domain.map { [$0] } ?? [])
        records.domains = checkedDomains.map {
            (
                ($0.aLabel ?? $0).name, hasMX && (relayed.accepts($0) || reported.contains($0)),
                signer.keys(for: $0)
            )
        }
        if case .mx = relay.routes.defaultRoute {} else { records.sendsDirectly = false }
        let helloName = (delivery.helloName ?? hostname).name
        let pooled = sources.addresses.filter { $1.node ?? hostname == hostname && !$0.isPrivate }
            .map { ($0, $1.source.helloName ?? helloName) }.sorted { $0.0.description < $1.0.description }
        let fixed = [delivery.sourceV4, delivery.sourceV6].compactMap { $0 }.filter(\.isPubliclyDialable)
        records.sources = pooled + fixed.map { ($0, helloName) }
        return records
    }
}
