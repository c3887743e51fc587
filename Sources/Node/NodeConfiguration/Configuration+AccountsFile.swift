import Yams

extension Configuration {
    /// The path in `authentication.accounts`, which need not exist yet. Other settings are not checked.
    ///
    /// Nil if the setting is absent, or the configuration cannot be read as YAML.
    package static func accountsFile(path: String) -> String? {
        guard let text = try? text(path: path, files: .system), let root = try? Yams.compose(yaml: text),
            let node = root["authentication"]?["accounts"], node.null == nil, let name = node.string,
            !name.isEmpty
        else { return nil }
        return name.first == "/" ? name : "\(directory(of: path))/\(name)"
    }
}
