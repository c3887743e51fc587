import CustomerObjects
import MailValues

/// The place of a change in the log. Of two logs, the one with the higher last position has all confirmed changes.
package struct LogPosition: Codable, Sendable, Hashable, Comparable {
    /// The time of one writer, from a delegation, a start or a fail-over to the next.
    package struct Term: Codable, Sendable, Hashable, Comparable {
        /// The number of the delegation.
        var order: UInt64 = 0
        var round: UInt64 = 0

        package static func < (left: Self, right: Self) -> Bool {
            (left.order, left.round) < (right.order, right.round)
        }
    }

    var term = Term()
    package var number: UInt64 = 0

    package init() {}
    init(_ term: Term, _ number: UInt64) { (self.term, self.number) = (term, number) }

    package static func < (left: Self, right: Self) -> Bool {
        left.term == right.term ? left.number < right.number : left.term < right.term
    }
}

/// Records that take effect together. It is stored and sent as one line of values, and a zero before each record.
package struct LogEntry: Sendable, Equatable {
    var position: LogPosition
    var at: Timestamp
    var by: String
    var reason: String
    var records: [ObjectRecord]
    /// Each is a `FieldChange` in JSON. They end the line of values, where release 0.3.0 skips them.
    var fieldTexts: [String] = []

    init(
        _ position: LogPosition, at: Timestamp, by: String = "", reason: String = "",
        records: [ObjectRecord] = []
    ) {
        (self.position, self.at, self.records) = (position, at, records)
        (self.by, self.reason) = (Self.plain(by), Self.plain(reason))
    }

    package init?(octets: ArraySlice<UInt8>) {
        let parts = octets.split(separator: 0, omittingEmptySubsequences: false)
        let head = parts[0].split(separator: 0x09, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        // Far from the end of the range, so that no later change can overflow.
        let numbers = head.prefix(4).compactMap { UInt64($0) }.filter { $0 < 1 << 60 }
        let records = parts.dropFirst().compactMap { ObjectRecord(octets: Array($0)) }
        guard head.count >= 6, numbers.count == 4, records.count == parts.count - 1 else { return nil }
        self.init(
            LogPosition(.init(order: numbers[0], round: numbers[1]), numbers[2]),
            at: Timestamp(milliseconds: Int64(numbers[3])), by: head[4], reason: head[5], records: records)
        fieldTexts = Array(head[6...])
    }

    package var octets: [UInt8] {
        let term = position.term
        let head =
            "\(term.order)\t\(term.round)\t\(position.number)\t\(max(0, at.milliseconds))\t\(by)\t\(reason)"
        return records.reduce(into: Array(([head] + fieldTexts).joined(separator: "\t").utf8)) {
            $0 += [0] + $1.octets
        }
    }

    /// The records that `chappe customers log` shows.
    var listed: [(tenant: String?, summary: String)] {
        records.compactMap { record in
            guard record.kind == nil else { return (record.tenant, record.summary) }
            return Erasure(record).map { ($0.tenant, $0.summary) }
        }
    }

    private static func plain(_ text: String) -> String {
        String(text.unicodeScalars.filter { $0.value >= 0x20 }.prefix(600).map(Character.init))
    }
}
