import Foundation
import Telemetry
import Testing

private enum Outcome: String, CaseIterable, Sendable { case delivered, deferred }

@Suite("The metrics page")
struct MetricsTests {
    @Test("a counter stands with its help and its type")
    func counter() {
        let registry = MetricRegistry()
        let counter = registry.counter("chappe_things_total", "Things.")
        counter.increment()
        counter.increment(by: 41)
        #expect(
            registry.page() == """
                # HELP chappe_things_total Things.
                # TYPE chappe_things_total counter
                chappe_things_total 42

                """)
    }

    @Test("a table shows every case, also those that never happened")
    func table() {
        let registry = MetricRegistry()
        let table: CounterTable<Outcome> = registry.counters("a_total", "A.", label: "outcome")
        table[.deferred].increment()
        #expect(
            registry.page() == """
                # HELP a_total A.
                # TYPE a_total counter
                a_total{outcome="delivered"} 0
                a_total{outcome="deferred"} 1

                """)
    }

    @Test("gauges are set, moved, or read when asked for")
    func gauges() {
        let registry = MetricRegistry()
        let gauge = registry.gauge("g", "G.")
        registry.gauge("r", "R.") { 0.5 }
        gauge.set(5)
        gauge.add(-7)
        let lines = registry.page().split(separator: "\n").filter { !$0.hasPrefix("#") }
        #expect(lines == ["g -2", "r 0.5"])
    }

    @Test("the node's page has one help line for each type line, and no name twice")
    func node() {
        let metrics = NodeMetrics()
        let lines = metrics.registry.page().split(separator: "\n")
        let named = lines.filter { $0.hasPrefix("# TYPE ") }
        #expect(named.count == lines.filter { $0.hasPrefix("# HELP ") }.count)
        #expect(Set(named).count == named.count)
        #expect(lines.allSatisfy { $0.hasPrefix("#") || $0.hasPrefix("chappe_") })
    }
}
