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

    /// Hyperscan is faster with fewer phrases than this, if it has to read the input anyway.
    private static let indexedPhrasesLeast = 48

    let patterns: PatternSet?
    private let phrases: PhraseIndex?
    /// Those of `patterns`, then those of `phrases`.
    let targets: [Target]

    init(_ input: RuleInput, _ definitions: [RuleDefinition], previous: PatternSet?) throws(RuleProblem) {
        var all: [(target: Target, pattern: Pattern, phrase: [UInt8]?)] = []
        for rule in definitions.indices where definitions[rule].inputs.contains(input) {
            for (number, search) in definitions[rule].searches.enumerated() {
                for pattern in search.patterns {
                    var target = Target(rule: rule, search: number, kind: search.kind)
                    var phrase: [UInt8]?
                    if case .literal(let octets) = pattern {
                        target.lengthOctets = octets.count
                        if PhraseIndex.accepts(octets) { phrase = octets }
                    }
                    all.append((target, pattern, phrase))
                }
            }
        }
        var indexed = all.filter { $0.phrase != nil }
        if indexed.count < min(all.count, Self.indexedPhrasesLeast) { indexed = [] }
        let others = all.filter { indexed.isEmpty || $0.phrase == nil }
        let wanted = others.map { $0.pattern }
        let targets = (others + indexed).map { $0.target }
        self.targets = targets
        phrases =
            indexed.isEmpty ? nil : PhraseIndex(zip(others.count..., indexed).map { ($0, $1.phrase ?? []) })
        if wanted.isEmpty || previous?.patterns == wanted {
            patterns = wanted.isEmpty ? nil : previous
            return
        }
        do { patterns = try PatternSet(wanted) } catch {
            let target = targets[error.index ?? wanted.count - 1]
            let source = definitions[target.rule].searches[target.search].source
            let what =
                error.index == nil ? "its patterns together with those of the other rules" : source.quoted
            throw definitions[target.rule].entry.problem(at: source, "cannot compile \(what): \(error)")
        }
    }

    /// Fills `matches`, which must be empty, in the order of their ends. Returns false if some may be missing.
    func scan(
        _ text: UnsafeRawBufferPointer, using scratch: PatternSet.Scratch?, into matches: inout [PatternMatch]
    ) -> Bool {
        let isComplete = patterns?.scan(text, using: scratch, into: &matches) ?? true
        guard let phrases else { return isComplete }
        phrases.scan(text, into: &matches)
        if matches.count > 1 { matches.sort { $0.end < $1.end } }
        return isComplete
    }
}
