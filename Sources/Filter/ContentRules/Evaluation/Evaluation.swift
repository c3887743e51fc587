import FilterValues
import MessageAnalysis
import OctetKernels
import PatternMatching

/// One run of a rule set over one message. A sub-rule is evaluated only if a condition needs it.
struct Evaluation {
    /// The most pieces of evidence in one finding.
    static let quotesMost = 4

    enum Outcome: UInt8 { case unknown, matches, fails }

    private let set: RuleSet
    private let schedule: Schedule
    private let message: RuleMessage
    private let scratch: PatternSet.Scratch?
    private var matchCounts: [Int32]
    private var outcomes: [Outcome]
    private var hasHeader: [Bool]
    /// For each search, so that it counts once.
    private var isFound: [Bool]
    private var triggers: Schedule.Triggers = 0
    /// Empty between scans.
    private var occurrences: [PatternMatch] = []
    private var matched: [(rule: Int, text: ArraySlice<UInt8>, range: Range<Int>)] = []
    private var seen: [(rule: Int, text: String)] = []
    private var result = CheckResult()

    init(_ set: RuleSet, _ schedule: Schedule, _ message: RuleMessage, scratch: PatternSet.Scratch?) {
        (self.set, self.schedule, self.message, self.scratch) = (set, schedule, message, scratch)
        matchCounts = Array(repeating: 0, count: set.steps.count)
        outcomes = set.initialOutcomes
        hasHeader = Array(repeating: false, count: schedule.headers.count)
        isFound = Array(repeating: false, count: set.searchCount)
        occurrences.reserveCapacity(16)
        matched.reserveCapacity(16)
    }

    mutating func run() -> CheckResult {
        for (area, scanner) in schedule.areas { area.read(message) { scan($0, with: scanner) } }
        let fields = message.view.fields
        for index in fields.indices {
            guard let use = schedule.headers[fields[index].name] else { continue }
            if let number = use.number, !fields[index].raw.isEmpty { hasHeader[number] = true }
            if let scanner = use.scanner { scan(fields[index].decoded, with: scanner) }
        }
        set.steps.withUnsafeBytes(prefetch)
        set.conditions.withUnsafeBytes(prefetch)
        set.checks.withUnsafeBytes(prefetch)
        for (rule, needed) in schedule.reported where (needed == 0 || needed & triggers != 0) && matches(rule)
        {
            var quotes: [String] = []
            var visited = Array(repeating: false, count: outcomes.count)
            quote(rule: rule, into: &quotes, visited: &visited)
            let seen = quotes.count == 1 ? quotes[0] : quotes.joined(separator: ", ")
            result.findings.append(set.rules[rule].finding(seen: seen))
        }
        return result
    }

    private mutating func scan(_ text: ArraySlice<UInt8>, with scanner: InputScanner) {
        if !text.withUnsafeBytes({ scanner.scan($0, using: scratch, into: &occurrences) }) {
            result.skipped = [SkippedCheck("rules", reason: "not enough memory to search for patterns")]
        }
        guard !occurrences.isEmpty else { return }
        for (pattern, offset) in occurrences where pattern < scanner.targets.count {
            let target = scanner.targets[pattern]
            let search = set.steps[target.rule].firstSearch + target.search
            let end = text.startIndex + offset
            let range = end - target.lengthOctets..<end
            guard !isFound[search], target.kind.accepts(range, in: text) else { continue }
            isFound[search] = true
            triggers |= Schedule.trigger(target.rule)
            matchCounts[target.rule] += 1
            if Int(matchCounts[target.rule]) == set.steps[target.rule].matchesLeast {
                outcomes[target.rule] = .unknown
            }
            if matchCounts[target.rule] <= Self.quotesMost {
                matched.append((target.rule, text, target.kind == .domains ? text.indices : range))
            }
        }
        occurrences.removeAll(keepingCapacity: true)
    }

    @inline(__always)
    private mutating func matches(_ rule: Int) -> Bool {
        outcomes[rule] == .unknown ? evaluate(rule) : outcomes[rule] == .matches
    }

    @inline(never)
    private mutating func evaluate(_ rule: Int) -> Bool {
        let step = set.steps[rule]
        var matches = !step.hasCheck
        if let condition = step.condition { matches = value(condition) != 0 }
        if step.hasCheck, let text = set.checks[rule].run?(message) {
            matches = true
            if !text.isEmpty { seen.append((rule, text)) }
        }
        outcomes[rule] = matches ? .matches : .fails
        return matches
    }

    /// Most operands are rules, and need no call.
    @inline(__always)
    private mutating func value(_ node: Int) -> Int {
        if case .rule(let rule) = set.conditions[node] { matches(rule) ? 1 : 0 } else { compute(node) }
    }

    @inline(never)
    private mutating func compute(_ node: Int) -> Int {
        let isTrue: Bool
        switch set.conditions[node] {
        case .number(let number): return number
        case .count(let rule): return matches(rule) ? max(Int(matchCounts[rule]), 1) : 0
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
    private func quote(rule: Int, into quotes: inout [String], visited: inout [Bool]) {
        guard outcomes[rule] == .matches, !visited[rule] else { return }
        visited[rule] = true
        func add(_ text: String) {
            guard quotes.count < Self.quotesMost else { return }
            if !quotes.isEmpty {
                var core = text.drop { $0 == "\"" }
                _ = core.popLast()
                if quotes.contains(where: { [core = String(core)] in $0.includes(core) }) { return }
            }
            quotes.append(text)
        }
        for index in seen.indices where seen[index].rule == rule { add(seen[index].text.excerpt) }
        for index in matched.indices where matched[index].rule == rule {
            add("\"\(matched[index].text.context(of: matched[index].range).excerpt)\"")
        }
        if let node = set.steps[rule].condition { quote(node: node, into: &quotes, visited: &visited) }
    }

    private func quote(node: Int, into quotes: inout [String], visited: inout [Bool]) {
        switch set.conditions[node] {
        case .rule(let used), .count(let used): quote(rule: used, into: &quotes, visited: &visited)
        case .binary(_, let left, let right):
            quote(node: left, into: &quotes, visited: &visited)
            quote(node: right, into: &quotes, visited: &visited)
        case .number, .has, .measure, .circumstance, .not: break
        }
    }
}
