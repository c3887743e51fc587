package import FilterValues
package import MessageAnalysis
import PatternMatching
import Synchronization

/// All rules, compiled. Threads may share it.
package final class RuleSet: Sendable {
    /// The longest chain of rules that use each other.
    static let nestingDeepest = 16

    /// What the evaluation of one rule needs. It has no references, so reading it costs no reference counting.
    struct Step {
        var matchesLeast = 0
        var condition: Int?
        var hasCheck = false
        /// The number of searches in all earlier rules.
        var firstSearch = 0
    }

    /// Swift adds an extra call to a function that is stored directly in an array.
    struct Check { let run: Rule.Check? }

    /// The rules with their conditions parsed. `uses` lists the rules in the condition of each.
    typealias Links = (steps: [Step], uses: [[Int]], parser: ConditionParser)

    let rules: [Rule]
    let steps: [Step]
    /// Stored separately from `rules`, so that they fill few cache lines.
    let checks: [Check]
    let conditions: [Condition]
    /// A rule with searches fails until enough of them are found.
    let initialOutcomes: [Evaluation.Outcome]
    let searchCount: Int
    let brands: Brands
    private let schedule: Schedule
    /// Without the rules that never count for our own clients.
    private let ownClientSchedule: Schedule
    private let scanners: [(input: RuleInput, scanner: InputScanner)]
    private let idleScratch = Mutex<[PatternSet.Scratch]>([])

    /// - Parameter previous: its compiled patterns are used again for each input whose patterns are unchanged.
    package init(
        _ definitions: [RuleDefinition], brands: Brands, previous: RuleSet? = nil
    ) throws(RuleProblem) {
        let rules = definitions.map(\.rule) + RuleCatalog.rules
        self.rules = rules
        checks = rules.map { Check(run: $0.check) }
        self.brands = brands
        let links = try Self.link(definitions, rules)
        (steps, conditions) = (links.steps, links.parser.nodes)
        initialOutcomes = links.steps.map { $0.matchesLeast > 0 ? .fails : .unknown }
        searchCount = definitions.reduce(0) { $0 + $1.searches.count }
        var scanners: [(input: RuleInput, scanner: InputScanner)] = []
        for input in definitions.flatMap(\.inputs) where !scanners.contains(where: { $0.input == input }) {
            let compiled = previous?.scanners.first { $0.input == input }?.scanner.patterns
            scanners.append((input, try InputScanner(input, definitions, previous: compiled)))
        }
        self.scanners = scanners
        let reported = rules.indices.filter { rules[$0].isReported }
        schedule = Schedule(reporting: reported, links, scanners: scanners)
        ownClientSchedule = Schedule(
            reporting: reported.filter { !rules[$0].silencedBy.contains(.ownClient) }, links,
            scanners: scanners)
    }

    package func examine(
        _ view: MessageView, context: MailContext, circumstances: Circumstances, own: OwnNames,
        isAuthenticationUnknown: Bool = false
    ) -> CheckResult {
        let scratch =
            idleScratch.withLock { $0.popLast() }
            ?? PatternSet.Scratch(for: scanners.compactMap { $0.scanner.patterns })
        defer { if let scratch { idleScratch.withLock { $0.append(scratch) } } }
        let message = RuleMessage(
            view, context: context, circumstances: circumstances, own: own, brands: brands)
        message.isAuthenticationUnknown = isAuthenticationUnknown
        var evaluation = Evaluation(
            self, circumstances.contains(.ownClient) ? ownClientSchedule : schedule, message, scratch: scratch
        )
        return evaluation.run()
    }

    private static func link(
        _ definitions: [RuleDefinition], _ rules: [Rule]
    ) throws(RuleProblem) -> Links {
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
        var searchCount = 0
        for (index, definition) in definitions.enumerated() {
            steps[index].firstSearch = searchCount
            searchCount += definition.searches.count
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
        return (steps, uses, parser)
    }
}
