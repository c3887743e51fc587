import Synchronization

/// A number that only grows: how often something happened since the process started.
///
/// An increment is one relaxed atomic addition: it orders nothing, and a reader may be an instant behind.
package final class Counter: Sendable {
    private let count = Atomic<UInt64>(0)

    package init() {}

    package func increment(by amount: Int = 1) {
        count.wrappingAdd(UInt64(truncatingIfNeeded: amount), ordering: .relaxed)
    }

    package var value: UInt64 { count.load(ordering: .relaxed) }
}

/// A number that goes up and down: how many there are at this moment.
package final class Gauge: Sendable {
    private let level = Atomic<Int64>(0)

    package init() {}

    package func set(_ value: Int) { level.store(Int64(value), ordering: .relaxed) }
    package func add(_ amount: Int) { level.wrappingAdd(Int64(amount), ordering: .relaxed) }
    package var value: Int64 { level.load(ordering: .relaxed) }
}

/// A gauge for each case of a fixed set.
package final class GaugeTable<Label: CaseIterable & RawRepresentable<String> & Hashable & Sendable>: Sendable
{
    private let gauges: [Label: Gauge]

    package init() {
        gauges = Dictionary(uniqueKeysWithValues: Label.allCases.map { ($0, Gauge()) })
    }

    package subscript(_ label: Label) -> Gauge {
        guard let gauge = gauges[label] else { preconditionFailure("allCases holds every case") }
        return gauge
    }
}

/// A counter for each case of a fixed set: `chappe_attempts_total{outcome="delivered"}`.
///
/// The set is an enum, so that no stranger's word can become a label and grow the page without end.
package final class CounterTable<Label: CaseIterable & RawRepresentable<String> & Hashable & Sendable>:
    Sendable
{
    private let counters: [Label: Counter]

    package init() {
        counters = Dictionary(uniqueKeysWithValues: Label.allCases.map { ($0, Counter()) })
    }

    /// Kept by who counts often, the counter costs no look-up.
    package subscript(_ label: Label) -> Counter {
        guard let counter = counters[label] else { preconditionFailure("allCases holds every case") }
        return counter
    }
}
