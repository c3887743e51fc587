import FilterValues

/// One node of a `when` condition. Its value is a number; 0 is false. Operands are indices of other nodes.
enum Condition: Sendable {
    enum Operator: String {
        case or, and
        case less = "<", atMost = "<=", equal = "=", atLeast = ">=", greater = ">"
        case plus = "+"
    }

    case number(Int)
    case rule(Int)
    /// The number of a rule's entries that were found.
    case count(rule: Int)
    /// An index into `ConditionParser.headerNames`.
    case has(header: Int)
    case measure(Measure)
    case circumstance(Circumstances)
    case not(Int)
    case binary(Operator, Int, Int)
}

/// Reads the conditions of all rules into one list of nodes.
struct ConditionParser {
    /// It also bounds the recursion in parsing and evaluation.
    static let tokensMost = 100
    /// From the weakest binding to the strongest. `not` binds between `and` and the comparisons.
    private static let levels: [[Condition.Operator]] = [
        [.or], [.and], [.less, .atMost, .equal, .atLeast, .greater], [.plus],
    ]

    struct Problem: Error, CustomStringConvertible { let description: String }

    private(set) var nodes: [Condition] = []
    private(set) var headerNames: [String] = []
    private let ruleIndices: [String: Int]
    private var tokens: ArraySlice<String> = []
    private var usedRules: [Int] = []

    init(ruleIndices: [String: Int]) { self.ruleIndices = ruleIndices }

    mutating func parse(_ text: String) throws(Problem) -> (root: Int, usedRules: [Int]) {
        (tokens, usedRules) = (Self.tokens(of: text)[...], [])
        guard tokens.count <= Self.tokensMost else {
            throw Problem(
                description: "has more than \(Self.tokensMost) words and signs; split it into sub-rules")
        }
        let root = try expression(level: 0)
        guard tokens.isEmpty else { throw expected("`and`, `or`, `+` or a comparison") }
        return (root, usedRules)
    }

    private static func tokens(of text: String) -> [String] {
        func isWord(_ octet: UInt8) -> Bool { octet > 0x20 && !"()+<=>".utf8.contains(octet) }
        var rest = Array(text.utf8)[...]
        var tokens: [String] = []
        while let first = rest.first {
            let isPair = (first == 0x3C || first == 0x3E) && rest.dropFirst().first == 0x3D
            let token = isWord(first) ? rest.prefix(while: isWord) : rest.prefix(isPair ? 2 : 1)
            if first > 0x20 { tokens.append(token.text) }
            rest = rest.dropFirst(token.count)
        }
        return tokens
    }

    private mutating func expression(level: Int) throws(Problem) -> Int {
        guard level < Self.levels.count else { return try operand() }
        if level == 2, skip("not") { return add(.not(try expression(level: level))) }
        let left = try expression(level: level + 1)
        guard let sign = Self.levels[level].first(where: { skip($0.rawValue) }) else { return left }
        // Nested to the right, a chain ends after its first operand in most messages. Comparisons form no chain.
        return add(.binary(sign, left, try expression(level: level == 2 ? level + 1 : level)))
    }

    private mutating func operand() throws(Problem) -> Int {
        let function = ["count", "has"].first { skip($0) }
        if skip("(") {
            let inner =
                switch function {
                case "count": add(.count(rule: try rule()))
                case "has": add(.has(header: try header()))
                default: try expression(level: 0)
                }
            guard skip(")") else { throw expected("`)`") }
            return inner
        }
        if function != nil { throw expected("`(`") }
        guard let node = tokens.first.flatMap(Self.builtIn) else { return add(.rule(try rule())) }
        tokens.removeFirst()
        return add(node)
    }

    private static func builtIn(_ token: String) -> Condition? {
        if let number = UInt32(token) { return .number(Int(number)) }
        if let measure = Measure(rawValue: token) { return .measure(measure) }
        return Circumstances.names.first { $0.name == token }.map { .circumstance($0.value) }
    }

    private mutating func rule() throws(Problem) -> Int {
        guard let name = tokens.first, let index = ruleIndices[name] else {
            throw expected("the name of a content rule")
        }
        tokens.removeFirst()
        usedRules.append(index)
        return index
    }

    private mutating func header() throws(Problem) -> Int {
        guard case .header(let name) = tokens.first.flatMap(RuleInput.init(headerName:)) else {
            throw expected("a header name without a colon")
        }
        tokens.removeFirst()
        if let index = headerNames.firstIndex(of: name) { return index }
        headerNames.append(name)
        return headerNames.count - 1
    }

    private mutating func skip(_ token: String) -> Bool { tokens.first == token && tokens.popFirst() != nil }

    private mutating func add(_ node: Condition) -> Int {
        nodes.append(node)
        return nodes.count - 1
    }

    private func expected(_ what: String) -> Problem {
        Problem(
            description: "expects \(what)" + (tokens.first.map { ", not `\($0.excerpt)`" } ?? " at its end"))
    }
}
