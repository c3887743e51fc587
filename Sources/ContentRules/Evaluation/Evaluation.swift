import FilterValues
import MessageAnalysis
import PatternMatching

/// One run of a rule set over one message. A sub-rule is evaluated only if a condition needs it.
struct Evaluation {
    /// The most pieces of evidence in one finding.
    static let quotesMost = 4

    private struct State {
        var matchCount: Int32 = 0
        var matches: Bool?
    }

    private let set: RuleSet
    private let message: RuleMessage
    private var states: [State]
    private var hasHeader: [Bool]
    /// The rule and the number of each search that was found, so that it counts once.
    private var found: Set<Int> = []
    private var matched: [(rule: Int, text: ArraySlice<UInt8>, range: Range<Int>)] = []
    private var seen: [(rule: Int, text: String)] = []
    private var result = CheckResult()

    init(_ set: RuleSet, _ message: RuleMessage) {
        self.set = set
        self.message = message
        states = Array(repeating: State(), count: set.steps.count)
        hasHeader = Array(repeating: false, count: set.headers.count)
        found.reserveCapacity(16)
        matched.reserveCapacity(16)
    }

    mutating func run() -> CheckResult {
        for (area, scanner) in set.areaScanners { area.read(message) { scan($0, with: scanner) } }
        let fields = message.view.fields
        for index in fields.indices {
            guard let use = set.headers[fields[index].name] else { continue }
            if let number = use.number, !fields[index].raw.isEmpty { hasHeader[number] = true }
            if let scanner = use.scanner { scan(fields[index].decoded, with: scanner) }
        }
        for rule in set.reported where matches(rule) {
            var quotes: [String] = []
            var visited: Set<Int> = []
            quote(rule: rule, into: &quotes, visited: &visited)
            result.findings.append(set.rules[rule].finding(seen: quotes.joined(separator: ", ")))
        }
        return result
    }

    private mutating func scan(_ text: ArraySlice<UInt8>, with scanner: InputScanner) {
        let isComplete = scanner.patterns.scan(text) { pattern, offset in
            guard pattern < scanner.targets.count else { return }
            let target = scanner.targets[pattern]
            let end = text.startIndex + offset
            let range = end - target.lengthOctets..<end
            guard target.kind.accepts(range, in: text),
                found.insert(target.rule << 32 | target.search).inserted
            else { return }
            states[target.rule].matchCount += 1
            if states[target.rule].matchCount <= Self.quotesMost {
                matched.append((target.rule, text, target.kind == .domains ? text.indices : range))
            }
        }
        if !isComplete {
            result.skipped = [SkippedCheck("rules", reason: "not enough memory to search for patterns")]
        }
    }

    @inline(__always)
    private mutating func matches(_ rule: Int) -> Bool {
        let state = states[rule]
        guard Int(state.matchCount) >= set.steps[rule].matchesLeast else { return false }
        if let known = state.matches { return known }
        return evaluate(rule)
    }

    private mutating func evaluate(_ rule: Int) -> Bool {
        let step = set.steps[rule]
        var matches = !step.hasCheck
        if let condition = step.condition { matches = value(condition) != 0 }
        if step.hasCheck, let text = set.rules[rule].check?(message) {
            matches = true
            if !text.isEmpty { seen.append((rule, text)) }
        }
        states[rule].matches = matches
        return matches
    }

    private mutating func value(_ node: Int) -> Int {
        let isTrue: Bool
        switch set.conditions[node] {
        case .number(let number): return number
        case .count(let rule): return matches(rule) ? max(Int(states[rule].matchCount), 1) : 0
        case .measure(let measure): return measure.value(in: message)
        case .rule(let rule): isTrue = matches(rule)
        case .circumstance(let circumstance): isTrue = message.circumstances.contains(circumstance)
        case .has(let header): isTrue = hasHeader[header]
        case .not(let operand): isTrue = value(operand) == 0
        case .binary(let sign, let first, let second):
            let left = value(first)
            switch sign {
            case .plus: return left + value(second)
            case .or: isTrue = left != 0 || value(second) != 0
            case .and: isTrue = left != 0 && value(second) != 0
            case .less: isTrue = left < value(second)
            case .atMost: isTrue = left <= value(second)
            case .equal: isTrue = left == value(second)
            case .atLeast: isTrue = left >= value(second)
            case .greater: isTrue = left > value(second)
            }
        }
        return isTrue ? 1 : 0
    }

    // MARK: Evidence

    /// Collects what a matching rule saw, and what the rules in its condition saw.
    private func quote(rule: Int, into quotes: inout [String], visited: inout Set<Int>) {
        guard states[rule].matches == true, visited.insert(rule).inserted else { return }
        func add(_ text: String) {
            let core = String(text.drop { $0 == "\"" }.dropLast())
            if quotes.count < Self.quotesMost, !quotes.contains(where: { $0.includes(core) }) {
                quotes.append(text)
            }
        }
        for item in seen where item.rule == rule { add(item.text.excerpt) }
        for item in matched where item.rule == rule {
            add("\"\(item.text.context(of: item.range).excerpt)\"")
        }
        var pending = set.steps[rule].condition.map { [$0] } ?? []
        while let node = pending.popLast() {
            switch set.conditions[node] {
            case .rule(let used), .count(let used): quote(rule: used, into: &quotes, visited: &visited)
            case .binary(_, let left, let right): pending += [right, left]
            case .number, .has, .measure, .circumstance, .not: break
            }
        }
    }
}
