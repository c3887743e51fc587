import FoundationEssentials
import Glibc
package import HostSystem
import SmallFiles

/// The shared configurations in a node's data directory, and which of them the node uses.
package struct ConfigurationShelf: Sendable {
    /// A version is that of a bundle. The empty version means the node's own file.
    package struct Choice: Codable, Sendable, Equatable {
        package var version = ""
        /// The node's name in the cluster.
        package var name: String?
        /// Until the node has started with `version`, the version to go back to.
        package var fallback: String?
        /// The starts that `version` has had while `fallback` is set.
        package var starts: Int?
        /// Why the node could not use the version of the order with this number.
        package var failure: Failure?

        package init() {}
    }

    package struct Failure: Codable, Sendable, Equatable {
        package var version: String
        package var cause: String

        package init(version: String, cause: String) { (self.version, self.cause) = (version, cause) }
    }

    private static let changesName = "local"
    /// The local changes can contain an account file four times.
    private static let recordOctetsMost = 4 * ConfigurationBundle.octetsMost

    package let path: String

    package init(dataDirectory: String) { path = dataDirectory + "/configuration" }

    package func choice() throws(NodeError) -> Choice { try record("current") ?? Choice() }

    package func localChanges() throws(NodeError) -> LocalChanges {
        try record(Self.changesName) ?? LocalChanges()
    }

    /// The node and `chappe account` both read and rewrite the local changes.
    package func whileLocked<Value>(_ body: () throws -> Value) throws -> Value {
        let lock = access(path, F_OK) == 0 ? try FolderLock(Folder(path)) : nil
        defer { withExtendedLifetime(lock) {} }
        return try body()
    }

    package func keep(_ changes: LocalChanges) throws(NodeError) {
        if try changes != localChanges() { try write(changes, as: Self.changesName) }
    }

    /// Nil if the file does not exist.
    package func record<Value: Decodable>(
        _ name: String, ifDamaged substitute: Value? = nil
    ) throws(NodeError) -> Value? {
        guard let octets = try read(name, limitOctets: Self.recordOctetsMost) else { return nil }
        if let value = (try? JSONDecoder().decode(Value.self, from: Data(octets))) ?? substitute {
            return value
        }
        let effect =
            name == Self.changesName
            ? "repeat the changes that only this node had" : "the node fetches it again"
        throw NodeError("\(path)/\(name) is damaged; remove it, and \(effect)")
    }

    private func read(_ name: String, limitOctets: Int) throws(NodeError) -> [UInt8]? {
        do { return try SmallFile("\(path)/\(name)").read(limitOctets: limitOctets) } catch {
            guard error.isMissing else {
                throw NodeError("\(path)/\(name) cannot be read: \(error)")
            }
            return nil
        }
    }

    package func write(_ record: some Encodable, as name: String = "current") throws(NodeError) {
        try write(ConfigurationBundle.encoded(record), to: name)
    }

    /// Returns the version.
    @discardableResult
    package func add(_ octets: [UInt8]) throws(NodeError) -> String {
        let version = ConfigurationBundle.version(of: octets)
        try write(octets, to: version + ".json")
        return version
    }

    /// Nil if it is missing, damaged or unreadable.
    package func octets(of version: String) -> [UInt8]? { try? checkedOctets(of: version) }

    private func checkedOctets(of version: String) throws(NodeError) -> [UInt8]? {
        guard version.utf8.count == 64, version.allSatisfy(\.isHexDigit) else { return nil }
        let octets = try read(version + ".json", limitOctets: ConfigurationBundle.octetsMost)
        return octets.flatMap { ConfigurationBundle.version(of: $0) == version ? $0 : nil }
    }

    package func bundle(_ version: String) -> ConfigurationBundle? {
        octets(of: version).flatMap(ConfigurationBundle.init)
    }

    /// Nil only for the node's own file. Use it where a missing bundle would discard something.
    package func requireBundle(_ version: String) throws(NodeError) -> ConfigurationBundle? {
        guard !version.isEmpty else { return nil }
        guard let bundle = try checkedOctets(of: version).flatMap(ConfigurationBundle.init) else {
            throw NodeError(
                "the configuration \(version.prefix(12)) is missing or damaged; "
                    + "remove this directory, and the node fetches it again")
        }
        return bundle
    }

    /// Writes the bundle's files, and returns their paths by the names in the bundle.
    ///
    /// A path follows from the content. So a file that has not changed keeps its path, and causes no restart.
    func unpack(_ bundle: ConfigurationBundle) throws(NodeError) -> [String: String] {
        var paths: [String: String] = [:]
        for (name, input) in bundle.inputs {
            let folder = "\(path)/\(Self.folder(name, input))"
            let base = "/" + (name.split(separator: "/").last ?? "")
            paths[name] = folder + base
            guard access(folder, F_OK) != 0 else { continue }
            let draft = "\(folder).\(UInt64.random(in: 0...UInt64.max))"
            defer { try? FileManager.default.removeItem(atPath: draft) }
            do { try Self.write(input, to: draft + base) } catch { throw .part(draft, error) }
            let descriptor = open(draft, O_RDONLY | O_CLOEXEC)
            defer { close(descriptor) }
            guard fsync(descriptor) == 0, rename(draft, folder) == 0 || access(folder, F_OK) == 0 else {
                throw NodeError("\(folder): \(String(cString: strerror(errno)))")
            }
        }
        return paths
    }

    /// Deletes the bundles that are not `kept`, and the unpacked files of those that are not `used`.
    package func prune(keeping kept: Set<String>, using used: Set<String>) {
        guard let changes = try? localChanges(), let bundles = try? used.compactMap(requireBundle)
        else { return }
        let folders = bundles.flatMap {
            changes.applied(to: $0).inputs.map { Self.folder($0, $1) }
        }
        let wanted = Set(folders + kept.union(used).map { $0 + ".json" })
        for name in (try? Folder(path).names()) ?? []
        where !wanted.contains(name) && (name.hasPrefix("files-") || name.hasSuffix(".json")) {
            try? FileManager.default.removeItem(atPath: "\(path)/\(name)")
        }
    }

    private static func folder(_ name: String, _ input: ConfigurationBundle.Input) -> String {
        "files-" + ConfigurationBundle.version(of: ConfigurationBundle.encoded([name: input])).prefix(24)
    }

    private static func write(_ input: ConfigurationBundle.Input, to root: String) throws {
        func create(_ folder: String) throws {
            guard access(folder, F_OK) != 0 else { return }
            try create(Configuration.directory(of: folder))
            try Folder(folder).create(owner: nil)
        }
        if input.isEmpty { try create(root) }
        for (name, content) in input {
            let file = name.isEmpty ? root : "\(root)/\(name)"
            try create(Configuration.directory(of: file))
            try SmallFile(file).create(with: Array(content))
        }
    }

    private func write(_ octets: [UInt8], to name: String) throws(NodeError) {
        do {
            try Folder(path).create(owner: nil)
            try SmallFile("\(path)/\(name)").replace(with: octets)
        } catch { throw .part("\(path)/\(name)", error) }
    }
}
