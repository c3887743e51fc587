import Glibc
package import LocalSubmission
package import SmallFiles

/// The directory in which `sendmail` leaves mail that the node cannot accept at the moment.
///
/// No program is setuid or setgid; the directory's mode does the work. Every user can create a file in it, but only the
/// node can list it, and the sticky bit protects the files of others. A file gets the node's group, and has a random
/// name. Its owner, which only root can set, is the user who submitted it.
package struct Spool: Sendable {
    package struct Entry: Sendable {
        package let user: UInt32
        package let submission: Submission
    }

    package enum Content: Sendable {
        case message(Entry)
        /// `sendmail` is still writing it, or was killed before it confirmed the message.
        case incomplete(modifiedAtSeconds: Int64)
        case unusable(String)
        case gone
    }

    /// The packages create it.
    package static let standardPath = "/var/spool/chappe"
    /// Setgid and sticky; others may write and search, but not read.
    package static let folderMode: UInt32 = 0o3733
    /// The node does not send a file with this ending.
    package static let refusedSuffix = ".refused"
    /// The group may read a file only when it is complete.
    private static let completeMode: UInt32 = 0o640

    package let folder: Folder

    package init(path: String) { folder = Folder(path) }

    /// The spool of the node with this runtime directory.
    package init(runtime: String) {
        self.init(path: runtime == InsideAddress.folder ? Self.standardPath : "\(runtime)/spool")
    }

    package func path(of name: String) -> String { "\(folder.path)/\(name)" }

    /// Returns when the message is on disk.
    ///
    /// The user cannot open the directory to sync it. ext4, XFS and Btrfs store the name of a new file with the file,
    /// but not a later rename. So the file has its final name from the start, and its mode marks it as complete.
    package func add(_ submission: Submission) throws(SmallFileError) {
        try SmallFile(path(of: Self.newName())).createInPlace(
            with: submission.octets, mode: Self.completeMode)
    }

    /// For the node: writes a file in the name of the user who submitted the message.
    package func keep(_ submission: Submission, of user: UInt32, as name: String) throws(SmallFileError) {
        var submission = submission
        submission.user = user
        try SmallFile(path(of: name)).replace(with: submission.octets, mode: Self.completeMode)
    }

    /// Sorts by time, and cannot be guessed.
    package static func newName() -> String {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME, &now)
        let random = (0..<2).map { _ in String(UInt64.random(in: 0 ... .max), radix: 36) }.joined()
        return "\(now.tv_sec * 1_000_000 + now.tv_nsec / 1000)-\(random)"
    }

    /// Whether this process can remove the files of all users. Otherwise it would send them again and again.
    package var isOurs: Bool {
        var status = stat()
        return stat(folder.path, &status) == 0 && [0, status.st_uid].contains(geteuid())
            && access(folder.path, W_OK) == 0
    }

    package func read(_ name: String) -> Content {
        // A link would lend a user the node's rights, and a pipe would block.
        let descriptor = open(path(of: name), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        let openError = errno
        defer { if descriptor >= 0 { close(descriptor) } }
        var (file, directory) = (stat(), stat())
        guard descriptor >= 0 ? fstat(descriptor, &file) == 0 : lstat(path(of: name), &file) == 0,
            stat(folder.path, &directory) == 0
        else { return .gone }
        guard file.st_mode & S_IFMT == S_IFREG, file.st_nlink == 1, file.st_gid == directory.st_gid else {
            return .unusable("it is not a plain file that was created in this directory")
        }
        guard file.st_mode & S_IRGRP != 0 else {
            return .incomplete(modifiedAtSeconds: Int64(file.st_ctim.tv_sec))
        }
        guard file.st_mode & (S_IWGRP | S_IWOTH) == 0 else { return .unusable("other users can write to it") }
        guard descriptor >= 0 else {
            return .unusable("it cannot be opened: \(SmallFileError.system(errno: openError))")
        }
        guard file.st_size <= Submission.octetLimit else { return .unusable("it is too large") }
        do {
            let submission = try Submission(
                octets: SmallFile.read(descriptor, limitOctets: Submission.octetLimit))
            let isByNode = file.st_uid == directory.st_uid
            return .message(
                Entry(user: (isByNode ? submission.user : nil) ?? file.st_uid, submission: submission))
        } catch {
            return .unusable("\(error)")
        }
    }
}

extension LocalUser {
    /// The user may have no passwd entry, for example in a container.
    package init(id: UInt32) {
        var (entry, found) = (passwd(), UnsafeMutablePointer<passwd>?.none)
        var buffer = [CChar](repeating: 0, count: 16_384)
        let texts: (name: String, comment: String)? = buffer.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress, getpwuid_r(id, &entry, start, buffer.count, &found) == 0,
                found != nil, let name = entry.pw_name
            else { return nil }
            return (String(cString: name), entry.pw_gecos.map { String(cString: $0) } ?? "")
        }
        self.init(name: texts?.name ?? "uid\(id)", comment: texts?.comment ?? "")
    }
}
