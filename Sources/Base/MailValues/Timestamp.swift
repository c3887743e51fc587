/// A moment of the wall clock, in milliseconds since 1970-01-01T00:00:00Z.
package struct Timestamp: Hashable, Comparable, Sendable {
    package var milliseconds: Int64

    @inlinable
    package init(milliseconds: Int64) { self.milliseconds = milliseconds }

    @inlinable
    package init(seconds: Int64) { milliseconds = seconds * 1000 }

    @inlinable
    package static func < (left: Timestamp, right: Timestamp) -> Bool {
        left.milliseconds < right.milliseconds
    }

    @inlinable
    package static func + (moment: Timestamp, wait: Duration) -> Timestamp {
        Timestamp(milliseconds: moment.milliseconds + wait.wholeMilliseconds)
    }

    @inlinable
    package static func - (moment: Timestamp, wait: Duration) -> Timestamp {
        Timestamp(milliseconds: moment.milliseconds - wait.wholeMilliseconds)
    }

    @inlinable
    package static func - (later: Timestamp, earlier: Timestamp) -> Duration {
        .milliseconds(later.milliseconds - earlier.milliseconds)
    }
}

extension Duration {
    /// Without its sign.
    package var size: Duration { self < .zero ? .zero - self : self }

    @inlinable
    package var wholeMilliseconds: Int64 {
        // A division of 128 bits is slow. 10^15 is 2^15 times 5^15, so 64 bits are enough for six days.
        if let shifted = UInt64(exactly: attoseconds >> 15) { return Int64(shifted / 30_517_578_125) }
        return Int64(attoseconds / 1_000_000_000_000_000)
    }
}

/// A moment as a calendar in UTC shows it; computed without tables, so that no library is needed below the
/// shells.
package struct CivilTime: Equatable, Sendable {
    package let year: Int
    package let month: Int
    package let day: Int
    package let hour: Int
    package let minute: Int
    package let second: Int
    package let millisecond: Int
    /// 0 is Sunday.
    package let weekday: Int

    package init(_ moment: Timestamp) {
        var (seconds, milliseconds) = moment.milliseconds.quotientAndRemainder(dividingBy: 1000)
        if milliseconds < 0 {
            milliseconds += 1000
            seconds -= 1
        }
        var (days, inDay) = seconds.quotientAndRemainder(dividingBy: 86_400)
        if inDay < 0 {
            inDay += 86_400
            days -= 1
        }
        // Days are counted from 0000-03-01, so that the leap day is the last of its year.
        let shifted = Int(days) + 719_468
        let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
        let dayOfEra = shifted - era * 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let marchMonth = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * marchMonth + 2) / 5 + 1
        month = marchMonth < 10 ? marchMonth + 3 : marchMonth - 9
        year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
        hour = Int(inDay) / 3600
        minute = Int(inDay) % 3600 / 60
        second = Int(inDay) % 60
        millisecond = Int(milliseconds)
        let day = (Int(days) + 4) % 7
        weekday = day < 0 ? day + 7 : day
    }
}

extension Timestamp {
    /// The longest text of either form.
    @inlinable package static var textOctetsMost: Int { 40 }

    /// The nearest moment whose year has four digits (RFC 3339 §5.6).
    package var clampedToRFC3339: Timestamp {
        Timestamp(milliseconds: min(max(milliseconds, -62_167_219_200_000), 253_402_300_799_999))
    }

    package func appendRFC3339(to text: inout [UInt8]) {
        text.append(atMost: Self.textOctetsMost) { $0.put(rfc3339: CivilTime(self)) }
    }

    package var rfc3339: String {
        var text: [UInt8] = []
        appendRFC3339(to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    package func appendMailDate(to text: inout [UInt8]) {
        text.append(atMost: Self.textOctetsMost) { $0.put(mailDate: CivilTime(self)) }
    }
}

extension OctetWriter {
    /// Writes `2026-11-24T15:19:52.123+00:00` (RFC 3339).
    package mutating func put(rfc3339 civil: CivilTime) {
        put(decimal: civil.year, width: 4)
        put(0x2D, twoDigits: civil.month)
        put(0x2D, twoDigits: civil.day)
        put(0x54, timeOfDay: civil)
        put(0x2E)
        put(decimal: civil.millisecond, width: 3)
        put("+00:00")
    }

    /// Writes `Tue, 24 Nov 2026 15:19:52 +0000` (RFC 5322 §3.3).
    package mutating func put(mailDate civil: CivilTime) {
        put(name: civil.weekday, in: "SunMonTueWedThuFriSat")
        put(", ")
        put(decimal: civil.day)
        put(0x20)
        put(name: civil.month - 1, in: "JanFebMarAprMayJunJulAugSepOctNovDec")
        put(0x20)
        put(decimal: civil.year, width: 4)
        put(0x20, timeOfDay: civil)
        put(" +0000")
    }

    private mutating func put(name index: Int, in names: StaticString) {
        put(UnsafeBufferPointer(start: names.utf8Start + 3 * index, count: 3))
    }

    private mutating func put(_ separator: UInt8, timeOfDay civil: CivilTime) {
        put(separator, twoDigits: civil.hour)
        put(0x3A, twoDigits: civil.minute)
        put(0x3A, twoDigits: civil.second)
    }

    private mutating func put(_ separator: UInt8, twoDigits number: Int) {
        let (start, number) = (next(3), UInt8(number))
        (start[0], start[1], start[2]) = (separator, 0x30 + number / 10, 0x30 + number % 10)
    }
}
