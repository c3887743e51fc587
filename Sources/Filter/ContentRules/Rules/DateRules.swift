import FilterValues
import MailValues
import MessageAnalysis

/// Compares the Date field with the time of arrival, and with the times that mail programs put into identifiers.
enum DateRules {
    private static let hour: Int64 = 3_600_000
    private static let lenient: Circumstances = [.ownClient, .bounce]

    static let all: [Rule] = [
        Rule(
            "date.malformed", 1.2, "The Date header is not a date", cause: "header-form", silencedBy: lenient
        ) {
            $0.date == nil ? $0.view.field("date")?.text : nil
        },
        Rule("date.future", 1.8, "The date is in the future", cause: "date", silencedBy: lenient) {
            guard let hours = hours(from: $0.context.receivedAt, to: $0.date), hours >= 3 else { return nil }
            return "by \(hours) hours"
        },
        Rule(
            "date.past", 1.5, "The date is more than a week before the arrival", cause: "date",
            silencedBy: lenient
        ) {
            age(of: $0, hoursLeast: 7 * 24)
        },
        Rule("_date.hours-ago") { age(of: $0, hoursLeast: 3) },
        Rule("_message-id.other-time") {
            guard let id = $0.messageID?.left, let time = outlookTime(id) ?? mozillaTime(id) else {
                return nil
            }
            return abs(hours(from: time, to: $0.date) ?? 0) > 7 * 24 ? "" : nil
        },
        Rule("_boundary.other-time") {
            guard let field = $0.view.field("content-type")?.raw, let last = field.lastIndex(of: 0x5F),
                let time = fileTime(high: field[(last + 1)...].prefix(8))
            else { return nil }
            return abs(hours(from: time, to: $0.date) ?? 0) > 7 * 24 ? "" : nil
        },
    ]

    private static func hours(from start: Timestamp?, to end: Timestamp?) -> Int64? {
        guard let start, let end else { return nil }
        return (end.milliseconds - start.milliseconds) / hour
    }

    private static func age(of message: RuleMessage, hoursLeast: Int64) -> String? {
        guard var age = hours(from: message.date, to: message.context.receivedAt), age >= hoursLeast else {
            return nil
        }
        // A saved message arrived when its newest Received field says, not when it is scored.
        if message.context.id == nil {
            age = hours(from: message.date, to: message.view.newestHop?.date) ?? 0
        }
        return age >= hoursLeast ? "\(age) hours old" : nil
    }

    /// `000d01ca53a0$8d3d5480$6400a8c0` is a counter, a Windows FILETIME and an address.
    private static func outlookTime(_ id: ArraySlice<UInt8>) -> Timestamp? {
        id.firstIndex(of: 0x24).flatMap { fileTime(high: id[..<$0].suffix(8)) }
    }

    /// A FILETIME counts 100 ns since 1601, so its upper half counts about 7 minutes.
    private static func fileTime(high digits: ArraySlice<UInt8>) -> Timestamp? {
        UInt32(digits.text, radix: 16).map {
            Timestamp(seconds: Int64(Double($0) * 429.4967296) - 11_644_473_600)
        }
    }

    /// `4BD487C5.1020304` begins with the Unix time.
    private static func mozillaTime(_ id: ArraySlice<UInt8>) -> Timestamp? {
        guard id.dropFirst(8).first == 0x2E else { return nil }
        return UInt32(id.prefix(8).text, radix: 16).map { Timestamp(seconds: Int64($0)) }
    }
}
