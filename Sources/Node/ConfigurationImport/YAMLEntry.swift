import MailValues

/// One key of the resulting configuration. All text passes through here, so none of it can become YAML syntax.
struct YAMLEntry: Hashable {
    enum Value: Hashable {
        case text(String)
        case list([String])
        case section([YAMLEntry])
        case sections([[YAMLEntry]])
    }

    private static let columns = 110

    var key: String
    var value: Value
    /// If false, the entry is written as a comment, for the operator to complete.
    var isActive = true

    init(_ key: String, _ text: String) { self.init(key, value: .text(text)) }
    init(_ key: String, list: [String]) { self.init(key, value: .list(list)) }
    init(_ key: String, _ entries: [YAMLEntry]) { self.init(key, value: .section(entries)) }

    init(_ key: String, value: Value) {
        self.key = key
        self.value = value
    }

    var inactive: Self {
        var copy = self
        copy.isActive = false
        return copy
    }

    var isEmpty: Bool {
        if case .section(let entries) = value { entries.allSatisfy(\.isEmpty) } else { false }
    }

    private var hasEffect: Bool {
        guard case .section(let entries) = value else { return isActive }
        return isActive && entries.contains(where: \.hasEffect)
    }

    var lines: [String] {
        guard !isEmpty else { return [] }
        let head = Self.scalar(key) + ":"
        var lines: [String]
        switch value {
        case .text(let text): lines = ["\(head) \(Self.scalar(text))"]
        case .list(let texts):
            let items = texts.map(Self.scalar)
            lines = ["\(head) [\(items.joined(separator: ", "))]"]
            if lines[0].utf8.count > Self.columns { lines = [head] + items.map { "  - " + $0 } }
        case .section(let entries): lines = [head] + entries.flatMap(\.lines).map { "  " + $0 }
        case .sections(let items):
            lines = [head]
            for item in items {
                lines += item.flatMap(\.lines).enumerated().map {
                    ($0.offset == 0 ? "  - " : "    ") + $0.element
                }
            }
        }
        guard !hasEffect else { return lines }
        return lines.map { $0.drop { $0 == " " }.first == "#" ? $0 : "#" + $0 }
    }

    /// The value on one line, for a report.
    var summary: String {
        switch value {
        case .text(let text): text
        case .list(let texts): texts.joined(separator: " ")
        case .section(let entries):
            entries.filter(\.isActive).map { "\($0.key) \($0.summary)" }.joined(separator: ", ")
        case .sections(let items): "\(items.count) entries"
        }
    }

    static func comment(_ text: String) -> [String] {
        var lines = ["#"]
        for word in text.printable(limit: 2000).split(separator: " ") {
            if lines[lines.count - 1].count + word.count >= columns { lines.append("#  ") }
            lines[lines.count - 1] += " " + word
        }
        return lines
    }

    private static func scalar(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { $0.isAlphanumeric || $0.isOne(of: "._/@+-") }
        if isPlain, let first = text.utf8.first, !first.isOne(of: "@-"), text.lowercased() != "null" {
            return text
        }
        var quoted = "\""
        for letter in text.unicodeScalars {
            switch letter {
            case "\"", "\\": quoted += "\\\(letter)"
            case " "..."~": quoted.unicodeScalars.append(letter)
            default:
                let (mark, width) = letter.value > 0xFFFF ? ("\\U", 8) : ("\\u", 4)
                quoted += mark + ("0000000" + String(letter.value, radix: 16)).suffix(width)
            }
        }
        return quoted + "\""
    }
}
