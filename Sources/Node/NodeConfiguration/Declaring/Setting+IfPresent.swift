extension Setting {
    /// A section that turns a feature on. Its field stays nil if the file does not have it.
    init<Part>(
        _ name: String, ifPresent field: WritableKeyPath<Owner, Part?>, _ defaults: Part,
        _ settings: SettingTable<Part>, _ help: String
    ) {
        self.init(custom: name, help, .example(), showing: settings.entries(defaults: defaults)) {
            section, name, owner in
            guard section.has(name) else { return }
            var part = defaults
            settings.read(section.section(name), into: &part)
            owner[keyPath: field] = part
        }
    }
}
