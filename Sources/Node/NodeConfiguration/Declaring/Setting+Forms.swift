/// The forms of a declaration. See `ExampleEntry.help` for how to write the help text.
extension Setting {
    /// A single value.
    init<Value: Equatable>(
        _ name: String, _ field: WritableKeyPath<Owner, Value>, _ kind: SettingKind<Value>, _ help: String,
        _ options: Option...
    ) {
        self.init(
            name: name, options: options, differs: Self.differs(field),
            entry: { ExampleEntry(name, help, value: kind.text($0[keyPath: field])) },
            read: { section, owner in
                section.note(default: kind.text(owner[keyPath: field]), of: name)
                if let value = section.value(name, kind) { owner[keyPath: field] = value }
            })
    }

    /// A single value whose field stays nil if the file does not set it.
    ///
    /// `default` is the value that another module then uses. Without one, the setting needs an `.example`.
    init<Value: Equatable>(
        _ name: String, optional field: WritableKeyPath<Owner, Value?>, _ kind: SettingKind<Value>,
        default fallback: Value? = nil, _ help: String, _ options: Option...
    ) {
        self.init(
            name: name, options: options, differs: Self.differs(field),
            entry: { ExampleEntry(name, help, value: ($0[keyPath: field] ?? fallback).flatMap(kind.text)) },
            read: { section, owner in
                section.note(default: (owner[keyPath: field] ?? fallback).flatMap(kind.text), of: name)
                if let value = section.value(name, kind) { owner[keyPath: field] = value }
            })
    }

    /// A list of values. The file may give a single value without brackets.
    init<List: ListField>(
        _ name: String, list field: WritableKeyPath<Owner, List>, _ kind: SettingKind<List.Item>,
        _ help: String, _ options: Option...
    ) {
        self.init(
            name: name, options: options, differs: Self.differs(field),
            entry: { owner in
                // In a YAML list, `::1` needs quotes.
                let items = owner[keyPath: field].texts(kind).map { $0.hasPrefix(":") ? "\"\($0)\"" : $0 }
                    .joined(separator: ", ")
                return ExampleEntry(name, help, value: "[\(items)]")
            },
            read: { section, owner in
                let defaults = owner[keyPath: field].texts(kind)
                if section.has(name) { owner[keyPath: field] = List(items: section.values(name, kind)) }
                section.note(defaultList: defaults, of: name)
            })
    }

    /// A section whose settings belong to a type of their own.
    init<Part: Equatable>(
        _ name: String, section field: WritableKeyPath<Owner, Part>, _ settings: SettingTable<Part>,
        _ help: String, _ options: Option...
    ) {
        self.init(name, field, settings, help: help, options: options, differs: Self.differs(field))
    }

    /// A section whose settings are further fields of the same owner.
    init(_ name: String, group settings: SettingTable<Owner>, _ help: String, _ options: Option...) {
        self.init(name, \Owner.self, settings, help: help, options: options, differs: nil)
    }

    /// A setting with its own reader, such as a table by domain.
    ///
    /// `read` gets the enclosing section and the name. The example file shows `children` below the name.
    init(
        custom name: String, _ help: String, _ options: Option..., showing children: [ExampleEntry] = [],
        read: @escaping (Section, String, inout Owner) -> Void
    ) {
        self.init(
            name: name, options: options, differs: nil,
            entry: { _ in ExampleEntry(name, help, children: children) }, read: { read($0, name, &$1) })
    }

    private init<Part>(
        _ name: String, _ field: WritableKeyPath<Owner, Part>, _ settings: SettingTable<Part>, help: String,
        options: [Option], differs: ((Owner, Owner) -> Bool)?
    ) {
        self.init(
            name: name, options: options, differs: differs,
            entry: { ExampleEntry(name, help, children: settings.entries(defaults: $0[keyPath: field])) },
            read: { settings.read($0.section(name), into: &$1[keyPath: field]) })
        restarts = { [whole = restarts] old, new in
            let inner = settings.restarts(from: old[keyPath: field], to: new[keyPath: field])
            return whole(old, new) + inner.map { "\(name).\($0)" }
        }
    }

    private static func differs<Value: Equatable>(_ field: KeyPath<Owner, Value>) -> (Owner, Owner) -> Bool {
        { $0[keyPath: field] != $1[keyPath: field] }
    }
}
