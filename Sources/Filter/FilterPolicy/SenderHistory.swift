package import MailValues

/// What one sender's mail was like in each of the last 64 weeks, and whom it reached.
///
/// It counts weeks and recipients, never messages. So volume earns nothing, and the record changes only a few times a week.
package struct SenderHistory: Sendable, Equatable {
    package static let week = Duration.seconds(7 * 86_400)
    /// This many good weeks earn the full bonus.
    package static let weeksForFullTrust = 8
    /// A sender with fewer recipients is trusted only in mail to them.
    package static let recipientsForAll = 3
    private static let version: UInt8 = 1
    /// In the year 6429.
    private static let millisecondsLatest: UInt64 = 1 << 47

    package let since: Timestamp
    /// The number of the current week, counted from `since`. It is bit 0 of `good` and `spam`.
    private var current: UInt64 = 0
    private var good: UInt64 = 0
    private var spam: UInt64 = 0
    /// One bit for each recipient of good mail. Two recipients can share a bit.
    private var recipients: UInt64 = 0

    package init(since: Timestamp) { self.since = since }

    /// Nil for a damaged record, and for one of a later version.
    package init?(_ octets: [UInt8]) {
        guard octets.count == 41, octets[0] == Self.version else { return nil }
        func word(_ index: Int) -> UInt64 { UInt64(bigEndian: octets[1 + 8 * index..<9 + 8 * index]) }
        guard word(0) <= Self.millisecondsLatest else { return nil }
        since = Timestamp(milliseconds: Int64(word(0)))
        (current, good, spam, recipients) = (word(1), word(2), word(3), word(4))
    }

    package var octets: [UInt8] {
        let words = [UInt64(clamping: since.milliseconds), current, good, spam, recipients]
        return [Self.version] + words.map { $0.bigEndian }.withUnsafeBytes { Array($0) }
    }

    package var hasGoodMail: Bool { good != 0 }
    /// The finished weeks with good mail and no spam.
    package var goodWeeks: Int { ((good & ~spam) >> 1).nonzeroBitCount }
    package var spamWeeks: Int { spam.nonzeroBitCount }
    package var recipientsLeast: Int { recipients.nonzeroBitCount }

    /// Forgets the weeks that are too old. Call it before reading or adding.
    package mutating func advance(to now: Timestamp) {
        let week = UInt64(clamping: (now.milliseconds - since.milliseconds) / Self.week.wholeMilliseconds)
        guard week > current else { return }
        (good, spam, current) = (good << (week - current), spam << (week - current), week)
    }

    /// A message counts for one recipient, so that one message to many earns no more.
    package mutating func addGood(to recipient: UInt64?) {
        good |= 1
        if let recipient { recipients |= Self.bit(recipient) }
    }

    package mutating func addSpam() { spam |= 1 }

    /// The good weeks that remain. A lesson counts as two weeks, but good lessons add at most half of the full trust.
    package func balance(goodLessons: Int, spamLessons: Int) -> Int {
        goodWeeks - spamWeeks + min(2 * goodLessons, Self.weeksForFullTrust / 2) - 2 * spamLessons
    }

    /// The share of the full bonus, from 0 to 1, for a message to these recipients.
    ///
    /// - Parameter addressees: their hashes. They are computed only if they matter.
    package func trust(goodLessons: Int, spamLessons: Int, addressees: () -> [UInt64]) -> Double {
        let weeks = min(balance(goodLessons: goodLessons, spamLessons: spamLessons), Self.weeksForFullTrust)
        guard weeks > 0, goodWeeks > 0 else { return 0 }
        if recipientsLeast < Self.recipientsForAll {
            let all = addressees()
            guard !all.isEmpty, all.allSatisfy({ recipients & Self.bit($0) != 0 }) else { return 0 }
        }
        let breadth = Double(min(recipientsLeast + 1, 5)) / 5
        let hasRecentSpam = spam & 0b11 != 0
        return Double(weeks) / Double(Self.weeksForFullTrust) * breadth * (hasRecentSpam ? 0.5 : 1)
    }

    private static func bit(_ hash: UInt64) -> UInt64 { 1 << (hash & 63) }
}
