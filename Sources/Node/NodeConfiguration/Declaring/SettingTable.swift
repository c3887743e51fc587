/// The declarations of one section, in the order in which they are read.
struct SettingTable<Owner> {
    @resultBuilder
    enum Builder {
        static func buildExpression(_ setting: Setting<Owner>) -> [Setting<Owner>] { [setting] }
        static func buildExpression(_ table: SettingTable<Owner>) -> [Setting<Owner>] { table.settings }
        static func buildBlock(_ parts: [Setting<Owner>]...) -> [Setting<Owner>] { parts.flatMap { $0 } }
    }

    private let settings: [Setting<Owner>]

    init(@Builder _ settings: () -> [Setting<Owner>]) { self.settings = settings() }

    private init(settings: [Setting<Owner>]) { self.settings = settings }

    /// The same settings for a type that has `Owner` as a field, without a section of their own.
    func embedded<Outer>(at field: WritableKeyPath<Outer, Owner>) -> SettingTable<Outer> {
        SettingTable<Outer>(settings: settings.map { $0.embedded(at: field) })
    }

    /// Reads all settings, and reports the keys of the section that are not declared.
    func read(_ section: Section, into owner: inout Owner) {
        for setting in settings { setting.read(section, &owner) }
        section.finish()
    }

    /// The names of changed settings that a reload cannot apply.
    func restarts(from old: Owner, to new: Owner) -> [String] { settings.flatMap { $0.restarts(old, new) } }

    /// The entries of the example file, in the order in which it shows them.
    func entries(defaults: Owner) -> [ExampleEntry] {
        let all = settings.compactMap { $0.entry(defaults) }
        let ordered = all.filter { $0.shownBefore == nil }.flatMap { entry in
            all.filter { $0.shownBefore == entry.name } + [entry]
        }
        precondition(ordered.count == all.count, "shownBefore must name a setting that keeps its position")
        return ordered
    }
}
