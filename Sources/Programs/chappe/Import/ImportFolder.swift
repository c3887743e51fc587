import ConfigurationImport
import Glibc
import HostSystem
import MailValues
import SmallFiles

/// The directory of `--into`. Files are only created, with mode 0600; if root creates them, they belong to the node's user.
final class ImportFolder {
    static let nodeUser = "chappe"
    static var nodeIdentity: Privileges.Identity? {
        Privileges.isRoot ? try? Privileges.identity(user: nodeUser, group: nil) : nil
    }

    private let path: String
    private var created: [String] = []
    private var certificateCount = 0
    /// For the full path of each copy, the file that it was made from.
    private(set) var originals: [String: String] = [:]

    let configurationPath: String

    init(_ path: String, file: String = "chappe.yaml") throws(Obstacle) {
        self.path = PostfixFiles.absolute(path)
        configurationPath = "\(self.path)/\(file)"
        guard access(configurationPath, F_OK) != 0 else {
            throw Obstacle("\(configurationPath) exists; move it away, or give --into another directory")
        }
        guard mkdir(self.path, 0o755) == 0 || errno == EEXIST else {
            throw Obstacle(
                "cannot create \(self.path) (\(SmallFileError.system(errno: errno))); give --into another directory"
            )
        }
    }

    func nextCertificateName() -> String {
        certificateCount += 1
        return "postfix-\(certificateCount)"
    }

    /// Returns the path of the new file.
    func create(_ folder: String, _ name: String, with octets: [UInt8]) throws(Obstacle) -> String {
        let file = "\(path)/\(folder)/\(name)"
        do {
            try Folder("\(path)/\(folder)").create(owner: Self.nodeIdentity.map { ($0.user, $0.group) })
        } catch {
            throw Obstacle("cannot create \(path)/\(folder) (\(error))")
        }
        try create(file, with: octets)
        if let owner = Self.nodeIdentity, lchown(file, owner.user, owner.group) != 0 {
            throw Obstacle(
                "cannot give \(file) to the user \(Self.nodeUser) (\(SmallFileError.system(errno: errno)))")
        }
        return file
    }

    /// Like `create`, but numbers the name if a different file has it. Returns the path from this directory.
    func add(_ folder: String, _ name: String, with octets: [UInt8]) throws(Obstacle) -> String {
        if (try? SourceFile.regular("\(path)/\(folder)/\(name)"))?.octets == octets {
            return "\(folder)/\(name)"
        }
        let free = String(Self.freePath("\(path)/\(folder)/\(name)").trimmingPrefix("\(path)/\(folder)/"))
        _ = try create(folder, free, with: octets)
        return "\(folder)/\(free)"
    }

    /// Adds a PEM file to `tls`, without UTF-16 or a byte order mark.
    func copy(_ original: String, as name: String) throws -> String {
        let copy = try add("tls", name, with: FileText.unwrapped(SourceFile.named(original).octets))
        originals["\(path)/\(copy)"] = original
        return copy
    }

    static func freePath(_ path: String) -> String {
        (1...).lazy.map { $0 == 1 ? path : "\(path).\($0)" }.first { access($0, F_OK) != 0 } ?? path
    }

    /// The configuration contains no secret, so everybody may read it.
    func finish(with yaml: String) throws(Obstacle) {
        try create(configurationPath, with: Array(yaml.utf8))
        chmod(configurationPath, 0o644)
    }

    func removeCreatedFiles() {
        for file in created { try? SmallFile(file).remove() }
    }

    private func create(_ file: String, with octets: [UInt8]) throws(Obstacle) {
        do { try SmallFile(file).create(with: octets) } catch {
            throw Obstacle("cannot create \(file) (\(error))")
        }
        created.append(file)
    }
}
