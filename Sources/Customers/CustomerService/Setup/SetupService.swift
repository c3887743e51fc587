package import AdminProtocol
import CustomerObjects
package import DNSRecords
import MailAuthentication
import MailValues
import Services
import Synchronization
import Timers

/// Answers what a customer's page asks: a domain's records, the SMTP settings, the defaults and the quotas.
package final class SetupService: Service {
    /// Of one owner at a time, because a domain's name servers decide how long a check takes.
    static let checksMost = 8
    private static let timeout = Duration.seconds(10)

    private let proofs: ProofService
    private let resolver: any DNSResolver
    private let setup = Mutex(DomainSetup())
    let running = Mutex<[String?: Int]>([:])

    /// - Parameter resolver: Without a cache, so that a corrected record shows at once.
    package init(_ proofs: ProofService, resolver: any DNSResolver) {
        (self.proofs, self.resolver) = (proofs, resolver)
    }

    package func adopt(_ new: DomainSetup) { setup.withLock { $0 = new } }

    package var operations: [AdminOperation] {
        [
            Get<DomainRecords>(
                "domains/:name/records", role: .view, isForTenants: true,
                "Check the MX, SPF, DKIM and DMARC records of a domain, and show the SMTP settings."
            ).answer { try await self.records(of: $0.required("name"), for: $0.caller.tenant?.name) },
            Get<DomainSetup.Defaults>(
                "customers/defaults", role: .view, isForTenants: true,
                "Show the thresholds and the language of a domain that sets none."
            ).answer { _ in self.setup.withLock { $0.defaults } },
            Get<TenantQuotas>(
                "tenants/:name/quotas", role: .view, isForTenants: true,
                "Show how much of its quotas a tenant uses."
            ).answer { [directory = proofs.directory] in
                let tenant = try directory.record(
                    .tenant, named: $0.required("name"), for: $0.caller.tenant?.name, from: .all)
                return TenantQuotas(of: tenant.name, in: directory)
            },
        ]
    }

    func records(of name: String, for tenant: String?) async throws(AdminProblem) -> DomainRecords {
        let domain = try proofs.directory.record(.domain, named: name, for: tenant, from: .all)
        let count = running.withLock {
            $0[tenant, default: 0] += 1
            return $0[tenant, default: 0]
        }
        defer { running.withLock { $0[tenant] = $0[tenant].flatMap { $0 > 1 ? $0 - 1 : nil } } }
        guard count <= Self.checksMost else {
            throw AdminProblem(.unavailable, "too many checks are running", advice: "try again")
        }
        // The schedule would do the same, but hours later. A change must not stop halfway because the client has gone.
        let obstacles = await Task { [proofs, resolver] in
            _ = await proofs.prove([domain.name], asking: resolver)
            return await proofs.startKeys(
                proofs.directory.keyRecords(of: domain).map(\.name), asking: resolver)
        }.value
        let hosts = await proofs.mailHosts()
        var records = await Timeout.run(checks(of: domain, hosts), within: Self.timeout)
        for index in records.indices where records[index].use == "next" {
            records[index].problem = records[index].problem ?? obstacles[records[index].name]
        }
        let ports = Set((hosts.endpoints ?? []).flatMap(\.submission))
        return DomainRecords(
            records: records, submission: ports.sorted { ($0.host, $0.port) < ($1.host, $1.port) })
    }

    private func checks(
        of domain: ObjectRecord, _ hosts: MailHosts
    ) -> [@Sendable () async -> DomainRecords.Record] {
        let (check, setup) = (RecordCheck(domain: domain.name, resolver: resolver), setup.withLock { $0 })
        let unpooled = (hosts.endpoints ?? []).flatMap(\.senders)
        let senders = Set(
            setup.pools(Domain(domain.name)).flatMap { $0.isEmpty ? unpooled : $0.map(\.description) })
        var checks: [@Sendable () async -> DomainRecords.Record] = []
        if domain.routing != nil { checks.append { await check.mx(hosts) } }
        checks.append { await check.spf(senders: senders.sorted(), include: setup.spfInclude) }
        for record in proofs.directory.keyRecords(of: domain) where record.keyUse != "retired" {
            guard let key = proofs.directory.signingKey(of: record) else { continue }
            checks.append { await check.dkim(key, use: record.keyUse) }
        }
        checks.append { await check.dmarc() }
        return checks
    }
}
