import Glibc
import HostSystem
import MailValues
import Yams

extension Configuration {
    /// The largest configuration file.
    static let fileOctets = 8 << 20

    /// Reads and checks a file, and the files it names.
    package static func load(
        path: String, files: ConfigurationFiles = .system
    ) throws(ConfigurationError) -> Configuration {
        try parse(text(path: path, files: files), path: path, directory: directory(of: path), files: files)
    }

    /// The directory at which relative paths start.
    package static func directory(of path: String) -> String {
        path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    }

    /// The same as an absolute path.
    static func absoluteDirectory(of path: String) -> String {
        let directory = directory(of: path)
        guard path.first != "/", let working = getcwd(nil, 0) else { return directory }
        defer { free(working) }
        let start = String(cString: working)
        return directory == "." ? start : "\(start)/\(directory)"
    }

    /// The text of a file, decoded from any supported encoding.
    package static func text(path: String, files: ConfigurationFiles) throws(ConfigurationError) -> String {
        guard let octets = files.read(path, fileOctets) else {
            throw failure(
                path,
                "cannot be read by the user \(Privileges.userName); check the path and the permissions")
        }
        let text: FileText
        do throws(FileText.Problem) { text = try FileText(octets) } catch {
            throw ConfigurationError(
                path: path,
                problems: [ConfigurationProblem(.error, line: error.line, column: 1, error.message)])
        }
        let problems = ForeignText.problems(in: text)
        guard problems.isEmpty else { throw ConfigurationError(path: path, problems: problems) }
        return text.text
    }

    /// Relative paths start at `directory`.
    package static func parse(
        _ text: String, path: String = "chappe.yaml", directory: String = ".",
        files: ConfigurationFiles = .system
    ) throws(ConfigurationError) -> Configuration {
        try parse(text, path: path, directory: directory, files: files, problems: ProblemList())
    }

    package static func parse(
        _ text: String, path: String, directory: String, files: ConfigurationFiles, problems: ProblemList,
        overrides: NodeOverrides = NodeOverrides()
    ) throws(ConfigurationError) -> Configuration {
        let root = try compose(text, path: path)
        problems.path = path
        let paths = PathReader(directory: directory, files: files, problems: problems)
        var configuration = ConfigurationReader(paths: paths).read(root, overrides)
        guard !problems.hasErrors, configuration != nil else {
            throw ConfigurationError(path: path, problems: problems.inOrder)
        }
        configuration?.warnings = problems.inOrder
        configuration?.sharedDigest = SharedDigest.of(root)
        configuration?.sharedSections = SharedSections(paths: paths).digests(of: root)
        configuration?.namedSections = SharedSections(paths: paths).namedDigests(of: root)
        configuration?.origin = Origin(text: text, directory: directory, files: files)
        configuration?.places = problems.places
        configuration?.tableFiles = problems.tableFiles
        configuration?.inputs = problems.inputs.filter { files.inspect($0) != nil }
        configuration?.unusableKeys = problems.unusableKeys
        configuration?.toleratesKeyProblem = problems.toleratesKeyProblem
        guard let configuration else { preconditionFailure("checked above") }
        return configuration
    }

    /// - Parameter setting: the dotted name of the setting, if the text is only its value.
    static func compose(
        _ text: String, path: String, setting: String = ""
    ) throws(ConfigurationError) -> Node? {
        let root: Node?
        do { root = try Yams.compose(yaml: text) } catch {
            let problem =
                (error as? YamlError)?.problem(in: text)
                ?? ConfigurationProblem(.error, line: 0, column: 0, "\(error)")
            throw ConfigurationError(path: path, problems: [problem])
        }
        guard let root else { return nil }
        return try OrderedTables.normalized(root, at: setting, file: path)
    }

    static func failure(_ path: String, _ message: String) -> ConfigurationError {
        ConfigurationError(path: path, problems: [ConfigurationProblem(.error, line: 0, column: 0, message)])
    }
}

extension YamlError {
    /// The error of libyaml, with its position and a readable message.
    func problem(in yaml: String) -> ConfigurationProblem {
        func problem(_ mark: Mark?, _ message: String) -> ConfigurationProblem {
            ConfigurationProblem(.error, line: mark?.line ?? 0, column: mark?.column ?? 0, message)
        }
        switch self {
        case .scanner(let context, let text, let mark, _), .parser(let context, let text, let mark, _),
            .composer(let context, let text, let mark, _):
            if let tab = TabIndent.place(near: mark.line, in: yaml) {
                return ConfigurationProblem(
                    .error, line: tab.line, column: tab.column,
                    "not YAML: a tab in front of a setting; indent it with spaces")
            }
            if let (place, letter) = LookalikePlace.find(near: mark.line, in: yaml) {
                return ConfigurationProblem(
                    .error, line: place.line, column: place.column, "not YAML: \(text); \(letter.advice)")
            }
            if let remedy = SyntaxRemedy.find(on: mark.line, in: yaml) {
                return problem(mark, "not YAML: \(text); \(remedy)")
            }
            let outer = context.map { ", \($0.text) (line \($0.mark.line))" } ?? ""
            return problem(mark, "not YAML: \(text)\(outer)")
        case .duplicatedKeysInMapping(let names, let context):
            let list = names.map { "`\($0)`" }.joined(separator: ", ")
            let first = Place(context.mark)
            let place = names.first.flatMap { RepeatedKey.place(of: $0, after: first, in: yaml) } ?? first
            let remedy = names.first.flatMap(SyntaxRemedy.find(forKey:)) ?? "merge them into one"
            return ConfigurationProblem(
                .error, line: place.line, column: place.column,
                "\(list) appears twice in the same section, first at \(first.line):\(first.column); \(remedy)"
            )
        case .reader(let text, _, _, _): return problem(nil, "not YAML: \(text)")
        default: return problem(nil, "not YAML: \(self)")
        }
    }
}
