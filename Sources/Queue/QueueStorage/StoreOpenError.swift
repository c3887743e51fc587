import Glibc

/// Why a store was not opened. Each case names what is wrong and what to do about it.
package enum StoreOpenError: Error, Sendable, Equatable {
    /// Another process has it open.
    case locked(directory: String)
    /// Written by a newer version of ours.
    case formatTooNew(found: UInt32, known: UInt32)
    /// A file may be intact, but has a format that our readers do not know. A repair would leave it out.
    case unsupported(file: String, detail: String)
    /// Our readers know the format of a table, but this system's RocksDB does not.
    case unsupportedByLibrary(file: String)
    /// Octets are not what was written. Opening would leave a hole, so it is not opened.
    case damaged(file: String, detail: String)
    /// There is no store here, and none was to be made.
    case missing(directory: String)
    /// The disk is too full to open the store: this changes nothing in it, and may be tried again.
    case noSpace(directory: String, detail: String)
    /// The limits or rights of this process prevent reading. The store may be intact.
    case inaccessible(detail: String)
    /// Any other error of the disk or the system.
    case failed(detail: String)
}

extension StoreOpenError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .locked(let directory):
            "the store in \(directory) is in use by another process"
        case .formatTooNew(let found, let known):
            "the store has format \(found), this version supports up to \(known): "
                + "install the newer version again"
        case .unsupported(let file, let detail):
            "the store has an unsupported format: \(file): \(detail). Nothing was changed: "
                + "install the version of Chappe that wrote it, or a newer one"
        case .unsupportedByLibrary(let file):
            "the store has a format that is unsupported by this system's RocksDB: \(file). Open it on the "
                + "system that wrote it, or convert it with `chappe store repair`"
        case .damaged(let file, let detail):
            "the store is damaged: \(file): \(detail). It was not opened, to avoid losing mail unnoticed; "
                + "`chappe store repair` recovers the readable messages and lists the lost ones"
        case .missing(let directory):
            "there is no store in \(directory)"
        case .noSpace(let directory, let detail):
            "not enough disk space to open the store in \(directory): \(detail). Free some space on this file system"
        case .inaccessible(let detail):
            "the store could not be read: \(detail)"
        case .failed(let detail):
            "the store could not be opened: \(detail)"
        }
    }
}

extension StoreOpenError {
    /// What the system last said on this thread about a file or folder of the store.
    static func last(_ path: String, in directory: String) -> StoreOpenError {
        let code = errno
        let detail = "\(path): \(String(cString: strerror(code)))"
        return code == ENOSPC || code == EDQUOT
            ? .noSpace(directory: directory, detail: detail) : .failed(detail: detail)
    }
}
