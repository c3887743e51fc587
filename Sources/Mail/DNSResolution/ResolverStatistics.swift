/// What the resolver has done since it was opened, and what it is doing.
package struct ResolverStatistics: Sendable, Equatable {
    struct Signatures: Equatable {
        let areMissing: Bool
        let at: LookupTime
    }

    /// Answered from our own cache, failures that were held among them.
    package var cacheHits: UInt64 = 0
    /// Handed to libunbound.
    package var lookups: UInt64 = 0
    /// Joined a look-up that was already under way.
    package var joined: UInt64 = 0
    package var timeouts: UInt64 = 0
    /// SERVFAIL and its like.
    package var failures: UInt64 = 0
    package var bogus: UInt64 = 0
    package var secure: UInt64 = 0
    /// Refused because too many were waiting.
    package var overLimit: UInt64 = 0
    /// Made a check start again, because of overload.
    package var overloaded: UInt64 = 0
    /// The last that we know of the root's key: it came without signatures.
    package var lacksSignatures: Bool { signatures?.areMissing == true }
    var signatures: Signatures?
    package var prompt = 0
    package var slow = 0
    package var failing = 0
    package var waiting = 0
    package var cached = 0

    /// Adds the numbers of another thread.
    mutating func add(_ other: Self) {
        let counters: [WritableKeyPath<Self, UInt64>] = [
            \.cacheHits, \.lookups, \.joined, \.timeouts, \.failures, \.bogus, \.secure, \.overLimit,
        ]
        let gauges: [WritableKeyPath<Self, Int>] = [\.prompt, \.slow, \.failing, \.waiting, \.cached]
        for counter in counters { self[keyPath: counter] += other[keyPath: counter] }
        for gauge in gauges { self[keyPath: gauge] += other[keyPath: gauge] }
        if let seen = other.signatures, seen.at >= signatures?.at ?? seen.at { signatures = seen }
    }
}
