import Glibc
import Synchronization

/// Lets one sync of a write-ahead log fail as a bad disk does: nothing is synced, and only this one call says so.
enum SyncFault {
    /// How many syncs are still to work before one fails; below zero: all work.
    static let left = Atomic<Int>(-1)

    fileprivate static func isLog(_ file: Int32) -> Bool {
        var name = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = name.withUnsafeMutableBytes { name in
            readlink(
                "/proc/self/fd/\(file)", name.baseAddress!.assumingMemoryBound(to: CChar.self), name.count)
        }
        return count > 4 && name[(count - 4)..<count].elementsEqual(".log".utf8)
    }

    fileprivate typealias Sync = @convention(c) (Int32) -> Int32

    /// The system's own: RTLD_NEXT, which is not imported.
    fileprivate static let real: Sync = {
        guard let found = dlsym(UnsafeMutableRawPointer(bitPattern: -1), "fdatasync") else { exit(4) }
        return unsafeBitCast(found, to: Sync.self)
    }()
}

/// Stands before the system's function for the store's library as well, because the dynamic linker takes a program's
/// definition first.
@_cdecl("fdatasync")
public func syncOrFail(_ file: Int32) -> Int32 {
    guard SyncFault.left.load(ordering: .relaxed) >= 0, SyncFault.isLog(file),
        SyncFault.left.subtract(1, ordering: .relaxed).newValue == 0
    else { return SyncFault.real(file) }
    errno = EIO
    return -1
}
