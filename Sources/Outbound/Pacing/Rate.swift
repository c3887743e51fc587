import MailValues

/// At most `count` events in any period of `milliseconds`.
package struct Rate: Sendable, Hashable, LosslessStringConvertible {
    package static let countMost = 1_000_000_000
    package static let periodLongest = Duration.seconds(31 * 86_400)
    static let day: Int64 = 86_400_000
    private static let words = [
        "sec": "s", "second": "s", "min": "m", "minute": "m", "hr": "h", "hour": "h", "day": "d", "week": "w",
    ]

    package let count: Int
    package let milliseconds: Int64

    package init(_ count: Int, milliseconds: Int64) {
        precondition(count > 0 && milliseconds > 0, "a rate allows something")
        self.count = count
        self.milliseconds = milliseconds
    }

    /// `10/s`, `500/hour`, `100/10m`.
    package init?(_ description: String) {
        let parts = description.lowercased().filter { $0 != " " }.split(
            separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let count = Int(parts[0]), (1...Self.countMost).contains(count) else {
            return nil
        }
        let unit = Self.words[String(parts[1])] ?? String(parts[1])
        guard let period = Duration(written: unit.first?.isNumber == true ? unit : "1" + unit),
            (.seconds(1)...Self.periodLongest).contains(period), period.wholeMilliseconds % 1000 == 0
        else { return nil }
        self.init(count, milliseconds: period.wholeMilliseconds)
    }

    package var description: String {
        let units: [(name: String, length: Int64)] = [("d", Self.day), ("h", 3_600_000), ("m", 60_000)]
        let unit = units.first { milliseconds % $0.length == 0 } ?? ("s", 1000)
        return "\(count)/\(milliseconds == unit.length ? "" : "\(milliseconds / unit.length)")\(unit.name)"
    }
}
