package import FilterValues

/// Turns findings into a score: applies the operator's changes, silences findings, and counts each cause once.
package struct Scoring: Sendable, Equatable {
    /// What the configuration says about one kind of finding.
    package enum Change: Sendable, Equatable {
        case mode(CheckMode)
        /// A finding of varying weight is scaled by `weight / standard`.
        case weight(Double, standard: Double)

        /// Reads a mode, or a weight from -1000 to 1000.
        package init?(_ text: String, standard: Double) {
            if let mode = CheckMode(rawValue: text.lowercased()) {
                self = .mode(mode)
            } else {
                guard let weight = Double(text), weight.magnitude <= 1000 else { return nil }
                self = .weight(weight, standard: standard)
            }
        }
    }

    /// Our own receipts and payslips have these, and must not reach the threshold `hold` because of them.
    private static let usualInOwnMail: Set = [
        "file.page", "file.encrypted-archive", "file.encrypted-document",
    ]

    /// By the name of the finding.
    package var changes: [String: Change] = [:]

    package init() {}

    package func sheet(for result: CheckResult) -> ScoreSheet {
        var lines = result.findings.compactMap { line(for: $0, result.circumstances) }
        lines.sort { abs($0.finding.weight) > abs($1.finding.weight) }
        var strongest = [String: String](minimumCapacity: lines.count)
        for index in lines.indices where lines[index].state == .counted {
            let finding = lines[index].finding
            if let name = strongest[finding.cause] {
                lines[index].state = .sameCause(as: name)
            } else {
                strongest[finding.cause] = finding.name
            }
        }
        return ScoreSheet(lines: lines)
    }

    /// The finding as configured; nil if it is switched off.
    package func configured(_ finding: Finding) -> Finding? {
        var finding = finding
        switch changes[finding.name] {
        case .mode(.off): return nil
        case .mode(let mode): finding.isWatched = mode == .watch
        case .weight(let weight, let standard):
            finding.weight = standard == 0 ? weight : finding.weight / standard * weight
        case nil: break
        }
        finding.weight = Points.rounded(finding.weight)
        return finding
    }

    private func line(for finding: Finding, _ circumstances: Circumstances) -> ScoreSheet.Line? {
        guard let finding = configured(finding) else { return nil }
        var silencing = finding.silencedBy.intersection(circumstances)
        if circumstances.contains(.ownClient), Self.usualInOwnMail.contains(finding.name) {
            silencing.insert(.ownClient)
        }
        if !silencing.isEmpty { return ScoreSheet.Line(finding: finding, state: .silenced(by: silencing)) }
        return ScoreSheet.Line(finding: finding, state: finding.isWatched ? .watched : .counted)
    }
}
