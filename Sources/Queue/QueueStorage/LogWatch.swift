import Glibc

/// Tracks the name and length of the current write-ahead log, which RocksDB does not report.
///
/// It belongs to the writer's thread, which alone makes the log grow.
struct LogWatch: ~Copyable {
    private let directory: StoreDirectory
    private var newestLog: NewestLog
    private var file: Int32 = -1
    private var number: UInt64 = 0
    private var octets = 0

    init(_ directory: StoreDirectory) {
        self.directory = directory
        newestLog = NewestLog(directory)
    }

    deinit { if file >= 0 { close(file) } }

    /// The end of the log after a synced batch, or nil if it is unknown.
    ///
    /// - Parameter isSure: False after other writes since the last call. A log that has grown may then be an old one.
    mutating func look(isSure: Bool) -> Witness.Note? {
        if !isSure || !hasGrown() {
            openNewest()
            guard hasGrown() else { return nil }
        }
        return Witness.Note(number: number, octets: octets)
    }

    /// No octet behind this place was there when `look` was last asked. Another thread may have begun a new log between the
    /// sync and the look, which then cannot tell where the batch ends.
    var place: Witness.Note? { file < 0 ? nil : Witness.Note(number: number, octets: octets) }

    private mutating func hasGrown() -> Bool {
        guard file >= 0 else { return false }
        var status = stat()
        guard fstat(file, &status) == 0, Int(status.st_size) > octets else { return false }
        octets = Int(status.st_size)
        return true
    }

    private mutating func openNewest() {
        guard let name = newestLog.name(), let newest = StoreDirectory.number(of: name),
            newest != number || file < 0
        else { return }
        if file >= 0 { close(file) }
        file = open("\(directory.path)/\(name)", O_RDONLY | O_CLOEXEC)
        number = newest
        octets = 0
    }
}
