/// A description of one part of the example file: a setting, a list item, a comment or literal YAML.
struct ExampleEntry: Sendable {
    enum Form: Equatable {
        case setting, item, comment
        case yaml(String)
    }

    enum Status: Equatable {
        case isDefault, commentedOut
        /// The example file sets a value other than the default.
        case preset(default: String?)
    }

    /// How members compare the setting.
    enum Comparison: Sendable { case value, fileContent, skipped }

    private(set) var form = Form.setting
    let name: String
    /// Text that ends with a period is printed above the setting, any other text beside it. Long lines are
    /// wrapped.
    let help: String
    var value: String?
    var children: [ExampleEntry]
    var status: Status
    var isRequired = false
    var restartNote: String?
    var shownBefore: String?
    var comparison = Comparison.value

    init(
        _ name: String, _ help: String = "", value: String? = nil, status: Status = .isDefault,
        children: [ExampleEntry] = []
    ) {
        self.name = name
        self.help = help
        self.value = value
        self.status = status
        self.children = children
    }

    /// An item of a list of sections.
    static func item(_ children: [ExampleEntry]) -> Self { Self("", children: children).with(.item) }
    static func comment(_ text: String) -> Self { Self("", text).with(.comment) }
    /// Lines that are printed as they are.
    static func yaml(_ text: String) -> Self { Self("").with(.yaml(text)) }

    private func with(_ form: Form) -> Self {
        var entry = self
        entry.form = form
        return entry
    }
}

extension [ExampleEntry] {
    /// The full names of matching settings at any depth, without item numbers: `listeners.address`.
    func names(where matches: (ExampleEntry) -> Bool) -> [String] {
        flatMap { entry -> [String] in
            let inner = entry.children.names(where: matches)
            guard entry.form == .setting else { return inner }
            return (matches(entry) ? [entry.name] : []) + inner.map { "\(entry.name).\($0)" }
        }
    }
}
