import MailValues

/// Reads a date (RFC 5322 §3.3), also in the obsolete forms of §4.3.
enum MailDate {
    private static let months = Keywords(
        ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"].enumerated().map
        { ($1, $0 + 1) })
    private static let zoneHours = Keywords([
        ("edt", -4), ("est cdt", -5), ("cst mdt", -6), ("mst pdt", -7), ("pst", -8),
    ])

    static func parse(_ text: ArraySlice<UInt8>) -> Timestamp? {
        var index = text.skip(from: text.startIndex) { !$0.isDigit }
        func token(_ matches: (UInt8) -> Bool) -> Range<Int> {
            let start = text.skip(from: index) { $0.isSpace }
            index = text.skip(from: start, while: matches)
            return start..<index
        }
        func number(upTo largest: Int) -> Int? {
            text[token { $0.isDigit }].number().flatMap { $0 <= largest ? $0 : nil }
        }
        func take(_ mark: Unicode.Scalar) -> Bool { token { $0 == mark }.count == 1 }

        guard let day = number(upTo: 31), day > 0,
            let month = months[text.key(token { $0.isLetter }.prefix(3))],
            var year = number(upTo: 9999), let hour = number(upTo: 23), take(":"),
            let minute = number(upTo: 59),
            let second = take(":") ? number(upTo: 60) : 0
        else { return nil }
        if year < 1000 { year += year < 50 ? 2000 : 1900 }
        var offset = (zoneHours[text.key(token { $0.isLetter })] ?? 0) * 60
        let sign = take("+") ? 1 : take("-") ? -1 : 0
        if sign != 0, let zone = number(upTo: 9999) { offset = sign * (zone / 100 * 60 + zone % 100) }
        let minutes = (days(year, month, day) * 24 + hour) * 60 + minute - offset
        return Timestamp(seconds: Int64(minutes * 60 + second))
    }

    /// Since 1970. The year is counted from March, so that the leap day is its last.
    private static func days(_ year: Int, _ month: Int, _ day: Int) -> Int {
        let years = month > 2 ? year : year - 1
        let leapDays: Int = years / 4 - years / 100 + years / 400
        let beforeMonth: Int = (153 * ((month + 9) % 12) + 2) / 5
        return years * 365 + leapDays + beforeMonth + day - 719_469
    }
}
