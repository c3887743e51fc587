import ConfigurationImport
import Glibc
import HostSystem
import NodeConfiguration
import SmallFiles

/// Finds and reads the files of a Postfix installation.
final class PostfixFiles {
    let mainPath: String
    private let folder: String
    private let root: String
    /// A sentence for each file that was found at another path than main.cf gives.
    private(set) var substitutes: [String] = []

    init(_ path: String, root: String?) {
        let isFolder = ConfigurationFiles.system.inspect(path)?.isDirectory == true
        mainPath = isFolder ? Self.absolute(path) + "/main.cf" : Self.absolute(path)
        folder = Configuration.directory(of: mainPath)
        self.root = root.map(Self.absolute) ?? ""
    }

    static func absolute(_ path: String) -> String {
        var parts = path.split(separator: "/").filter { $0 != "." }
        if !path.hasPrefix("/"), let working = getcwd(nil, 0) {
            parts = String(cString: working).split(separator: "/").map { Substring($0) } + parts
            free(working)
        }
        return "/" + parts.joined(separator: "/")
    }

    /// Nil if there is none. One that cannot be read is an error, because it can restrict who may relay.
    func master() throws -> SourceFile? {
        let path = folder + "/master.cf"
        return access(path, F_OK) != 0 && errno == ENOENT ? nil : try SourceFile.named(path)
    }

    func machine(target: ImportFolder?) -> PostfixMachine {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return PostfixMachine(
            name: String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self),
            read: read,
            adoptCertificate: { files throws(Obstacle) in try self.adopt(files, target: target) },
            storePassword: { name, password throws(Obstacle) in
                guard let target else {
                    throw Obstacle("the import prints no password; run it with --into to store it in a file")
                }
                return try target.create("secrets", name, with: Array((password + "\n").utf8))
            })
    }

    private func read(_ path: String) throws(Obstacle) -> SourceFile {
        try SourceFile.regular(locate(path))
    }

    /// A copied directory has its tables beside main.cf, while main.cf still names /etc/postfix.
    private func locate(_ path: String) -> String {
        guard path.hasPrefix("/") else { return "\(folder)/\(path)" }
        let direct =
            path.hasPrefix(folder + "/") && root.isEmpty || !root.isEmpty && path.hasPrefix(root + "/")
            ? path : root + path
        let parts = path.split(separator: "/")
        let tail = parts.firstIndex(of: "postfix").map { parts[($0 + 1)...] } ?? parts.suffix(1)
        let beside = "\(folder)/\(tail.joined(separator: "/"))"
        guard access(direct, F_OK) != 0, errno == ENOENT, access(beside, F_OK) == 0 else { return direct }
        let sentence = "There is no \(direct), so the import read \(beside). Check that it is the same file."
        if !substitutes.contains(sentence) { substitutes.append(sentence) }
        return beside
    }

    private func adopt(
        _ files: PostfixMachine.Certificate, target: ImportFolder?
    ) throws(Obstacle) -> PostfixMachine.Certificate {
        let (certificate, key) = (try read(files.certificate), try read(files.key))
        guard let target else {
            if let problem = Self.problem(with: (certificate.path, key.path)) {
                throw Obstacle("\(problem); with --into, the import copies the files")
            }
            return (certificate.path, key.path)
        }
        let name = target.nextCertificateName()
        let copies = (
            try target.create("tls", name + ".crt", with: certificate.octets),
            try target.create("tls", name + ".key", with: key.octets)
        )
        guard let problem = Self.problem(with: copies) else { return copies }
        for path in [copies.0, copies.1] { try? SmallFile(path).remove() }
        throw Obstacle("the copy of \(certificate.path) cannot be used: \(problem)")
    }

    /// What `chappe config check` would say about the files.
    private static func problem(with files: PostfixMachine.Certificate) -> String? {
        func problem() -> String? {
            let text =
                "hostname: mx.example.org\npostmaster: postmaster@example.org\nlisteners: [{kind: mx, address: 127.0.0.1:25}]"
            guard var configuration = try? Configuration.parse(text) else {
                return "the certificate cannot be checked"
            }
            configuration.tls.certificates = [.init(certificateFile: files.certificate, keyFile: files.key)]
            do throws(ConfigurationError) { _ = try NodePlan(configuration, path: "") } catch {
                let message = error.problems.first { $0.severity == .error && $0.message.hasPrefix("`tls.") }?
                    .message
                return message.map { String($0.drop { $0 != " " }.dropFirst()) }
            }
            return nil
        }
        guard let identity = ImportFolder.nodeIdentity else { return problem() }
        do { return try Privileges.acting(as: identity, user: ImportFolder.nodeUser, problem) } catch {
            return error.description
        }
    }
}

extension SourceFile {
    /// A file from the command line.
    static func named(_ path: String) throws -> SourceFile { try reading(path) }

    /// A file that another file names. A device or a pipe would never end.
    static func regular(_ path: String) throws(Obstacle) -> SourceFile {
        var status = stat()
        guard stat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG || path == "/dev/null" else {
            throw Obstacle("\(path) is not a regular file")
        }
        return try reading(path)
    }

    fileprivate static func reading(_ path: String) throws(Obstacle) -> SourceFile {
        do {
            return SourceFile(
                path: path, octets: try SmallFile(path).read(limitOctets: ImportLimits.fileOctets))
        } catch {
            throw Obstacle(
                "cannot read \(path) (\(error))"
                    + (error == .system(errno: EACCES) ? "; run the import with sudo" : ""))
        }
    }
}
