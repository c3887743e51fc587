import Glibc

/// A file that is read or written as a whole: a key, a list, a marker.
///
/// After a crash, a full disk or a power cut, a written file has its old content or its new content.
package struct SmallFile: Sendable {
    package typealias Owner = (user: UInt32, group: UInt32)

    package let path: String

    package init(_ path: String) { self.path = path }

    package var folder: Folder { Folder(path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".") }

    // MARK: Reading

    /// - Parameter isSecret: refuse the file unless only its owner has access. The mode is checked on the open file.
    package func read(limitOctets: Int, isSecret: Bool = false) throws(SmallFileError) -> [UInt8] {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        defer { close(descriptor) }
        if isSecret {
            var status = stat()
            guard fstat(descriptor, &status) == 0 else { throw .last }
            guard status.st_mode & 0o077 == 0 else { throw .notPrivate(mode: status.st_mode & 0o777) }
        }
        return try Self.read(descriptor, limitOctets: limitOctets)
    }

    /// Reads to the end without asking for the size, which pipes and files in /proc do not have.
    package static func read(_ descriptor: Int32, limitOctets: Int) throws(SmallFileError) -> [UInt8] {
        var octets: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 65_536)
        while octets.count <= limitOctets {
            let count = Glibc.read(descriptor, &piece, piece.count)
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .last }
            guard count > 0 else { return octets }
            octets += piece[..<count]
        }
        throw .tooLong(limitOctets: limitOctets)
    }

    // MARK: Writing

    /// Creates or replaces the file. If the new content depends on the old, take a `FolderLock` before reading.
    package func replace(
        with octets: [UInt8], mode: UInt32 = 0o600, owner: Owner? = nil
    ) throws(SmallFileError) {
        defer { unlink(temporary.path) }
        try temporary.write(octets, mode: mode, owner: owner)
        try temporary.move(to: self)
    }

    /// Creates the file with mode 0600; fails with `EEXIST` if there is one.
    package func create(with octets: [UInt8]) throws(SmallFileError) {
        defer { unlink(temporary.path) }
        try temporary.write(octets, mode: 0o600, owner: nil)
        // Unlike rename(2), link(2) never replaces a file.
        guard link(temporary.path, path) == 0 else { throw .last }
        unlink(temporary.path)
        try syncFolder()
    }

    /// Creates the file under its own name with mode 0600, and sets `mode` when the content is on disk.
    ///
    /// For a folder that the caller may not open. Readers must ignore the file until it has that mode.
    package func createInPlace(with octets: [UInt8], mode: UInt32) throws(SmallFileError) {
        do { try write(octets, mode: 0o600, owner: nil, finalMode: mode) } catch {
            unlink(path)
            throw error
        }
    }

    /// Replaces another file of the same folder with this one.
    package func move(to other: SmallFile) throws(SmallFileError) {
        guard rename(path, other.path) == 0 else { throw .last }
        try syncFolder()
    }

    /// A missing file is no error.
    package func remove() throws(SmallFileError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw .last }
        try syncFolder()
    }

    private var temporary: SmallFile { SmallFile("\(path).new.\(getpid()).\(pthread_self())") }

    private func write(
        _ octets: [UInt8], mode: UInt32, owner: Owner?, finalMode: UInt32? = nil
    ) throws(SmallFileError) {
        unlink(path)
        // O_EXCL does not follow a symbolic link that somebody has put there.
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .last }
        defer { close(descriptor) }
        // Not given to open(2), where the umask would narrow it.
        guard mode == 0o600 || fchmod(descriptor, mode) == 0 else { throw .last }
        if let owner, owner.user != geteuid() {
            guard fchown(descriptor, owner.user, owner.group) == 0 else { throw .last }
        }
        var rest = octets[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw .last }
            rest = rest.dropFirst(count)
        }
        guard fsync(descriptor) == 0 else { throw .last }
        guard let finalMode else { return }
        guard fchmod(descriptor, finalMode) == 0, fsync(descriptor) == 0 else { throw .last }
    }

    /// Without this, a power cut can undo a change of names.
    private func syncFolder() throws(SmallFileError) {
        let descriptor = open(folder.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .last }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw .last }
    }
}
