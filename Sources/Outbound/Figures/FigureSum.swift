import AdminProtocol
import MailValues

/// Adds up the sheets for a query.
package struct FigureSum {
    /// Further groups and replies count as `Row.other`.
    static let namesMost = 50_000
    static let repliesShown = 20

    private let query: FigureQuery
    private let conditions: [(dimension: FigureQuery.Dimension, value: String)]
    private let first: Period
    private var steps: [Counts]
    private var groups: [String: Counts] = [:]
    private var replies: [String: Counts] = [:]

    /// - Parameter steps: The hours or days of the report. There is at least one.
    package init(_ query: FigureQuery, steps: [Period]) {
        (self.query, first, self.steps) = (query, steps[0], steps.map { _ in Counts() })
        conditions = FigureQuery.Dimension.allCases.compactMap { each in query.value(each).map { (each, $0) }
        }
    }

    /// Two tenants may use one label. The key of a group is then the tenant, a tab and the mailing.
    private var namesOwners: Bool { query.by == .mailing && query.wanted[.tenant] == nil }

    package mutating func add(_ sheet: Sheet, at key: SheetKey) {
        let step = Period(first.length, at: key.period.start).number - first.number
        guard steps.indices.contains(step), key.tenantStart >= query.tenantSince ?? key.tenantStart else {
            return
        }
        let owner = namesOwners ? key.name + "\t" : ""
        for (row, counts) in sheet.rows {
            func value(_ dimension: FigureQuery.Dimension) -> String {
                switch dimension {
                case .tenant: key.name
                case .mailing: row.mailing
                case .provider: row.provider
                case .pool: row.pool
                case .address: key.kind == .address ? key.name : row.address
                }
            }
            guard conditions.allSatisfy({ value($0.dimension) == $0.value }) else { continue }
            steps[step].add(counts)
            if !query.needsOnlyTotals { Self.add(counts, to: owner + value(query.by), in: &groups) }
            if !row.reply.isEmpty { Self.add(counts, to: row.reply, in: &replies) }
        }
    }

    /// For a query that `needsOnlyTotals`. It gets the other figures from the sheets of the addresses.
    package mutating func add(total: Counts, ofTenant name: String) { Self.add(total, to: name, in: &groups) }

    private static func add(_ counts: Counts, to name: String, in table: inout [String: Counts]) {
        table[table.count < namesMost || table[name] != nil ? name : Row.other, default: Counts()].add(counts)
    }

    /// The groups beyond the query's limit become one, so that all groups add up to the total.
    package var report: FigureReport {
        var shown = Self.ranked(groups).filter { $0.key != Row.other }
        var rest = groups[Row.other] ?? Counts()
        for group in shown.dropFirst(query.limit) { rest.add(group.value) }
        shown = shown.prefix(query.limit) + (rest == Counts() ? [] : [(Row.other, rest)])
        return FigureReport(
            start: Moment(first.start), stepSeconds: first.length.seconds,
            total: .init(steps.reduce(into: Counts()) { $0.add($1) }), steps: steps.map { .init($0) },
            by: query.by, groups: shown.map(group),
            replies: Self.ranked(replies).prefix(Self.repliesShown).map {
                .init(text: $0, deferred: $1[.deferred], bounced: $1[.bounced] + $1[.bouncedLater])
            })
    }

    private func group(_ key: String, _ counts: Counts) -> FigureReport.Group {
        guard namesOwners, let tab = key.utf8.firstIndex(of: 0x09) else {
            return .init(name: key, figures: .init(counts))
        }
        return .init(
            name: String(Substring(key.utf8[tab...].dropFirst())),
            tenant: String(Substring(key.utf8[..<tab])), figures: .init(counts))
    }

    private static func ranked(_ table: [String: Counts]) -> [(key: String, value: Counts)] {
        table.map { (rank: -$1.progress, key: $0, value: $1) }.sorted {
            ($0.rank, $0.key) < ($1.rank, $1.key)
        }
        .map { ($0.key, $0.value) }
    }
}
