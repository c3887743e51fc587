import FileInspection
import FilterValues
import MessageAnalysis
import NodeConfiguration
import Timers

extension MailFilter {
    /// Inspects the files before all other checks, which need the links in them. Returns the time that is left.
    func inspectFiles(
        of message: inout ExaminedMessage, _ plan: FilterPlan, into result: inout CheckResult
    ) async -> Duration {
        let limit = plan.filter.decision.timeout
        guard let inspection = files?.inspection(of: message) else { return limit }
        let start = ContinuousClock.now
        // The other checks keep at least half of the time.
        let checks = await Timeout.run(within: limit / 2, inspection)
        result.merge(checks.result)
        message.view.adopt(checks.contents)
        return limit - min(.now - start, limit / 2)
    }
}
