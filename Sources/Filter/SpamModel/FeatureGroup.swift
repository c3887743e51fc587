/// Features that are weighed together. Each group is scaled by its own size, so that hundreds of words do not
/// outweigh a few properties of the links.
enum FeatureGroup: Int, Sendable, CaseIterable {
    case words, pairs, subject, sender, shape, header

    /// The keys of `count` features, without repetitions.
    ///
    /// A set of bits marks the keys seen. In a long text about one key in 100 is lost, because it shares its bit.
    @inline(__always)
    func keys(_ count: Int, hash: (Int) -> FeatureHash) -> [UInt32] {
        Array(unsafeUninitializedCapacity: count) { keys, filled in
            withUnsafeTemporaryAllocation(of: UInt64.self, capacity: 128) { seen in
                seen.initialize(repeating: 0)
                var next = 0
                for index in 0..<count {
                    let key = hash(index).key(in: self)
                    let word = Int(key >> 17)
                    keys[next] = key
                    next += Int(~seen[word] &>> UInt64(key) & 1)
                    seen[word] |= 1 &<< UInt64(key)
                }
                filled = next
            }
        }
    }
}
