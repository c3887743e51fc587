/// Lays out a recorded decision as a sum, for `chappe explain` and `chappe score`.
package enum ScorePage {
    /// - Parameter findings: as `ScoreSheet.record` writes them.
    package static func lines(
        score: String, findings: [String], notChecked: [String], decision: [String]
    ) -> [String] {
        let rows = findings.map {
            $0.utf8.split(separator: 0x20, maxSplits: 2).map { String(decoding: $0, as: UTF8.self) }
        }
        let width = rows.map { $0.first?.count ?? 0 }.max() ?? 0
        let lines = zip(rows, findings).map { row, entry in
            guard row.count > 1, row[1].last == ":" else { return entry }
            let name = row[0] + String(repeating: " ", count: width - row[0].count)
            return "\(aligned(row[1].dropLast()))  \(name)  \(row.dropFirst(2).joined())"
        }
        return lines + ["\(aligned(score[...]))  score"] + notChecked.map { "not checked: \($0)" } + decision
    }

    /// Aligns the decimal points.
    private static func aligned(_ points: Substring) -> String {
        let whole = points.prefix { $0 != "." }.count
        let after = max(0, 4 - (points.count - whole))
        return String(repeating: " ", count: max(0, 4 - whole)) + points
            + String(repeating: " ", count: after)
    }
}
