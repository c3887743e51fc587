import Glibc

/// A file that is read as a whole, mapped into memory rather than copied.
package final class FileContent: @unchecked Sendable {
    private let start: UnsafeMutableRawPointer?
    private let count: Int

    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        private var code: Int32 = 0

        package init(description: String) { self.description = description }

        /// The last error of a system call on this thread.
        package static func last() -> Failure {
            let code = errno
            var failure = Failure(description: String(cString: strerror(code)))
            failure.code = code
            return failure
        }

        package var isMissing: Bool { code == ENOENT }
        /// The process is out of file descriptors or memory. The file may be intact.
        package var isShortage: Bool { [EMFILE, ENFILE, ENOMEM].contains(code) }
        package var isDenied: Bool { [EACCES, EPERM].contains(code) }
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
