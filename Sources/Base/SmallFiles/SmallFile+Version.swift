import Glibc

extension SmallFile {
    /// Differs after the file was written, replaced or given other permissions. Nil if there is no file.
    package var version: [Int]? {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        return [
            Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_ctim.tv_sec,
            status.st_ctim.tv_nsec,
        ]
    }
}
