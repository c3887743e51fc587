/// The rules to evaluate for a message, and the inputs that they need.
final class Schedule: Sendable {
    /// A set of rules with searches. Several rules share each bit, so the set may seem larger than it is.
    typealias Triggers = UInt128

    /// A rule can match only if a search of one of its triggers was found, or if it has no triggers.
    let reported: [(rule: Int, triggers: Triggers)]
    let areas: [(area: RuleInput.Area, scanner: InputScanner)]
    /// For each header that rules use: its searches, and its number in `Condition.has`.
    let headers: [String: (scanner: InputScanner?, number: Int?)]

    static func trigger(_ rule: Int) -> Triggers { 1 &<< Triggers(truncatingIfNeeded: rule) }

    init(
        reporting rules: [Int], _ links: RuleSet.Links, scanners: [(input: RuleInput, scanner: InputScanner)]
    ) {
        var known: [Int: Triggers] = [:]
        func triggers(rule: Int) -> Triggers {
            if links.steps[rule].matchesLeast > 0 { return Self.trigger(rule) }
            let found = known[rule] ?? links.steps[rule].condition.map(triggers(node:)) ?? 0
            known[rule] = found
            return found
        }
        func triggers(node: Int) -> Triggers {
            switch links.parser.nodes[node] {
            case .rule(let rule), .count(let rule): return triggers(rule: rule)
            case .binary(let sign, let first, let second):
                let (left, right) = (triggers(node: first), triggers(node: second))
                switch (sign, links.parser.nodes[second]) {
                case (.and, _): return left != 0 ? left : right
                case (.or, _), (.plus, _): return left != 0 && right != 0 ? left | right : 0
                case (.greater, .number), (.atLeast, .number(1...)): return left
                default: return 0
                }
            case .number, .has, .measure, .circumstance, .not: return 0
            }
        }
        reported = rules.map { ($0, triggers(rule: $0)) }

        var (needed, pending) = (Set<Int>(), rules)
        while let rule = pending.popLast() {
            if needed.insert(rule).inserted { pending += links.uses[rule] }
        }
        var areas: [(area: RuleInput.Area, scanner: InputScanner)] = []
        var headers: [String: (scanner: InputScanner?, number: Int?)] = [:]
        for (number, name) in links.parser.headerNames.enumerated() { headers[name] = (nil, number) }
        for (input, scanner) in scanners where scanner.targets.contains(where: { needed.contains($0.rule) }) {
            switch input {
            case .area(let area): areas.append((area, scanner))
            case .header(let name): headers[name, default: (nil, nil)].scanner = scanner
            }
        }
        (self.areas, self.headers) = (areas, headers)
    }
}
