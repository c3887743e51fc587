import Figures
import HostSystem
import MailValues
import QueueEngine
import Services

extension FigureService {
    /// Reads only this node's disk, which has the sheets of all members.
    func report(for query: FigureQuery) async throws -> FigureReport {
        await store()
        return try await withTaskExecutorPreference(DiskExecutor.shared) { try sum(query).report }
    }

    private func sum(_ query: FigureQuery) throws -> FigureSum {
        let (summaries, now) = (sheets.summaries, context.clock())
        let hasHours = query.days.allSatisfy { sheets.keeps($0.hours[0], now: now) }
        let begun = (hasHours ? query.days.flatMap(\.hours) : query.days).filter { $0.start <= now }
        let periods = query.days.flatMap {
            hasHours || SheetStore.hoursAreAhead(of: $0, in: summaries) ? $0.hours : [$0]
        }
        var sum = FigureSum(query, steps: begun.isEmpty ? query.days : begun)
        for period in periods where summaries[period] != nil {
            try Task.checkCancellation()
            let kind = query.needsOnlyTotals ? .address : query.kind
            try sheets.scan(SheetKey.prefix(period, kind, query.sheetName)) { key, octets in
                if let sheet = Sheet(octets: octets[...]) { sum.add(sheet, at: key) }
                return true
            }
            guard query.needsOnlyTotals else { continue }
            try sheets.scan(SheetKey.prefix(period, .tenant)) { key, octets in
                if let total = Sheet.total(in: octets) { sum.add(total: total, ofTenant: key.name) }
                return true
            }
        }
        return sum
    }
}
