package import MailValues

/// A range of queue ids, with a summary of the receipts that the leaving node expects in it.
package struct IDRange: Sendable, Hashable {
    package var first: QueueID
    package var last: QueueID
    package var summary: RangeSummary

    package init(_ first: QueueID, _ last: QueueID, _ summary: RangeSummary) {
        self.first = first
        self.last = last
        self.summary = summary
    }
}

/// The number of receipts in a range, and their checksum.
///
/// Both sides trust each other with mail, so the checksum only has to detect accidents. It is a sum of
/// 128-bit hashes, so the checksum of a range is the difference of two prefix sums.
package struct RangeSummary: Sendable, Hashable {
    package var count: UInt64
    package var high: UInt64
    package var low: UInt64

    package static let none = RangeSummary(count: 0, high: 0, low: 0)

    package init(count: UInt64, high: UInt64, low: UInt64) {
        self.count = count
        self.high = high
        self.low = low
    }

    package init(_ receipt: Receipt) {
        count = 1
        let seed = SplitMix.mixed(receipt.id.high ^ SplitMix.mixed(receipt.epoch &+ 0x9E37_79B9_7F4A_7C15))
        high = SplitMix.mixed(seed ^ receipt.id.low)
        low = SplitMix.mixed(high &+ receipt.id.low &* 0xD6E8_FEB8_6659_FD93 &+ seed)
    }

    static func &+ (left: RangeSummary, right: RangeSummary) -> RangeSummary {
        RangeSummary(
            count: left.count &+ right.count, high: left.high &+ right.high, low: left.low &+ right.low)
    }

    static func &- (left: RangeSummary, right: RangeSummary) -> RangeSummary {
        RangeSummary(
            count: left.count &- right.count, high: left.high &- right.high, low: left.low &- right.low)
    }
}

/// The receiver's reply about one range.
package enum RangeAnswer: Sendable, Equatable {
    case same
    /// The range differs and has too many receipts to list. Ask for smaller ranges.
    case differs
    /// All receipts in the range.
    case receipts([Receipt])
}

/// Sorted receipts with prefix sums. The summary of any range costs two binary searches.
package struct ReceiptTable: Sendable {
    package let receipts: [Receipt]
    private let sums: [RangeSummary]

    package init(_ unsorted: some Sequence<Receipt>) {
        receipts = unsorted.sorted()
        var sums: [RangeSummary] = []
        sums.reserveCapacity(receipts.count + 1)
        var sum = RangeSummary.none
        sums.append(sum)
        for receipt in receipts {
            sum = sum &+ RangeSummary(receipt)
            sums.append(sum)
        }
        self.sums = sums
    }

    package func summary(of places: Range<Int>) -> RangeSummary {
        sums[places.upperBound] &- sums[places.lowerBound]
    }

    /// The indices of the receipts in a range.
    package func places(from first: QueueID, through last: QueueID) -> Range<Int> {
        let start = receipts.partitionPoint { $0.id >= first }
        return start..<max(start, receipts.partitionPoint { $0.id > last })
    }

    /// Compares a range with this table.
    package func answer(_ range: IDRange, listing limit: Int) -> RangeAnswer {
        let places = places(from: range.first, through: range.last)
        if summary(of: places) == range.summary { return .same }
        if places.count <= limit { return .receipts(Array(receipts[places])) }
        return .differs
    }
}
