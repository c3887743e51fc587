import FilterPolicy
import FilterValues
import Synchronization
import Telemetry

/// What the filter of a node has done since the start.
final class FilterStatistics: Sendable {
    private struct Counts {
        /// Names come from the configuration, not from messages, so the table is bounded.
        var hits: [String: Int] = [:]
        var messages = 0
        var dnsFailuresInARow = 0
    }

    private let counts = Mutex(Counts())
    private let actions: CounterTable<FilterAction>
    private let incomplete: Counter
    private let duration: Counter

    init(_ metrics: MetricRegistry, _ goodMail: GoodMail) {
        actions = metrics.counters(
            "chappe_filter_messages_total",
            "Filtered messages by their most severe action, also in watch mode.", label: "action")
        incomplete = metrics.counter(
            "chappe_filter_incomplete_total", "Filtered messages for which a check gave no result.")
        duration = metrics.counter(
            "chappe_filter_microseconds_total", "Time that messages spent in the filter.")
        metrics.gauge(
            "chappe_filter_good_messages", "Good messages of the cluster that count for reject-by-score."
        ) {
            Double(goodMail.total)
        }
    }

    var hits: (byName: [String: Int], messages: Int) { counts.withLock { ($0.hits, $0.messages) } }
    var dnsFailuresInARow: Int { counts.withLock { $0.dnsFailuresInARow } }

    func add(_ assessment: Assessment, took time: Duration) {
        actions[assessment.verdict.action].increment()
        if !assessment.result.skipped.isEmpty { incomplete.increment() }
        duration.increment(by: Int(time / .microseconds(1)))
        counts.withLock { counts in
            counts.messages += 1
            for line in assessment.verdict.sheet.lines { counts.hits[line.finding.name, default: 0] += 1 }
            guard let sender = assessment.sender else { return }
            counts.dnsFailuresInARow = sender.hasDNSFailure ? counts.dnsFailuresInARow + 1 : 0
        }
    }
}
