import Synchronization
import Timers

/// Repeats a check whose lookups failed because the resolver was overloaded.
package final class DNSOverload: Sendable {
    /// How long the checks of a message are repeated.
    package static let patience = Duration.seconds(60)
    /// The limit for all waits of a message together. Some senders give up after two minutes, and send it again.
    package static let waitLongest = Duration.seconds(90)
    private static let roundShortest = Duration.seconds(1)

    @TaskLocal private static var current: DNSOverload?
    @TaskLocal private static var deadline: LookupTime?
    private let wasMet = Atomic(false)

    /// How long this task may still wait for the resolver.
    package static var timeLeft: Duration { deadline.map { max(.zero, $0 - .now) } ?? waitLongest }

    /// After `limit`, no check in `body` is repeated. An earlier deadline stays in force.
    package static func withDeadline<Value>(
        after limit: Duration = waitLongest, _ body: () async -> Value
    ) async -> Value {
        await $deadline.withValue(.now + min(limit, timeLeft)) { await body() }
    }

    /// Runs `check` until none of its lookups fails with `DNSError.overloaded`, the time is up, or the task is cancelled.
    ///
    /// Each round has its own timeout in `check`, and finds the answers of the earlier ones in the cache.
    package static func outlast<Value>(
        atMost limit: Duration = patience, _ check: () async -> Value
    ) async -> (value: Value, isOverloaded: Bool) {
        let start = LookupTime.now
        while true {  // ends: at the limit
            let (round, begun) = (DNSOverload(), LookupTime.now)
            let value = await $current.withValue(round) { await check() }
            guard round.wasMet.load(ordering: .relaxed) else { return (value, false) }
            guard timeLeft > .zero, .now - start < limit else { return (value, true) }
            if .now - begun < roundShortest { await SharedTimer.pause(about: roundShortest) }
            if Task.isCancelled { return (value, true) }
        }
    }

    /// Whether this task is in `outlast`.
    static var isRepeating: Bool { current != nil }

    /// Reports that a lookup of this task failed from overload. Returns false if the task is not in `outlast`.
    package static func report() -> Bool {
        current?.wasMet.store(true, ordering: .relaxed) != nil
    }
}
