import ClusterInterface
import Cryptography
import FilterValues
import FoundationEssentials
import Glibc
import SmallFiles
import VirusProtocols

/// clamd's database directory. All methods block.
struct DatabaseDirectory: Sendable {
    struct Position: Codable, Sendable {
        var name: String
        var offset: Int
    }

    static let ignoreFile = "chappe.ign2"
    private static let manifestFile = "chappe-manifest.json"
    /// clamd loads files by their extension, so it skips these.
    private static let partialSuffix = ".chappe-partial"
    private static let smallFileOctetsLongest = 4 << 20
    /// clamd runs as another user.
    private static let fileMode: mode_t = 0o644

    let path: String

    /// The last download or copy. Empty if there was none.
    var manifest: Manifest { (try? Manifest(json: content(of: Self.manifestFile))) ?? Manifest() }

    func store(_ manifest: Manifest) throws { try replace(Self.manifestFile, with: manifest.json) }

    func checkAccess() throws {
        guard access(path, R_OK | W_OK | X_OK) == 0 else { throw ScannerFailure.system("write to \(path)") }
    }

    /// The database files that exist now.
    func files(_ cancellation: Cancellation) throws -> [Manifest.File] {
        try names.filter(Manifest.isDatabase).map { try describe($0, cancellation) }
    }

    func read(_ position: Position) throws -> [UInt8] {
        guard Manifest.isDatabase(position.name) else { throw ScannerFailure("that is not a database file") }
        return try piece(of: position.name, at: position.offset)
    }

    func append(_ octets: [UInt8], toPartial name: String) throws {
        try withFile(name + Self.partialSuffix, O_WRONLY | O_CREAT | O_APPEND, "write") { descriptor in
            var rest = octets[...]
            while !rest.isEmpty {
                let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
                guard count > 0 else { return false }
                rest = rest.dropFirst(count)
            }
            return true
        }
    }

    /// freshclam creates some files with mode 0600. Files of other users stay as they are.
    func makeReadable(_ files: [Manifest.File]) {
        for file in files { try? withFile(file.name, O_RDONLY, "change") { fchmod($0, Self.fileMode) == 0 } }
    }

    func removePartials() {
        for name in names where name.hasSuffix(Self.partialSuffix) { unlink("\(path)/\(name)") }
    }

    /// Verifies all copied files, and only then puts them in place. Returns the names of the files that it removed.
    func install(_ copied: [Manifest.File], of new: Manifest, _ cancellation: Cancellation) throws -> [String]
    {
        for file in copied {
            let partial = file.name + Self.partialSuffix
            guard try describe(partial, cancellation).sha256 == file.sha256 else {
                throw ScannerFailure("the copy of \(file.name) has a wrong checksum")
            }
            try withFile(partial, O_WRONLY, "write") { fchmod($0, Self.fileMode) == 0 && fsync($0) == 0 }
        }
        for file in copied {
            guard rename("\(path)/\(file.name)\(Self.partialSuffix)", "\(path)/\(file.name)") == 0 else {
                throw ScannerFailure.system("replace \(path)/\(file.name)")
            }
        }
        let removed = obsoleteNames(after: new).filter { unlink("\(path)/\($0)") == 0 }
        try store(new)
        return removed
    }

    /// Makes clamd skip these signatures, so that they cannot hide another match. Returns whether the file changed.
    func ignore(_ signatures: [String]) throws -> Bool {
        // One malformed line, or an empty file, would keep clamd from loading any database.
        let octets = signatures.filter(Manifest.isPlain).flatMap { Array("\($0)\n".utf8) }
        guard octets != content(of: Self.ignoreFile) else { return false }
        try replace(Self.ignoreFile, with: octets)
        return true
    }

    /// Files of the previous manifest, and daily.cvd if freshclam has turned it into daily.cld or back.
    private func obsoleteNames(after new: Manifest) -> [String] {
        let kept = new.files.map(\.name)
        let twins = kept.filter { $0.hasSuffix(".cvd") || $0.hasSuffix(".cld") }
            .flatMap { ["\($0.dropLast(3))cvd", "\($0.dropLast(3))cld"] }
        return Set(manifest.files.map(\.name) + twins).subtracting(kept).filter(Manifest.isDatabase).sorted()
    }

    private var names: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted()
    }

    private func describe(_ name: String, _ cancellation: Cancellation) throws -> Manifest.File {
        var digest = SHA256()
        var size = 0
        while case let octets = try piece(of: name, at: size), !octets.isEmpty {
            try cancellation.check()
            digest.update(octets)
            size += octets.count
        }
        return Manifest.File(name: name, sizeOctets: size, sha256: digest.finish())
    }

    private func piece(of name: String, at offset: Int) throws -> [UInt8] {
        var octets = [UInt8](repeating: 0, count: SharedFile.pieceOctets)
        var count = 0
        try withFile(name, O_RDONLY, "read") {
            count = pread($0, &octets, SharedFile.pieceOctets, offset)
            return count >= 0
        }
        return Array(octets[..<count])
    }

    /// clamd's user can also write to the directory, so a link there must not lead to the node's own files.
    private func withFile(_ name: String, _ flags: CInt, _ verb: String, _ body: (CInt) -> Bool) throws {
        let descriptor = open("\(path)/\(name)", flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, Self.fileMode)
        defer { if descriptor >= 0 { close(descriptor) } }
        guard descriptor >= 0, body(descriptor) else {
            throw ScannerFailure.system("\(verb) \(path)/\(name)")
        }
    }

    private func content(of name: String) -> [UInt8] {
        (try? SmallFile("\(path)/\(name)").read(limitOctets: Self.smallFileOctetsLongest)) ?? []
    }

    private func replace(_ name: String, with octets: [UInt8]) throws {
        let file = SmallFile("\(path)/\(name)")
        do {
            try octets.isEmpty ? file.remove() : file.replace(with: octets, mode: Self.fileMode)
        } catch {
            throw ScannerFailure("cannot write \(file.path): \(error)")
        }
    }
}
