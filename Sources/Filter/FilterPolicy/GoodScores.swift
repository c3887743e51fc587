package import MailValues

/// How often mail that proved good had each score. Old messages fade.
package struct GoodScores: Sendable, Equatable {
    /// With fewer messages, no threshold moves.
    package static let messagesFewest = 200.0
    /// Mail that proves good is mostly personal, and easier than the rest. So thresholds fall less than they rise.
    package static let shiftTenths = -5...20
    /// Good mail becomes about three times as rare with each point. So hundreds of messages show a rate that they cannot count.
    private static let tenthsAboveHighest = 10
    /// Scores are counted in tenths of a point, up to this one.
    private static let tenthsHighest = 200
    /// A message counts half after 138 days.
    private static let remainsAfterDay: Float = 0.995
    private static let countHighest: Float = 1e7
    private static let version: UInt8 = 1

    private var day: UInt32 = 0
    private var counts = [Float](repeating: 0, count: tenthsHighest + 1)

    package init() {}

    /// Nil for a damaged record, and for one of a later version.
    package init?(_ octets: [UInt8]) {
        guard octets.count == 5 + 4 * counts.count, octets[0] == Self.version else { return nil }
        func word(_ index: Int) -> UInt32 { UInt32(bigEndian: octets[1 + 4 * index..<5 + 4 * index]) }
        day = word(0)
        counts = counts.indices.map { Float(bitPattern: word($0 + 1)) }
        guard counts.allSatisfy({ $0 >= 0 && $0 <= Self.countHighest }) else { return nil }
    }

    package var octets: [UInt8] {
        [Self.version] + ([day] + counts.map(\.bitPattern)).map { $0.bigEndian }.withUnsafeBytes { Array($0) }
    }

    package var messages: Double { messages(from: 0) }

    package mutating func add(score: Double) {
        let index = Self.index((score * 10 + 0.001).rounded(.down))
        counts[index] = min(counts[index] + 1, Self.countHighest)
    }

    package mutating func add(_ other: GoodScores) {
        counts = zip(counts, other.counts).map { min($0 + $1, Self.countHighest) }
    }

    package mutating func advance(to now: Timestamp) {
        let today = UInt32(clamping: now.milliseconds / 86_400_000)
        guard today > day else { return }
        let remains = (0..<min(today - day, 4000)).reduce(Float(1)) { rest, _ in rest * Self.remainsAfterDay }
        (counts, day) = (counts.map { $0 * remains }, today)
    }

    package func messages(reaching points: Double) -> Double {
        messages(from: Self.index((points * 10).rounded()))
    }

    /// How far a threshold must move so that this share of good mail reaches it. Zero unless chance is unlikely to
    /// explain the difference: the margin is about two standard deviations of a Poisson count.
    package func shift(of points: Double, toRate rate: Double) -> Double {
        guard messages >= Self.messagesFewest else { return 0 }
        let expected = messages * rate
        func reaching(_ tenths: Int) -> Double { messages(reaching: points + Double(tenths) / 10) }
        var tenths = 0
        while tenths < Self.shiftTenths.upperBound,
            reaching(tenths) > expected + 2 * expected.squareRoot() + 2
        {
            tenths += 1
        }
        while tenths <= 0, tenths > Self.shiftTenths.lowerBound,
            reaching(tenths - 1) + 2 * (reaching(tenths - 1) + 1).squareRoot() + 1 <= expected
                || expected >= 1 / 3 && reaching(tenths - 1 - Self.tenthsAboveHighest) < 0.5
        {
            tenths -= 1
        }
        return Double(tenths) / 10
    }

    private func messages(from index: Int) -> Double { counts[index...].reduce(0) { $0 + Double($1) } }

    private static func index(_ tenths: Double) -> Int {
        tenths > 0 ? Int(min(tenths, Double(tenthsHighest))) : 0
    }
}
