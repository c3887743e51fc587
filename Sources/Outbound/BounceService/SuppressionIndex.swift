import Bounces
import ClusterSharing

/// What stays in memory of the suppression list. It finds the keys, so that only wanted records are read from the disk.
struct SuppressionIndex {
    struct Summary {
        var count = 0
        /// Zero if the range is empty. It is on the wire.
        var digest: UInt64 = 0
    }

    private struct Owner {
        var count = 0
        /// A bit for each bucket in which it has had an entry since the start. A list of its keys would need far more memory.
        var buckets = [UInt64](repeating: 0, count: SuppressionList.bucketCount / 64)
    }

    private(set) var stamps = Buckets<Suppression.Stamp>(bits: KeyRange.bucketBits) { $0.version }
    private(set) var removalCount = 0
    private var owners: [UInt32: Owner] = [:]

    /// Entries that are not removals. Expired ones count until they are obsolete.
    var count: Int { stamps.count - removalCount }

    subscript(key: UInt64) -> Suppression.Stamp? {
        get { stamps[key] }
        set {
            if let old = stamps[key] { subtract(old) }
            if let newValue { add(newValue, in: KeyRange.bucket(of: key)) }
            stamps[key] = newValue
        }
    }

    /// One owner alone gets `countMost` entries. The others share as much again, and the largest is refused first.
    func hasRoom(for owner: UInt32?, countMost: Int) -> Bool {
        count + (owner.flatMap { owners[$0]?.count } ?? 0) < 2 * countMost
    }

    func buckets(of owner: UInt32) -> [Int] {
        guard let bits = owners[owner]?.buckets else { return [] }
        return (0..<SuppressionList.bucketCount).filter { bits[$0 / 64] >> ($0 % 64) & 1 == 1 }
    }

    /// Passes each entry in the ranges, with the position of its range. The ranges are in order, and in one bucket.
    func visit(_ ranges: [KeyRange], _ body: (Int, UInt64, Suppression.Stamp) -> Void) {
        let (firsts, lasts) = (ranges.map(\.first), ranges.map(\.last))
        for (key, stamp) in stamps.entries[ranges[0].bucket] {
            var (low, high) = (0, ranges.count - 1)
            guard key &- firsts[low] <= lasts[high] - firsts[low] else { continue }
            while low < high {
                let middle = (low + high) / 2
                if lasts[middle] < key { low = middle + 1 } else { high = middle }
            }
            if firsts[low] <= key { body(low, key, stamp) }
        }
    }

    /// For ranges as in `visit`.
    func summaries(of ranges: [KeyRange]) -> [Summary] {
        var all = [Summary](repeating: Summary(), count: ranges.count)
        visit(ranges) { position, key, stamp in
            all[position].count += 1
            all[position].digest ^= Buckets<Suppression.Stamp>.checksum(of: key, version: stamp.version)
        }
        return all
    }

    private mutating func add(_ stamp: Suppression.Stamp, in bucket: Int) {
        guard stamp.reason != .removed else { return removalCount += 1 }
        owners[stamp.owner, default: Owner()].count += 1
        owners[stamp.owner]?.buckets[bucket / 64] |= 1 << (bucket % 64)
    }

    private mutating func subtract(_ stamp: Suppression.Stamp) {
        guard stamp.reason != .removed else { return removalCount -= 1 }
        owners[stamp.owner]?.count -= 1
        if owners[stamp.owner]?.count == 0 { owners[stamp.owner] = nil }
    }
}
