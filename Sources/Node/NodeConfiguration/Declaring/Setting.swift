/// The declaration of one setting of `Owner`: its name, field, kind of value and help text.
///
/// The default is the initial value of the field. Reading, suggestions for unknown keys, `config show`, the
/// example file, the restart check and the comparison between members all follow from the declaration.
struct Setting<Owner> {
    enum Option {
        /// It is an error to leave the setting out. The text tells the operator what to write.
        case required(String)
        /// The example file shows this value in a line that is commented out.
        case example(String? = nil)
        /// The example file sets this value, and marks it as different from the default.
        case preset(String? = nil)
        /// The example file shows the setting before the named one, instead of in the order of reading.
        case shownBefore(String)
        /// The example file shows the section as `{}`, because it explains the settings elsewhere.
        case shownEmpty
        /// A reload cannot apply a change.
        case needsRestart
        /// A reload cannot apply some changes. The text, if any, describes them in the example file.
        case needsRestartIf(String?, (_ old: Owner, _ new: Owner) -> Bool)
        /// The value belongs to one machine, so members do not compare it.
        case perNode
        /// The value is a path, and members compare the content of the file.
        case comparedByContent
    }

    private(set) var read: (Section, inout Owner) -> Void
    /// The entry in the example file, given the defaults. Nil for a step.
    private(set) var entry: (Owner) -> ExampleEntry? = { _ in nil }
    /// The names of changed settings that need a restart, relative to the enclosing section.
    var restarts: (_ old: Owner, _ new: Owner) -> [String] = { _, _ in [] }

    /// Code that runs after the settings above it are read, to check them against each other or to derive a
    /// default.
    init(step: @escaping (Section, inout Owner) -> Void) { read = step }

    /// A comment in the example file about the settings below it.
    init(comment: String) {
        read = { _, _ in }
        entry = { _ in .comment(comment) }
    }

    /// What all forms of declaration share. `differs` is nil if the setting has no single field to compare.
    init(
        name: String, options: [Option], differs: ((Owner, Owner) -> Bool)?,
        entry: @escaping (Owner) -> ExampleEntry, read: @escaping (Section, inout Owner) -> Void
    ) {
        self.read = read
        self.entry = { owner in options.reduce(into: entry(owner)) { $1.apply(to: &$0) } }
        for option in options {
            switch option {
            case .required(let remedy):
                self.read = { section, owner in
                    if section.require(name, remedy: remedy) { read(section, &owner) }
                }
            case .needsRestart:
                guard let differs else { preconditionFailure("\(name) has no field; use needsRestartIf") }
                restarts = { differs($0, $1) ? [name] : [] }
            case .needsRestartIf(_, let differs): restarts = { differs($0, $1) ? [name] : [] }
            case .example, .preset, .shownBefore, .shownEmpty, .perNode, .comparedByContent: break
            }
        }
    }

    /// The same setting for a type that has `Owner` as a field.
    func embedded<Outer>(at field: WritableKeyPath<Outer, Owner>) -> Setting<Outer> {
        var outer = Setting<Outer>(step: { read($0, &$1[keyPath: field]) })
        outer.entry = { entry($0[keyPath: field]) }
        outer.restarts = { restarts($0[keyPath: field], $1[keyPath: field]) }
        return outer
    }
}

extension Setting.Option {
    fileprivate func apply(to entry: inout ExampleEntry) {
        switch self {
        case .required: entry.isRequired = true
        case .example(let value): (entry.status, entry.value) = (.commentedOut, value)
        case .preset(let value): (entry.status, entry.value) = (.preset(default: entry.value), value)
        case .shownBefore(let name): entry.shownBefore = name
        case .needsRestart: entry.restartNote = "restart"
        case .needsRestartIf(let text, _): entry.restartNote = text.map { "restart if \($0)" } ?? "restart"
        case .shownEmpty: (entry.value, entry.children) = ("{}", [])
        case .perNode: entry.comparison = .skipped
        case .comparedByContent: entry.comparison = .fileContent
        }
    }
}
