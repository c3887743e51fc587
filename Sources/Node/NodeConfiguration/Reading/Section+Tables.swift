import MailValues
import Yams

/// Sections whose keys the operator chooses, such as domains.
extension Section {
    /// Parses a key. Reports an error and returns nil if it is invalid.
    func key<Key>(_ name: String, at place: Place, _ kind: SettingKind<Key>, orDefault: Bool = false) -> Key?
    {
        if let key = kind.parse(name) { return key }
        let expected = (orDefault ? "`default` or " : "") + kind.expectation
        problems.error(
            at: place, "`\(path)`: `\(name.printable(limit: 80))` is not a valid key; write \(expected)")
        return nil
    }

    /// The valid keys, as written and as parsed, in the order of the file.
    func keys<Key>(_ kind: SettingKind<Key>) -> [(name: String, key: Key)] {
        freeEntries().compactMap { entry in key(entry.name, at: entry.key, kind).map { (entry.name, $0) } }
    }

    /// Reads one value for each key. The value of the key `default` is stored in `fallback`.
    func rules<Key, Value>(
        by keyKind: SettingKind<Key>, _ kind: SettingKind<Value>, default fallback: inout Value
    ) -> [(Key, Value)] {
        noteDefaultKey(kind.text(fallback))
        var rules: [(Key, Value)] = []
        for (name, place, node) in freeEntries() {
            guard let value = value(of: node, kind, name: name) else { continue }
            if name == "default" {
                fallback = value
            } else if let key = key(name, at: place, keyKind, orDefault: true) {
                rules.append((key, value))
            }
        }
        return rules
    }

    /// Records the value that the key `default` has if the file leaves it out, for `config show`.
    func noteDefaultKey(_ text: String?) {
        note(default: text, of: "default")
        problems.note(name: "default", in: path)
    }
}
