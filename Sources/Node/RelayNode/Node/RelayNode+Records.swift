import AdminProtocol
import DNSResolution
import MailAuthentication
import NodeConfiguration
import Synchronization
import Timers

extension RelayNode {
    /// `chappe doctor` waits a minute for the whole answer.
    private static let recordsTimeout = Duration.seconds(20)

    /// What is wrong with the DNS records of `check-records`.
    func recordFindings() async -> [Checkup.Finding] {
        let plan = inForce.withLock { $0.plan }
        guard !plan.configuration.checkedDomains.isEmpty else { return [] }
        let records = plan.configuration.publishedRecords(signer: plan.outbound.signer)
        let problems = await Timeout.answer(within: Self.recordsTimeout) { [resolver] in
            await records.problems(resolver: resolver)
        }
        return problems?.map { Checkup.Finding(.degraded, $0.what, advice: "publish in DNS: \($0.record)") }
            ?? [
                Checkup.Finding(
                    .degraded, "the DNS lookups for `check-records` timed out",
                    advice: "run the command again; if the firewall blocks DNS, set `dns.forward`")
            ]
    }
}
