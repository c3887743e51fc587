import ArgumentParser
import Cryptography
import Glibc
import HostSystem

/// Locates and loads the operator's key. Error messages never include the file's content.
struct OperatorKeyOptions: ParsableArguments {
    @Option(
        name: .customLong("operator-key"),
        help: "Path of the operator's key. Default: CHAPPE_OPERATOR_KEY, or ~/.config/chappe/operator.key.")
    var named: String?

    var path: String {
        if let named { return named }
        if let named = Self.environment("CHAPPE_OPERATOR_KEY") { return named }
        return Self.home + "/.config/chappe/operator.key"
    }

    func load() throws -> Ed25519PrivateKey {
        let store = KeyStore(path: path, purpose: .operator)
        guard store.exists else {
            throw Complaint(
                "this needs the operator's key, and \(path) does not exist. `chappe init` created the key on the "
                    + "first member. Use --operator-key FILE or set "
                    + "CHAPPE_OPERATOR_KEY")
        }
        do {
            return try store.load()
        } catch {
            throw Complaint("the operator's key cannot be used: \(error.description)")
        }
    }

    /// Loads the key, or creates one. It never overwrites a key, which would lock the operator out of a cluster.
    func loadOrMake() throws -> (key: Ed25519PrivateKey, isNew: Bool) {
        let store = KeyStore(path: path, purpose: .operator)
        guard !store.exists else { return (try load(), false) }
        if let slash = path.lastIndex(of: "/") { try Self.makeFolder(String(path[..<slash])) }
        let key = Ed25519PrivateKey.generate()
        do {
            try store.create(key)
        } catch {
            throw Complaint("the operator's key cannot be saved: \(error.description)")
        }
        return (key, true)
    }

    /// Creates the directory and its missing parents with mode 0700.
    private static func makeFolder(_ path: String) throws {
        guard !path.isEmpty, access(path, F_OK) != 0 else { return }
        if let slash = path.lastIndex(of: "/") { try makeFolder(String(path[..<slash])) }
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else {
            throw Complaint("\(path) cannot be created: \(String(cString: strerror(errno)))")
        }
    }

    private static var home: String {
        if let home = environment("HOME") { return home }
        guard let entry = getpwuid(getuid()), let home = entry.pointee.pw_dir else { return "" }
        return String(cString: home)
    }

    static func environment(_ name: String) -> String? {
        guard let value = getenv(name), value.pointee != 0 else { return nil }
        return String(cString: value)
    }
}
