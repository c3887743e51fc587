/// A bounded dictionary. It keeps at least the latest `capacity / 2` keys, and at most `capacity`.
///
/// Two generations instead of a list in order of use: a look-up costs one or two hashes and no bookkeeping.
struct RecentMap<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private var young: [Key: Value] = [:]
    private var old: [Key: Value] = [:]
    /// What the young values weigh beyond one place each. It counts until the generation ends.
    private var excess = 0
    private let generationSize: Int

    init(capacity: Int) {
        precondition(capacity >= 2, "a map of two generations holds at least two")
        generationSize = capacity / 2
    }

    var count: Int { young.count + old.count }

    func value(_ key: Key) -> Value? { young[key] ?? old[key] }

    /// - Parameter weight: The value counts as this many keys.
    mutating func set(_ key: Key, _ value: Value, weight: Int = 1) {
        if young.count + excess + weight > generationSize && (weight > 1 || young[key] == nil) {
            (old, young, excess) = (young, [:], 0)
        }
        excess += weight - 1
        old[key] = nil
        young[key] = value
    }

    mutating func remove(_ key: Key) {
        young[key] = nil
        old[key] = nil
    }
}
