package import AdminProtocol
import DNSRecords
package import MailValues
import Services
import Synchronization
package import TransportSecurity

extension PolicyService {
    /// `status` names a policy that could not be refreshed for this long.
    private static let staleAfter = Duration.seconds(2 * 86_400)

    /// - Parameter check: Looks a domain up as a delivery would.
    package func operations(
        _ outbox: Outbox, check: @escaping @Sendable (Domain) async -> DomainSecurity
    ) -> [AdminOperation] {
        [
            Routes.checkTLS.answer { request in
                guard let domain = try Self.domain(in: request) else {
                    throw AdminProblem(.badRequest, "expected the parameter `domain`")
                }
                return await check(Domain(domain))
            },
            Routes.tlsPolicies.answer { _ in TLSRows(self.policyRows) },
            Routes.tlsReports.answer { request in
                let isMeant = try await self.selection(in: request)
                return Self.sorted(
                    self.state.withLock { $0.tallies.all }.values.filter(isMeant).map(self.row))
            },
            Routes.sendTLSReports.answer { request in
                Self.sorted(await self.sendReports(outbox, where: try await self.selection(in: request)))
            },
        ]
    }

    /// What `chappe status` reports.
    package var problems: [NodeStatus.Problem] {
        guard state.withLock({ $0.policies.isFull }) else { return refreshProblems }
        let text =
            "the cache of MTA-STS policies is full, so an attacker could hide the policy of a new domain"
        return refreshProblems + [.init(.ok, text, advice: "see `chappe tls ls`")]
    }

    /// The cause lies with the other domain, or with an attacker (RFC 8461 §10.2).
    private var refreshProblems: [NodeStatus.Problem] {
        let since = context.clock() - Self.staleAfter
        let stale = state.withLock { state in
            state.policies.failures.keys.filter { domain in
                state.policies.entries[domain].map {
                    $0.policy.mode != .none && Timestamp(seconds: $0.fetchedAt) < since
                } == true
            }
        }
        guard let first = stale.min() else { return [] }
        let others = stale.count > 1 ? " and \(stale.count - 1) more" : ""
        return [
            .init(
                .ok, "the MTA-STS policy of \(first)\(others) cannot be refreshed",
                advice: "see `chappe tls ls`")
        ]
    }

    var policyRows: [CachedPolicyRow] {
        let cache = state.withLock { $0.policies }
        return cache.entries.values.sorted { $0.domain < $1.domain }.map {
            CachedPolicyRow(
                domain: $0.domain, id: $0.id, policy: $0.policy, expires: Moment($0.expires).description,
                problem: cache.failures[$0.domain]?.failure.detail)
        }
    }

    private func selection(in request: any AdminRequest) async throws(AdminProblem) -> (Tally) -> Bool {
        guard state.withLock({ $0.settings.reportSender }) != nil else {
            throw AdminProblem(.refused, "TLS reports are off", advice: "set `delivery.tls-reports.from`")
        }
        let domain = try Self.domain(in: request)
        await dropUnwantedTallies()
        return { domain == nil || $0.domain == domain }
    }

    private static func domain(in request: any AdminRequest) throws(AdminProblem) -> String? {
        guard let text = request.parameter("domain") else { return nil }
        guard let name = DNSName.normalized(String(text.split(separator: "@").last ?? "")) else {
            throw AdminProblem(.badRequest, "`\(text.printable(limit: 100))` is not a domain name")
        }
        return name
    }

    private static func sorted(_ rows: [ReportRow]) -> TLSRows<ReportRow> {
        TLSRows(rows.sorted { ($0.domain, $0.report.range.start) < ($1.domain, $1.report.range.start) })
    }
}

extension Routes {
    package static let checkTLS = Get<DomainSecurity>("tls/check?domain", "Show a domain's TLS policy.")
    package static let tlsPolicies = Get<TLSRows<CachedPolicyRow>>("tls/policies", "List MTA-STS policies.")
    package static let tlsReports = Get<TLSRows<ReportRow>>("tls/reports?domain", "List unsent TLS reports.")
    package static let sendTLSReports = AdminRoute<NoBody, TLSRows<ReportRow>>(
        "tls/reports/send?domain", "Send the TLS reports now.")
}
