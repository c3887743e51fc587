import Synchronization
package import Telemetry

/// This node's outgoing mail by provider and pool, for Prometheus.
package final class ProviderMetrics: Sendable {
    private struct Labels: Hashable {
        var provider: String
        var pool: String

        var text: String { #"provider="\#(Self.escaped(provider))",pool="\#(Self.escaped(pool))""# }

        private static func escaped(_ name: String) -> String {
            String(name.map { $0 == "\"" || $0 == "\\" || $0.isNewline ? "_" : $0 })
        }
    }

    /// Pairs of a provider and a pool. Further pools count as `other`.
    static let pairsMost = 500
    private static let other = "other"
    private static let results: [(Counts.Kind, String)] = [
        (.sent, "sent"), (.deferred, "deferred"), (.bounced, "bounced"), (.bouncedLater, "bounced_later"),
        (.complaints, "complained"),
    ]

    private let counts = Mutex<[Labels: Counts]>([:])

    package init(_ registry: MetricRegistry) {
        registry.add(
            "chappe_provider_recipients_total", "Outgoing recipients by provider, pool and result.", "counter"
        ) { [self] page in
            for (labels, counts) in all {
                for (kind, name) in Self.results {
                    page += "chappe_provider_recipients_total{\(labels),result=\"\(name)\"} \(counts[kind])\n"
                }
            }
        }
        registry.add(
            "chappe_provider_delivery_seconds", "Time to the delivery of outgoing recipients.", "histogram"
        ) { [self] page in
            for (labels, counts) in all { Self.write(delaysOf: counts, labels, to: &page) }
        }
    }

    package func add(_ event: CountedEvent) {
        let row = event.row
        let isNamed = Providers.isShortName(row.provider) && row.provider != Row.other
        var labels = Labels(provider: isNamed ? row.provider : Self.other, pool: row.pool)
        counts.withLock { counts in
            if counts.count >= Self.pairsMost, counts[labels] == nil { labels.pool = Self.other }
            counts[labels, default: Counts()].add(event.counts)
        }
    }

    private var all: [(labels: String, counts: Counts)] {
        counts.withLock { $0 }.map { (labels: $0.text, counts: $1) }.sorted { $0.labels < $1.labels }
    }

    private static func write(delaysOf counts: Counts, _ labels: String, to page: inout String) {
        var sum = 0
        for (bound, count) in zip(Counts.delayBoundsSeconds.map { "\($0)" } + ["+Inf"], counts.delays) {
            sum += count
            page += "chappe_provider_delivery_seconds_bucket{\(labels),le=\"\(bound)\"} \(sum)\n"
        }
        page += "chappe_provider_delivery_seconds_sum{\(labels)} \(Double(counts[.milliseconds]) / 1000)\n"
        page += "chappe_provider_delivery_seconds_count{\(labels)} \(sum)\n"
    }
}
