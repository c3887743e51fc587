package import FilterValues

/// A rule from a file, checked but not compiled.
package struct RuleDefinition: Sendable {
    static let weightRange = -1_000.0...1_000.0
    static let nameOctetsLongest = 64

    let entry: RuleEntry
    var rule: Rule
    var inputs: [RuleInput] = []
    var searches: [Search] = []
    var matchesLeast = 1
    var condition: RuleEntry.Text?

    package var name: String { rule.kind.name }
    package var mode: CheckMode { rule.mode }
    /// Nil for a sub-rule.
    package var kind: FindingKind? { rule.isReported ? rule.kind : nil }

    package init(_ entry: RuleEntry) throws(RuleProblem) {
        self.entry = entry
        rule = Rule(entry.name.text, 0, "Matches the rule \(entry.name.text)", check: nil)
        guard Self.isName(entry.name.text), entry.name.text.utf8.contains(0x2E) else {
            throw entry.problem(
                "write the name as `group.name`, with a-z, digits and hyphens, such as `local.offer`")
        }
        for field in entry.fields { try read(field) }
        if let problem = inconsistency { throw entry.problem(problem) }
    }

    private var inconsistency: String? {
        if entry.fields.contains(where: { $0.key.text == "weight" }) != rule.isReported {
            return rule.isReported
                ? "`weight` is missing; add it, or begin the name with `_` for a sub-rule"
                : "a sub-rule has no weight; remove `weight` or the `_` in the name"
        }
        if searches.isEmpty {
            if !inputs.isEmpty { return "add `pattern`, `words` or `domains` to say what to search for" }
            return condition == nil ? "it tests nothing; add `pattern`, `words`, `domains` or `when`" : nil
        }
        if inputs.isEmpty { return "add `in` or `header` to say where to search, such as `in: text`" }
        return matchesLeast > searches.count ? "`at-least` exceeds the number of entries; lower it" : nil
    }

    private mutating func read(_ field: RuleEntry.Field) throws(RuleProblem) {
        let entry = entry
        func all<Value>(
            _ expected: @autoclosure () -> String, _ parse: (String) -> Value?
        ) throws(RuleProblem) -> [Value] {
            try field.values.map { value throws(RuleProblem) in
                if let parsed = parse(value.text) { return parsed }
                throw entry.problem(
                    at: value, "\(field.key.quoted) expects \(expected()), not \(value.quoted)")
            }
        }
        func one<Value>(_ expected: String, _ parse: (String) -> Value?) throws(RuleProblem) -> Value {
            if field.values.count == 1 { return try all(expected, parse)[0] }
            throw entry.problem(at: field.key, "\(field.key.quoted) expects one value: \(expected)")
        }
        switch field.key.text {
        case "summary":
            rule.kind.summary = try one("text") {
                $0.split(whereSeparator: \.isNewline).joined(separator: " ")
            }
        case "cause": rule.kind.cause = try one("a name in lower case") { Self.isName($0) ? $0 : nil }
        case "weight":
            rule.kind.weight = try one("a number from -1000 to 1000, such as 2.5") {
                Double($0).flatMap { Self.weightRange.contains($0) ? $0 : nil }
            }
        case "mode": rule.mode = try one("on, watch or off") { CheckMode(rawValue: $0.lowercased()) }
        case "hard-reason":
            rule.hardReason = try one("`test`") { $0 == "test" ? Finding.HardReason.test : nil }
        case "silenced-by":
            let known = Circumstances.names
            let named = try all(Self.choice(known.map(\.name))) { name in
                known.first { $0.name == name }?.value
            }
            rule.silencedBy = Circumstances(named)
        case "in":
            inputs += try all(Self.choice(RuleInput.Area.allCases.map(\.rawValue))) {
                RuleInput.Area(rawValue: $0.lowercased()).map(RuleInput.area)
            }
        case "header": inputs += try all("a header name without a colon", RuleInput.init(headerName:))
        case "at-least": matchesLeast = try one("a number above 0") { Int($0).flatMap { $0 > 0 ? $0 : nil } }
        case "when": condition = try one("a condition") { _ in field.values.first }
        default:
            guard let kind = Search.Kind(rawValue: field.key.text) else {
                throw entry.problem(
                    at: field.key,
                    "unknown key \(field.key.quoted); the keys are summary, weight, cause, mode, silenced-by, in, "
                        + "header, pattern, words, domains, at-least and when")
            }
            let patterns = try all(kind.expectation, kind.patterns)
            searches += zip(field.values, patterns).map { Search(kind: kind, source: $0, patterns: $1) }
        }
    }

    private static func choice(_ names: [String]) -> String { "one of " + names.joined(separator: ", ") }

    /// Names appear in X-Spam-Status and in metrics.
    private static func isName(_ text: String) -> Bool {
        (1...nameOctetsLongest).contains(text.utf8.count)
            && text.utf8.allSatisfy { $0.isLowercase || $0.isDigit || "._-".utf8.contains($0) }
    }
}
