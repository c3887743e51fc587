import FilterValues

/// A check and the finding that it reports.
struct Rule: Sendable {
    /// Returns nil if the rule does not match. Otherwise it returns what it saw, which may be empty.
    typealias Check = @Sendable (RuleMessage) -> String?

    var kind: FindingKind
    var silencedBy: Circumstances
    var hardReason: Finding.HardReason?
    var mode = CheckMode.on
    /// Nil for a rule from a file.
    let check: Check?

    /// A name that begins with `_` marks a sub-rule: conditions use it, and it is no finding.
    var isReported: Bool { kind.name.utf8.first != 0x5F }

    init(
        _ name: String, _ weight: Double = 0, _ summary: String = "", cause: String? = nil,
        silencedBy: Circumstances = [], check: Check?
    ) {
        kind = FindingKind(name, weight: weight, cause: cause, summary: summary)
        self.silencedBy = silencedBy
        self.check = check
    }

    func finding(seen: String) -> Finding {
        Finding(
            kind.name, weight: kind.weight,
            evidence: seen.isEmpty ? kind.summary : "\(kind.summary): \(seen)",
            cause: kind.cause, silencedBy: silencedBy, hardReason: hardReason, isWatched: mode == .watch)
    }
}
