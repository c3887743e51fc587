import MailValues

/// The type, unit and range of a setting: how its text is parsed, checked and written.
struct SettingKind<Value> {
    /// What follows "expects" in an error message: `a duration such as 30s`.
    private(set) var expectation: String
    /// Has no side effects, because it is also used to try corrections.
    private(set) var parse: (String) -> Value?
    /// Writes a value as in the file. Returns nil if there is nothing to write.
    private(set) var text: (Value) -> String? = { "\($0)" }
    /// Runs on each parsed value. It may replace the value, or report an error and return nil.
    private(set) var check: (Value, ValueContext) -> Value? = { value, _ in value }

    init(_ expectation: String, _ parse: @escaping (String) -> Value?) {
        self.expectation = expectation
        self.parse = parse
    }

    func written(_ text: @escaping (Value) -> String?) -> SettingKind {
        var kind = self
        kind.text = text
        return kind
    }

    /// Allows only some of the values. `expectation` describes them.
    func limited(_ expectation: String, to isAllowed: @escaping (Value) -> Bool) -> SettingKind {
        var kind = self
        kind.expectation = expectation
        kind.parse = { text in parse(text).flatMap { isAllowed($0) ? $0 : nil } }
        return kind
    }

    /// Adds a check after the existing ones.
    func checked(_ next: @escaping (Value, ValueContext) -> Value?) -> SettingKind {
        var kind = self
        kind.check = { value, context in check(value, context).flatMap { next($0, context) } }
        return kind
    }

    /// Accepts a value with a warning if `message` returns one.
    func warning(_ message: @escaping (Value) -> String?) -> SettingKind {
        checked { value, context in
            if let message = message(value) { context.warning(message) }
            return value
        }
    }

    /// Also accepts a word that means nil.
    func or(_ word: String) -> SettingKind<Value?> {
        var kind = SettingKind<Value?>("\(expectation), or `\(word)`") { text in
            text.lowercased() == word ? .some(nil) : parse(text).map(Optional.some)
        }
        kind.text = { $0.flatMap(text) ?? word }
        kind.check = { value, context in
            guard let value else { return .some(nil) }
            return check(value, context).map(Optional.some)
        }
        return kind
    }
}

extension SettingKind where Value == String {
    static var text: SettingKind {
        SettingKind("text") { text in
            text.isEmpty || text.utf8.contains { $0 < 0x20 || $0 == 0x7F } ? nil : text
        }
    }
}

extension SettingKind where Value == Bool {
    static var flag: SettingKind {
        SettingKind("`true` or `false`") {
            ["true": true, "yes": true, "on": true, "false": false, "no": false, "off": false][
                $0.lowercased()]
        }
    }
}

extension SettingKind where Value == Int {
    static func count(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind("a number from \(range.lowerBound) to \(range.upperBound)") { text in
            guard !text.isEmpty, text.utf8.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 || $0 == 0x5F }),
                let number = Int(text.filter { $0 != "_" })
            else { return nil }
            return range.contains(number) ? number : nil
        }
    }

    /// A size in octets; the bounds are written as in the file. A bare number is ambiguous, so it is refused.
    static func size(from lowest: String, to highest: String) -> SettingKind {
        bounded("a size", lowest, highest, examples: "64KiB or 50MiB") { text in
            let digits = text.prefix { $0.isASCII && $0.isNumber }
            let unit = text.dropFirst(digits.count).drop { $0 == " " }
            guard let number = Int(digits), let factor = sizeUnits.first(where: { $0.name == unit })?.octets
            else { return nil }
            let (octets, isTooLarge) = number.multipliedReportingOverflow(by: factor)
            return isTooLarge ? nil : octets
        }.written(sizeText)
    }
}

extension SettingKind where Value == UInt16 {
    static func port(highest: UInt16 = .max) -> SettingKind {
        let number = SettingKind<Int>.count(1...Int(highest))
        return SettingKind(number.expectation) { number.parse($0).map { UInt16($0) } }
    }
}

extension SettingKind where Value: Comparable {
    fileprivate static func bounded(
        _ noun: String, _ lowest: String, _ highest: String, examples: String,
        parse: @escaping (String) -> Value?
    ) -> SettingKind {
        guard let low = parse(lowest), let high = parse(highest) else {
            preconditionFailure("\(lowest) or \(highest) is not \(noun)")
        }
        return SettingKind("\(noun) from \(lowest) to \(highest), such as \(examples)") { text in
            parse(text).flatMap { (low...high).contains($0) ? $0 : nil }
        }
    }
}

private let sizeUnits: [(name: String, octets: Int)] = [
    ("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("B", 1),
]

/// Writes a size in the largest unit that divides it.
func sizeText(_ octets: Int) -> String {
    let unit = sizeUnits.first { octets != 0 && octets % $0.octets == 0 } ?? ("B", 1)
    return "\(octets / unit.octets)\(unit.name)"
}

extension SettingKind where Value == Double {
    static func fraction(_ range: ClosedRange<Double>) -> SettingKind {
        SettingKind("a fraction from \(range.lowerBound) to \(range.upperBound)") { text in
            Double(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }
}

extension SettingKind where Value == Duration {
    /// The bounds are written as in the file.
    static func duration(from lowest: String, to highest: String) -> SettingKind {
        bounded("a duration", lowest, highest, examples: lowest.hasSuffix("s") ? "30s" : "1d12h") {
            Duration(written: $0)
        }.written(
            durationText)
    }
}

private let durationUnits: [(name: String, milliseconds: Int)] = [
    ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000),
]

/// Writes a duration in the largest unit that divides it.
func durationText(_ duration: Duration) -> String {
    let total = Int(duration.wholeMilliseconds)
    let unit = durationUnits.first { total % $0.milliseconds == 0 } ?? ("ms", 1)
    return total == 0 ? "0s" : "\(total / unit.milliseconds)\(unit.name)"
}

extension SettingKind where Value: CaseIterable & RawRepresentable, Value.RawValue == String {
    static var choice: SettingKind {
        let words = Value.allCases.map { "`\($0.rawValue)`" }
        let expectation = words.dropLast().joined(separator: ", ") + " or " + (words.last ?? "")
        return SettingKind(expectation) { Value(rawValue: $0) ?? Value(rawValue: $0.lowercased()) }
            .written { $0.rawValue }
    }
}

extension SettingKind {
    /// One of a fixed set of words.
    static func words(_ words: KeyValuePairs<String, Value>) -> SettingKind {
        let names = words.map { "`\($0.key)`" }
        return SettingKind(names.dropLast().joined(separator: ", ") + " or " + (names.last ?? "")) { text in
            words.first { $0.key == text.lowercased() }?.value
        }.written { value in words.first { "\($0.value)" == "\(value)" }?.key }
    }
}
