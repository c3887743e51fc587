import Glibc

/// A file that is read as a whole, mapped into memory rather than copied.
package final class FileContent: @unchecked Sendable {
    private let start: UnsafeMutableRawPointer?
    private let count: Int

    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        private var code: Int32 = 0

        package init(description: String) { self.description = description }

        package init(code: Int32) { (description, self.code) = (String(cString: strerror(code)), code) }

        /// The last error of a system call on this thread.
        package static func last() -> Failure { Failure(code: errno) }

        package var isMissing: Bool { code == ENOENT }

        /// Set if the cause is in the limits or rights of this process, so that the file may be intact.
        package var remedy: String? {
            switch code {
            case EMFILE, ENFILE, ENOMEM: "raise the limit of open files (LimitNOFILE, ulimit -n) or of memory"
            case EACCES, EPERM: "check the owner and the mode, and which user runs this"
            default: nil
            }
        }
    }

    package init(_ path: String) throws(Failure) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw .last() }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0 else { throw .last() }
        count = Int(status.st_size)
        guard count > 0 else {
            start = nil
            return
        }
        guard let mapped = mmap(nil, count, PROT_READ, MAP_PRIVATE, file, 0), mapped != MAP_FAILED else {
            throw .last()
        }
        start = mapped
    }

    deinit { if let start { munmap(start, count) } }

    package func withOctets<R>(_ body: (UnsafeRawBufferPointer) -> R) -> R {
        body(UnsafeRawBufferPointer(start: start, count: count))
    }
}
