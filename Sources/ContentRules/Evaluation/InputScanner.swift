import PatternMatching

/// The searches of all rules in one input, compiled for a single pass.
final class InputScanner: Sendable {
    /// What one pattern belongs to.
    struct Target {
        let rule: Int
        let search: Int
        let kind: Search.Kind
        /// 0 for an expression, whose start Hyperscan does not report.
        var lengthOctets = 0
    }

    let patterns: PatternSet
    let targets: [Target]

    init(_ input: RuleInput, _ definitions: [RuleDefinition], previous: PatternSet?) throws(RuleProblem) {
        var wanted: [Pattern] = []
        var targets: [Target] = []
        for rule in definitions.indices where definitions[rule].inputs.contains(input) {
            for (number, search) in definitions[rule].searches.enumerated() {
                for pattern in search.patterns {
                    var target = Target(rule: rule, search: number, kind: search.kind)
                    if case .literal(let octets) = pattern { target.lengthOctets = octets.count }
                    wanted.append(pattern)
                    targets.append(target)
                }
            }
        }
        self.targets = targets
        if let previous, previous.patterns == wanted {
            patterns = previous
            return
        }
        do { patterns = try PatternSet(wanted) } catch {
            let target = targets[error.index ?? targets.count - 1]
            let source = definitions[target.rule].searches[target.search].source
            let what =
                error.index == nil ? "its patterns together with those of the other rules" : source.quoted
            throw definitions[target.rule].entry.problem(at: source, "cannot compile \(what): \(error)")
        }
    }
}
