import HostSystem
import Yams

/// Where a node's settings come from: its own file and options, and the cluster's configuration if it has one.
package struct ConfigurationSource: Sendable {
    /// A node needs them before it can read a shared configuration, so they always come from the node itself.
    package static let ownSettings = [
        "data-directory", "user", "group", "admin.socket", "admin.group", "events.file", "cluster",
    ]
    private static let ownPaths = ["data-directory", "admin.socket", "events.file"]
    /// The example file has it, and a package installs that file.
    private static let exampleName = "mx.example.org"

    /// Nil if the node has no file of its own.
    package let path: String?
    /// Each is NAME=VALUE, and overrides all files.
    let options: [String]
    /// Whether the node runs without a key that has this problem. Otherwise the problem is an error.
    package var toleratesKeyProblem: @Sendable (String) -> Bool = { _ in false }

    /// A copy that `ground` reads instead of the file, which is not restored yet.
    private let copy: String?

    package init(path: String?, options: [String] = [], readingFrom copy: String? = nil) {
        (self.path, self.options, self.copy) = (path.map(AbsolutePath.of), options, copy)
    }

    /// For messages.
    package var name: String { path ?? "the options" }

    /// The valid ones of `ownSettings`. Errors elsewhere in the file do not matter to a node with a shared configuration.
    package func ground() throws(ConfigurationError) -> Configuration {
        var overrides = try overrides(forMember: nil)
        overrides.fixed = overrides.fixed.filter { each in
            Self.ownSettings.contains { each.setting.hasPrefix($0) }
        }
        let root = try Configuration.compose("{hostname: invalid, postmaster: a@invalid}", path: name)
        var configuration = Configuration.placeholder
        let paths = PathReader(directory: ".", files: .system, problems: ProblemList())
        let top = Section(overrides.applied(to: root, .system), path: "", paths: paths)
        Configuration.groundSettings.read(top, into: &configuration)
        return configuration
    }

    /// The configuration that the node uses. Root reads a shared one as the node's user, who can write it.
    package func load() throws(ConfigurationError) -> Configuration {
        let ground = try ground()
        let shelf = ConfigurationShelf(dataDirectory: ground.dataDirectory)
        let shared = try Self.asUser(of: ground, name) { () throws(ConfigurationError) -> Configuration? in
            let choice: ConfigurationShelf.Choice
            do { choice = try shelf.choice() } catch { throw Configuration.failure(name, "\(error)") }
            return choice.version.isEmpty ? nil : try load(choice, from: shelf)
        }
        if let shared { return shared }
        return try loadOwn()
    }

    /// The shared configuration, with the credentials that the next reload would give it. Nil if the node has none.
    package func loadSharedAsReloaded() throws(ConfigurationError) -> Configuration? {
        let ground = try ground()
        let shelf = ConfigurationShelf(dataDirectory: ground.dataDirectory)
        return try Self.asUser(of: ground, name) { () throws(ConfigurationError) -> Configuration? in
            guard let choice = try? shelf.choice(), let bundle = shelf.bundle(choice.version),
                var changes = try? shelf.localChanges()
            else { return nil }
            _ = changes.read(over: bundle, ownFile: path, onlyCredentials: true)
            return try load(choice, from: shelf, with: changes)
        }
    }

    /// - Parameter changes: Default: those that the shelf has.
    package func load(
        _ choice: ConfigurationShelf.Choice, from shelf: ConfigurationShelf, with changes: LocalChanges? = nil
    ) throws(ConfigurationError) -> Configuration {
        let found: ConfigurationBundle?
        do { found = try shelf.requireBundle(choice.version) } catch {
            throw Configuration.failure(shelf.path, "\(error)")
        }
        guard let bundle = found else { return try loadOwn() }
        let places: [String: String]
        do { places = try shelf.unpack((changes ?? shelf.localChanges()).applied(to: bundle)) } catch {
            throw Configuration.failure(shelf.path, "\(error)")
        }
        var (files, directory) = (ConfigurationFiles.system, Configuration.directory(of: bundle.path))
        // A file that is not in the bundle must not be taken from a directory of the same name on this machine.
        let below = bundle.withoutFiles
        files.locate = { path in below.below(path).map { places[$0] ?? "\(shelf.path)/missing/\($0)" } ?? path
        }
        if directory.isEmpty { directory = "/" }
        var configuration = try Configuration.parse(
            bundle.text, path: bundle.path, directory: directory, files: files,
            problems: ProblemList(toleratesKeyProblem),
            overrides: overrides(forMember: choice.name))
        configuration.shared = (choice.version, bundle.path)
        return configuration
    }

    /// Whether the file has an edit that this shared configuration lacks. Nil if the node does not know the file.
    package func isEdited(since shared: Configuration) throws(ConfigurationError) -> Bool? {
        guard let path, let version = shared.shared?.version else { return nil }
        let shelf = ConfigurationShelf(dataDirectory: shared.dataDirectory)
        return try Self.asUser(of: shared, name) { () throws(ConfigurationError) -> Bool? in
            shelf.bundle(version).flatMap { try? shelf.localChanges().isEdited(path, over: $0) }
        }
    }

    /// The file alone, also if the node uses a shared configuration.
    package func loadOwn() throws(ConfigurationError) -> Configuration {
        var overrides = NodeOverrides()
        overrides.fixed = try optionValues()
        let problems = ProblemList(toleratesKeyProblem)
        problems.isWaiting = path == nil
        let machine = MachineNames.fullest(.system)
        let text =
            try path.map { path throws(ConfigurationError) in
                try Configuration.text(path: path, files: .system)
            }
            ?? "{hostname: \(machine), postmaster: postmaster@\(machine), filter: {mode: off}, aliases-file: none}"
        return try Configuration.parse(
            text, path: name, directory: path.map(Configuration.directory) ?? ".", files: .system,
            problems: problems, overrides: overrides)
    }

    private func overrides(forMember member: String?) throws(ConfigurationError) -> NodeOverrides {
        var own: Node?
        if let path = copy ?? path {
            own = try Configuration.compose(Configuration.text(path: path, files: .system), path: path)
        }
        let hasName = own?["hostname"] != nil
        own = NodeOverrides().applied(to: own, .system)
        var overrides = NodeOverrides()
        overrides.name = member
        overrides.hostname =
            own?["hostname"]?.string.flatMap { hasName && $0 != Self.exampleName ? $0 : nil }
            ?? member.flatMap { $0.contains(".") ? $0 : nil } ?? MachineNames.fullest(.system)
        overrides.fixed =
            try Self.ownSettings.map { setting in
                let value = setting.split(separator: ".").reduce(own) { $0?[String($1)] }
                guard let path, Self.ownPaths.contains(setting), let text = value?.string, text != "none",
                    text.first != "/"
                else { return (setting, value) }
                return (setting, Node("\(Configuration.directory(of: path))/\(text)"))
            } + optionValues()
        return overrides
    }

    private func optionValues() throws(ConfigurationError) -> [(setting: String, value: Node?)] {
        try options.map { option throws(ConfigurationError) in
            let parts = option.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2 else { throw Configuration.failure("--set \(option)", "write NAME=VALUE") }
            if Self.ownPaths.contains(parts[0]), parts[1] != "none" {
                return (parts[0], Node(AbsolutePath.of(parts[1])))
            }
            return (
                parts[0], try Configuration.compose(parts[1], path: "--set \(parts[0])", setting: parts[0])
            )
        }
    }

    /// As root, the whole process has the user's rights meanwhile.
    package static func asUser<Value>(
        of ground: Configuration, _ name: String, _ work: () throws(ConfigurationError) -> Value
    ) throws(ConfigurationError) -> Value {
        guard Privileges.isRoot,
            let identity = try? Privileges.identity(user: ground.user, group: ground.group)
        else { return try work() }
        let result: Result<Value, ConfigurationError>
        do {
            result = try Privileges.acting(as: identity, user: ground.user) { Result(catching: work) }
        } catch { throw Configuration.failure(name, "\(error)") }
        return try result.get()
    }
}

extension Configuration {
    /// Whether both have the same name and the same values of `ConfigurationSource.ownSettings`.
    package func hasOwnSettings(of other: Configuration) -> Bool {
        (hostname, dataDirectory, user, group) == (
            other.hostname, other.dataDirectory, other.user, other.group
        )
            && (admin.socket, admin.group) == (other.admin.socket, other.admin.group)
            && events.file == other.events.file && cluster == other.cluster
    }
}

extension ConfigurationBundle {
    fileprivate var withoutFiles: ConfigurationBundle {
        var bare = self
        bare.inputs = [:]
        return bare
    }
}
