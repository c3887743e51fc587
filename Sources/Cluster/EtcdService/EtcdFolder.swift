import FoundationEssentials
import Glibc
import SmallFiles

/// A failure, in words for the operator.
struct EtcdFailure: Error, Equatable, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// The directory `etcd` in the node's data directory.
struct EtcdFolder: Sendable {
    private static let fileOctetsLongest = 1 << 20
    private static let dataPrefix = "data-"

    let path: String

    /// This node's certificate and key.
    var ownFile: String { path + "/own.pem" }
    /// The certificates of all members.
    var trustFile: String { path + "/members.pem" }
    var logFile: String { path + "/etcd.log" }
    private var bookFile: String { path + "/cluster.json" }

    var freeOctets: Int {
        var disk = statvfs()
        return statvfs(path, &disk) == 0 ? Int(clamping: disk.f_bavail * disk.f_frsize) : .max
    }

    func data(of generation: Int64) -> String { "\(path)/\(Self.dataPrefix)\(generation)" }

    /// etcd creates its log of entries with one rename, when it becomes a member.
    func hasData(of generation: Int64) -> Bool {
        access(data(of: generation) + "/member/wal", F_OK) == 0 || ![ENOENT, ENOTDIR].contains(errno)
    }

    /// etcd must not be running on what is deleted.
    func eraseData(except generation: Int64?) throws(EtcdFailure) {
        for name in (try? Folder(path).names()) ?? [] where name.hasPrefix(Self.dataPrefix) {
            let folder = "\(path)/\(name)"
            guard folder != generation.map(data) else { continue }
            do { try FileManager.default.removeItem(atPath: folder) } catch {
                throw EtcdFailure("cannot delete \(folder); check its owner and mode")
            }
        }
    }

    /// Nil if there is none.
    func readBook() throws(EtcdFailure) -> EtcdBook? {
        guard let octets = try read(bookFile) else { return nil }
        guard let book = try? JSONDecoder().decode(EtcdBook.self, from: Data(octets)) else {
            throw EtcdFailure(
                "\(bookFile) is damaged; delete it, then run `chappe coordinator add` if this node ran etcd")
        }
        return book
    }

    func write(_ book: EtcdBook) throws(EtcdFailure) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        guard let octets = try? encoder.encode(book) else {
            throw EtcdFailure("cannot encode \(bookFile)")
        }
        try write(Array(octets), to: bookFile)
    }

    /// This node's certificate. It makes a new one if it has none for this address.
    func certificate(for address: String) throws(EtcdFailure) -> String {
        let stored = String(decoding: try read(ownFile) ?? [], as: UTF8.self)
        if let certificate = EtcdCertificate.first(in: stored, ownAddress: address) { return certificate }
        guard let pair = EtcdCertificate.make(address: address),
            let certificate = EtcdCertificate.first(in: pair)
        else { throw EtcdFailure("OpenSSL cannot make a P-256 certificate for \(address)") }
        try write(Array(pair.utf8), to: ownFile)
        return certificate
    }

    /// Does nothing if the file has this content.
    func write(_ octets: [UInt8], to file: String) throws(EtcdFailure) {
        guard (try? read(file)) != octets else { return }
        do {
            try Folder(path).create(owner: nil)
            try SmallFile(file).replace(with: octets)
        } catch { throw EtcdFailure("cannot write \(file): \(error)") }
    }

    private func read(_ file: String) throws(EtcdFailure) -> [UInt8]? {
        do { return try SmallFile(file).read(limitOctets: Self.fileOctetsLongest) } catch {
            guard error == .system(errno: ENOENT) else { throw EtcdFailure("cannot read \(file): \(error)") }
            return nil
        }
    }
}
