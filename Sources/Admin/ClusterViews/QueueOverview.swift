import AdminProtocol
import MailValues
import QueueEngine

/// `GET /v1/overview/queue`: the entries by destination and age. A message to two domains has two entries.
struct QueueOverview: Codable, Sendable, Equatable {
    struct Row: Codable, Sendable, Equatable {
        var domain: String
        var ages = [Int](repeating: 0, count: QueueSummary.ageBounds.count + 1)
        var held = 0
        /// Ids of some messages, the held ones first.
        var samples: [String] = []

        var entries: Int { ages.reduce(0, +) }

        mutating func add(_ other: Row) {
            func bounded(_ count: Int) -> Int { min(max(count, 0), 1 << 40) }
            for (index, count) in zip(ages.indices, other.ages) { ages[index] += bounded(count) }
            held += bounded(other.held)
            samples = Array((samples + other.samples).prefix(2 * EntryCensus.samplesMost))
        }
    }

    /// A member reports its largest domains. The total includes the others.
    static let rowsMost = 50

    var schema = AdminAPI.schema
    var ageBoundsMinutes = QueueSummary.ageBounds
    var rows: [Row]
    var total = Row(domain: "")
    var unanswered: [String: String] = [:]

    init(_ census: [Domain: EntryCensus]) {
        func size(_ count: EntryCensus) -> Int { count.ages.reduce(0, +) }
        for count in census.values { total.add(Row(domain: "", ages: count.ages, held: count.held)) }
        rows = census.map { (size($1), $0, $1) }.sorted { $0.0 > $1.0 }.prefix(Self.rowsMost).map {
            _, domain, count in
            Row(
                domain: domain.name, ages: count.ages, held: count.held,
                samples: (count.heldSamples + count.samples).map(\.description))
        }
    }

    init(merging members: [QueueOverview]) {
        var byDomain: [String: Row] = [:]
        for member in members {
            total.add(member.total)
            for row in member.rows { byDomain[row.domain, default: Row(domain: row.domain)].add(row) }
        }
        rows = Array(
            byDomain.values.sorted { ($1.entries, $0.domain) < ($0.entries, $1.domain) }.prefix(Self.rowsMost)
        )
    }
}
