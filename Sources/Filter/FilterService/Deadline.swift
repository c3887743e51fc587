import Timers

/// Runs the filter's checks and lookups under a `Timeout`.
enum Deadline {
    static func run<Value: Sendable>(
        _ jobs: [@Sendable () async -> Value], within limit: Duration
    ) async -> [Value] {
        await Timeout.run(jobs, within: limit)
    }

    /// Runs one job per item.
    static func map<Item: Sendable, Value: Sendable>(
        _ items: [Item], within limit: Duration, _ job: @escaping @Sendable (Item) async -> Value
    ) async -> [Value] {
        await run(items.map { item in { @Sendable in await job(item) } }, within: limit)
    }
}
