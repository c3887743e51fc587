import Glibc

/// Why a file could not be read or written. The caller adds the path.
package enum SmallFileError: Error, Equatable, CustomStringConvertible {
    case system(errno: Int32)
    /// The file holds a secret, and its group or others have access to it.
    case notPrivate(mode: UInt32)
    case tooLong(limitOctets: Int)
    /// Another process has the `FolderLock`.
    case locked

    /// The error of the system call that has just failed.
    static var last: SmallFileError { .system(errno: errno) }

    package var isMissing: Bool { self == .system(errno: ENOENT) || self == .system(errno: ENOTDIR) }

    package var description: String {
        switch self {
        case .system(let code): String(cString: strerror(code))
        case .notPrivate: "other users have access to it; run chmod 600 on it"
        case .tooLong(let limit): "longer than \(limit) bytes"
        case .locked:
            "another command is changing this directory (`lslocks` shows it); try again when it has ended"
        }
    }
}
