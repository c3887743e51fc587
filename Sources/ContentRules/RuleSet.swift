package import FilterValues
package import MessageAnalysis
import PatternMatching

/// All rules, compiled. Threads may share it.
package final class RuleSet: Sendable {
    /// The longest chain of rules that use each other.
    static let nestingDeepest = 16

    /// What the evaluation of one rule needs. It has no references, so reading it costs no reference counting.
    struct Step {
        var matchesLeast = 0
        var condition: Int?
        var hasCheck = false
    }

    let rules: [Rule]
    let steps: [Step]
    let reported: [Int]
    let conditions: [Condition]
    let areaScanners: [(area: RuleInput.Area, scanner: InputScanner)]
    /// For each header that rules use: its searches, and its number in `Condition.has`.
    let headers: [String: (scanner: InputScanner?, number: Int?)]
    let brands: Brands
    private let scanners: [RuleInput: InputScanner]

    /// - Parameter previous: its compiled patterns are used again for each input whose patterns are unchanged.
    package init(
        _ definitions: [RuleDefinition], brands: Brands, previous: RuleSet? = nil
    ) throws(RuleProblem) {
        let rules = definitions.map(\.rule) + RuleCatalog.rules
        self.rules = rules
        self.brands = brands
        reported = rules.indices.filter { rules[$0].isReported }
        let (steps, parser) = try Self.link(definitions, rules)
        (self.steps, conditions) = (steps, parser.nodes)
        var scanners: [RuleInput: InputScanner] = [:]
        var areas: [(area: RuleInput.Area, scanner: InputScanner)] = []
        var headers: [String: (scanner: InputScanner?, number: Int?)] = [:]
        for (number, name) in parser.headerNames.enumerated() { headers[name] = (nil, number) }
        for input in definitions.flatMap(\.inputs) where scanners[input] == nil {
            let scanner = try InputScanner(input, definitions, previous: previous?.scanners[input]?.patterns)
            scanners[input] = scanner
            switch input {
            case .area(let area): areas.append((area, scanner))
            case .header(let name): headers[name, default: (nil, nil)].scanner = scanner
            }
        }
        (self.scanners, areaScanners, self.headers) = (scanners, areas, headers)
    }

    package func examine(
        _ view: MessageView, context: MailContext, circumstances: Circumstances, own: OwnNames
    ) -> CheckResult {
        var evaluation = Evaluation(
            self, RuleMessage(view, context: context, circumstances: circumstances, own: own, brands: brands))
        return evaluation.run()
    }

    private static func link(
        _ definitions: [RuleDefinition], _ rules: [Rule]
    ) throws(RuleProblem) -> ([Step], ConditionParser) {
        var indices: [String: Int] = [:]
        for (index, rule) in rules.enumerated() {
            guard let first = indices.updateValue(index, forKey: rule.kind.name) else { continue }
            let owner =
                index < definitions.count ? "a rule in \(definitions[index].entry.file)" : "a built-in rule"
            throw definitions[first].entry.problem("\(owner) has the same name; choose another name")
        }
        var parser = ConditionParser(ruleIndices: indices)
        var steps = rules.map { Step(hasCheck: $0.check != nil) }
        var uses = [[Int]](repeating: [], count: rules.count)
        for (index, definition) in definitions.enumerated() {
            if !definition.searches.isEmpty { steps[index].matchesLeast = definition.matchesLeast }
            if definition.rule.mode == .off { steps[index].matchesLeast = .max }
            guard let condition = definition.condition else { continue }
            do {
                let parsed = try parser.parse(condition.text)
                (steps[index].condition, uses[index]) = (parsed.root, parsed.usedRules)
            } catch {
                throw definition.entry.problem(at: condition, "`when` \(error)")
            }
        }
        var tooDeep = Set(rules.indices)
        for _ in 0..<nestingDeepest {
            tooDeep = tooDeep.filter { uses[$0].contains(where: tooDeep.contains) }
        }
        if let index = tooDeep.max() {
            throw definitions[index].entry.problem(
                at: definitions[index].condition,
                "`when` leads to a loop or through more than \(nestingDeepest) rules; remove a reference")
        }
        return (steps, parser)
    }
}
