package import AdminProtocol
package import MailValues

/// Selects rows of the sheets, and says how to group them.
package struct FigureQuery: Sendable {
    package enum Dimension: String, Codable, Sendable, CaseIterable {
        case tenant, mailing, provider, pool, address
    }

    package static let daysMost = 400
    static let groupsMost = 10_000

    package var wanted: [Dimension: String] = [:]
    /// Leaves out the earlier tenants of the name.
    package var tenantSince: Timestamp?
    package var by = Dimension.provider
    package var days: [Period]
    package var limit = 50

    package init(days: [Period]) { self.days = days }

    package init(_ request: any AdminRequest, now: Timestamp) throws(AdminProblem) {
        // A misspelt condition would select everybody's mail.
        let known = Routes.figures.outline.query
        guard request.query.allSatisfy({ known.contains($0.name) }) else {
            throw AdminProblem(.badRequest, "the parameters are \(known.joined(separator: ", "))")
        }
        func day(_ name: String) throws(AdminProblem) -> Int? {
            try request.day(name).flatMap { Moment($0 + "T00:00:00Z") }.map {
                Period(.day, at: $0.timestamp).number
            }
        }
        let last = try day("to") ?? Period(.day, at: now).number
        let first = try day("from") ?? last
        guard (0..<Self.daysMost).contains(last - first) else {
            throw AdminProblem(.badRequest, "the period must have 1 to \(Self.daysMost) days")
        }
        days = (first...last).map { Period(.day, number: $0) }
        for dimension in Dimension.allCases {
            wanted[dimension] = request.parameter(dimension.rawValue).flatMap { $0.isEmpty ? nil : $0 }
        }
        wanted[.tenant] = try request.caller.tenant(naming: wanted[.tenant])
        wanted[.provider] = wanted[.provider]?.lowercased()
        wanted[.address] = wanted[.address].map { IPAddress($0)?.description ?? $0 }
        tenantSince = request.caller.tenant?.since.timestamp
        limit = try request.number("limit", 1...Self.groupsMost) ?? limit
        guard let by = Dimension(rawValue: request.parameter("by") ?? by.rawValue) else {
            throw AdminProblem(.badRequest, "`by` must be tenant, mailing, provider, pool or address")
        }
        self.by = by
    }

    /// Selects the mail that has no such value. No tenant, pool or address can have this name.
    package static let none = "(none)"

    /// The sheets that can answer it. Those of the addresses are fewer.
    package var kind: SheetKey.Kind {
        [Dimension.tenant, .mailing].contains { wanted[$0] != nil || by == $0 } ? .tenant : .address
    }

    /// Nil if it needs all sheets of its kind.
    package var sheetName: String? { value(kind == .tenant ? .tenant : .address) }

    /// Whether the total of each tenant's sheet is enough for the groups.
    package var needsOnlyTotals: Bool { by == .tenant && wanted.isEmpty }

    func value(_ dimension: Dimension) -> String? { wanted[dimension].map { $0 == Self.none ? "" : $0 } }
}

extension AdminRequest {
    /// A parameter that is a date.
    package func day(_ name: String) throws(AdminProblem) -> String? {
        guard let text = parameter(name) else { return nil }
        guard text.utf8.count == 10, Moment(text + "T00:00:00Z") != nil else {
            throw AdminProblem(.badRequest, "`\(name)` must be a day such as 2026-01-31")
        }
        return text
    }
}
