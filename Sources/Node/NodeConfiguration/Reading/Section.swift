import MailValues
import RoutingPolicy
import Yams

/// One mapping of the file, read key by key.
///
/// The section records which keys are requested. Every other key is unknown, and the most similar requested
/// key is suggested. `Codable` would ignore unknown keys, stop at the first error and lose its position.
final class Section {
    let paths: PathReader
    var problems: ProblemList { paths.problems }
    /// `delivery.retry`, for messages; empty at the top.
    let path: String
    let place: Place
    private var entries: [String: (key: Node, value: Node)] = [:]
    private var known: [String] = []
    private var required: Set<String> = []
    private var valid: Set<String> = []

    init(_ node: Node?, path: String, paths: PathReader) {
        self.paths = paths
        self.path = path
        place = node?.place ?? .file
        guard let node, !node.isMissing else { return }
        guard case .mapping(let mapping) = node else {
            let letter = node.scalar.flatMap { LookalikeLetter.first(in: $0.string) }
            problems.error(
                at: node.place,
                "\(Self.display(path)) expects settings below it, one `name: value` per line"
                    + (letter.map { "; \($0.advice)" } ?? ""))
            return
        }
        for (key, value) in mapping {
            guard case .scalar(let name) = key else {
                problems.error(at: key.place, "this key is a list or section; write the name of a setting")
                continue
            }
            entries[name.string] = (key, value)
        }
    }

    /// The position of a setting or, if it is absent, of its section.
    func place(of name: String) -> Place { entries[name]?.value.place ?? place }

    func has(_ name: String) -> Bool {
        note(name)
        return entries[name] != nil
    }

    func node(_ name: String) -> Node? {
        note(name)
        return entries[name]?.value
    }

    /// The entries whose keys the operator chooses, such as domains, in the order of the file.
    func freeEntries() -> [(name: String, key: Place, value: Node)] {
        let rest = entries.filter { !known.contains($0.key) }
        known += rest.keys
        return rest.map { ($0.key, $0.value.key.place, $0.value.value) }.sorted {
            ($0.1.line, $0.1.column) < ($1.1.line, $1.1.column)
        }
    }

    /// Returns nil if the setting is absent or invalid. An invalid value is reported.
    func value<Value>(_ name: String, _ kind: SettingKind<Value>) -> Value? {
        guard let node = node(name), let value = value(of: node, kind, name: name) else { return nil }
        valid.insert(name)
        if let text = kind.text(value) { problems.note(value: text, of: join(name)) }
        return value
    }

    /// Whether a valid single value has been read for the setting.
    func isValid(_ name: String) -> Bool { valid.contains(name) }

    /// Reports an error and returns false if the setting is absent.
    func require(_ name: String, remedy: String) -> Bool {
        required.insert(name)
        if !has(name) { error(name, "is missing: \(remedy)") }
        return has(name)
    }

    /// Records a default for `config show`. A required setting has none: its field holds a placeholder.
    func note(default text: String?, of name: String) {
        if let text, !required.contains(name) { problems.note(usual: [text], of: join(name)) }
    }

    func note(defaultList list: [String], of name: String) {
        problems.note(usual: list, isList: true, of: join(name))
    }

    /// Reports an error at a setting. The message is the setting's full name, followed by `text`.
    func error(_ name: String, _ text: String) {
        problems.error(at: place(of: name), "\(display(name)) \(text)")
    }

    func warning(_ name: String, _ text: String) {
        problems.warning(at: place(of: name), "\(display(name)) \(text)")
    }

    /// The values of a list, or a single value, with their positions.
    func list<Value>(_ name: String, _ kind: SettingKind<Value>) -> [(value: Value, place: Place)] {
        note(defaultList: [], of: name)
        guard let node = node(name) else { return [] }
        if case .sequence(let sequence) = node {
            return sequence.compactMap { item in
                value(of: item, kind, name: name).map { ($0, item.place) }
            }
        }
        if case .scalar(let scalar) = node {
            if let list = Self.listMeant(by: scalar.string, kind) {
                problems.error(
                    at: node.place, "\(display(name)): several values need brackets and commas: `[\(list)]`")
                return []
            }
            if let word = RecipientWord(scalar.string), kind.parse(scalar.string) != nil {
                let remedy =
                    word == .nobody
                    ? "for an empty list write `[]`" : "no wildcard exists here, so list each value"
                problems.warning(
                    at: node.place, "\(display(name)): `\(scalar.string)` is read as a name; \(remedy)")
            }
        }
        return value(of: node, kind, name: name).map { [($0, node.place)] } ?? []
    }

    /// YAML reads `10.0.0.0/8, 192.168.0.0/16` without brackets as one string.
    private static func listMeant<Value>(by text: String, _ kind: SettingKind<Value>) -> String? {
        guard kind.parse(text) == nil else { return nil }
        let parts = text.split { ",; ".contains($0) }.map(String.init)
        guard parts.count > 1, parts.allSatisfy({ kind.parse($0) != nil }) else { return nil }
        // An item that contains a bracket also needs quotes.
        return parts.map { $0.contains("[") ? "\"\($0)\"" : $0 }.joined(separator: ", ")
    }

    func values<Value>(_ name: String, _ kind: SettingKind<Value>) -> [Value] {
        list(name, kind).map(\.value)
    }

    /// The section below a name, empty if it is absent.
    func section(_ name: String) -> Section { Section(node(name), path: join(name), paths: paths) }

    /// The sections of a list.
    func sections(_ name: String) -> [Section] {
        guard let node = node(name), !node.isMissing else { return [] }
        guard case .sequence(let sequence) = node else {
            problems.error(at: node.place, "\(display(name)) expects a list: items that begin with `- `")
            return []
        }
        return sequence.enumerated().map {
            let path = "\(join(name))[\($0.offset)]"
            problems.note(place: $0.element.place, of: path)
            return Section($0.element, path: path, paths: paths)
        }
    }

    /// Reports each key that was not requested. Call it after reading the section.
    func finish() {
        for (name, entry) in entries where !known.contains(name) {
            let meant = NearestName.of(name, in: known).map { "; did you mean `\($0)`?" } ?? ""
            let remedy = LookalikeLetter.first(in: name)?.advice ?? SyntaxRemedy.find(forKey: name)
            let end = remedy.map { "; \($0)" } ?? ""
            problems.error(at: entry.key.place, "unknown setting \(display(name))\(meant)\(end)")
        }
    }

    func value<Value>(of node: Node, _ kind: SettingKind<Value>, name: String) -> Value? {
        guard case .scalar(let scalar) = node, !node.isMissing else {
            let found = node.isMissing ? "no value" : "a list or section"
            problems.error(
                at: node.place,
                "\(display(name)) expects \(kind.expectation), but found \(found)\(Self.hint(node))")
            return nil
        }
        let letter = LookalikeLetter.first(in: scalar.string)
        // Helm and other readers of YAML 1.1 turn on and off into true and false.
        let switched = ["true": "on", "false": "off"][scalar.string]
        guard let value = kind.parse(scalar.string) ?? switched.flatMap(kind.parse) else {
            // Several lines may be a pasted private key, which the message must not repeat.
            let isLong = scalar.string.contains { $0.isNewline }
            let found = isLong ? "several lines of text" : "`\(scalar.string.printable(limit: 80))`"
            let meant = Correction.of(scalar.string) { kind.parse($0) != nil }.map {
                "; did you mean `\($0)`?"
            }
            problems.error(
                at: node.place,
                "\(display(name)) expects \(kind.expectation), not \(found)\(meant ?? "")"
                    + (letter.map { "; \($0.advice)" } ?? ""))
            return nil
        }
        if let letter {
            problems.warning(
                at: node.place, "\(display(name)) is used as written, but \(letter.advice)")
        }
        return kind.check(value, ValueContext(setting: display(name), place: node.place, paths: paths))
    }

    /// YAML reads `[::]:25` without quotes as a list.
    private static func hint(_ node: Node) -> String {
        if case .sequence = node { return "; put a value that begins with a bracket in quotes" }
        return ""
    }

    private func note(_ name: String) {
        guard !known.contains(name) else { return }
        known.append(name)
        problems.note(setting: join(name))
        problems.note(name: name, in: path)
        if let entry = entries[name] { problems.note(place: entry.value.place, of: join(name)) }
    }

    private func join(_ name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }
    func display(_ name: String) -> String { Self.display(join(name)) }
    private static func display(_ path: String) -> String { path.isEmpty ? "the configuration" : "`\(path)`" }
}

extension Node {
    /// Whether the key has no value.
    var isMissing: Bool {
        if case .scalar(let scalar) = self {
            return scalar.style == .plain && ["", "~", "null", "Null", "NULL"].contains(scalar.string)
        }
        return false
    }
}
