/// Counts events in a sliding period, in bounded memory. Times are milliseconds.
///
/// Events that are close together share a bucket, which counts until its last event is old enough. So the count is never
/// too low, and a limit is used to about 95 %. A token bucket would allow twice the limit in one period.
struct SlidingCount: Sendable, Equatable {
    struct Bucket: Sendable, Equatable {
        var first: Int64
        var last: Int64
        var count: Int
    }

    private static let bucketsPerPeriod: Int64 = 32
    /// The receiver sees each event a little later, and not always by the same amount.
    static let margin: Int64 = 20

    let period: Int64
    /// Oldest first.
    private(set) var buckets: [Bucket] = []

    mutating func add(at now: Int64, count: Int = 1) {
        if let newest = buckets.last, now - newest.first < period / Self.bucketsPerPeriod {
            buckets[buckets.count - 1] = Bucket(
                first: newest.first, last: max(now, newest.last), count: newest.count + count)
            return
        }
        forgetOld(now: now)
        buckets.append(Bucket(first: now, last: now, count: count))
    }

    mutating func forgetOld(now: Int64) { buckets.removeFirst(buckets.prefix { end(of: $0) <= now }.count) }

    func count(at now: Int64) -> Int { buckets.reduce(0) { $0 + (end(of: $1) > now ? $1.count : 0) } }

    /// When the count falls below the limit; nil if it is below now.
    func freeAt(limit: Int, now: Int64) -> Int64? {
        var newer = 0
        for bucket in buckets.reversed() where end(of: bucket) > now {
            newer += bucket.count
            if newer >= limit { return end(of: bucket) }
        }
        return nil
    }

    /// At each later time, the result is the higher of the two counts. Events that both have count once.
    func merged(with other: SlidingCount) -> SlidingCount {
        let all = buckets.map { (bucket: $0, side: 0) } + other.buckets.map { (bucket: $0, side: 1) }
        var (sums, merged) = ([0, 0], [Bucket]())
        for (bucket, side) in all.sorted(by: { $0.bucket.last > $1.bucket.last }) {
            let before = max(sums[0], sums[1])
            sums[side] += bucket.count
            guard sums[side] > before else { continue }
            merged.append(Bucket(first: bucket.first, last: bucket.last, count: sums[side] - before))
        }
        return SlidingCount(period: period, buckets: merged.reversed())
    }

    private func end(of bucket: Bucket) -> Int64 { bucket.last + period + Self.margin }
}

/// The stored form: time and count of each bucket.
extension SlidingCount {
    var numbers: [Int64] { buckets.flatMap { [$0.last, Int64($0.count)] } }

    init(period: Int64, numbers: ArraySlice<Int64>) {
        let buckets = stride(from: numbers.startIndex, to: numbers.endIndex - 1, by: 2).map { index in
            // Its first event is not known, so no later event may join it.
            Bucket(
                first: numbers[index] - period, last: numbers[index],
                count: min(Int(numbers[index + 1]), Rate.countMost))
        }
        self.init(period: period, buckets: buckets)
    }

    /// The same events on another clock.
    func moved(_ move: (Int64) -> Int64) -> SlidingCount {
        SlidingCount(
            period: period,
            buckets: buckets.map {
                Bucket(first: move($0.last) - period, last: move($0.last), count: $0.count)
            })
    }
}

/// One count for each period that some rate uses.
struct SlidingCounts: Sendable, Equatable {
    private(set) var all: [SlidingCount] = []

    init(_ all: [SlidingCount] = []) { self.all = all }

    mutating func add(at now: Int64, count: Int = 1, for rates: [Rate]) {
        for rate in rates where self[rate] == nil { all.append(SlidingCount(period: rate.milliseconds)) }
        for index in all.indices { all[index].add(at: now, count: count) }
    }

    mutating func forgetOld(now: Int64) { for index in all.indices { all[index].forgetOld(now: now) } }

    subscript(rate: Rate) -> SlidingCount? { all.first { $0.period == rate.milliseconds } }

    func isEmpty(at now: Int64) -> Bool { all.allSatisfy { $0.count(at: now) == 0 } }
}
