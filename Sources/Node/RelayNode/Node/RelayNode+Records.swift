import AdminProtocol
import DNSResolution
import MailAuthentication
import NodeConfiguration
import Synchronization
import Timers

extension RelayNode {
    /// `chappe doctor` waits a minute for the whole answer.
    private static let recordsTimeout = Duration.seconds(20)

    /// Checks the DNS records of `check-records`.
    func recordFindings() async -> [Checkup.Finding] {
        let plan = inForce.withLock { $0.plan }
        guard !plan.configuration.checkedDomains.isEmpty else { return [] }
        let records = plan.configuration.publishedRecords(signer: plan.outbound.signer)
        let problems = await Timeout.answer(within: Self.recordsTimeout) { [resolver] in
            await records.problems(resolver: resolver)
        }
        return Self.findings(ofRecords: problems)
    }

    /// - Parameter problems: nil if the lookups timed out.
    static func findings(ofRecords problems: [PublishedRecords.Problem]?) -> [Checkup.Finding] {
        if problems == [] {
            return [Checkup.Finding(.ok, "the DNS records of `check-records` are published")]
        }
        return problems?.map { Checkup.Finding(.degraded, $0.what, advice: $0.advice) }
            ?? [
                Checkup.Finding(
                    .degraded, "the DNS lookups for `check-records` timed out",
                    advice: "run the command again; if the firewall blocks DNS, set `dns.forward`")
            ]
    }
}
