import Glibc
import StoreFiles

/// Removes failed writes from the write-ahead logs, so that recovery does not replay them.
///
/// RocksDB appends a batch to its log and then syncs it. If the sync fails, the batch stays in the log. After
/// a restart, a message that was refused with 451 would be delivered, and a bounce could be sent twice. So
/// the logs are truncated before the first failed change, and only then is the failure reported. All
/// successful changes precede that point.
///
/// Only the writer's thread uses it.
struct LogCut {
    private let directory: StoreDirectory
    /// Older logs were read when the store was opened, and nothing reads them again.
    private var firstLog: UInt64 = 0
    /// The last change that was written whole, synced or not.
    private var lastChange: UInt64 = 0
    /// The last change that is on the disk for certain …
    private var syncedChange: UInt64 = 0
    /// … and a place that it does not reach beyond; nil: none is known.
    private var syncedEnd: Witness.Note?

    init(_ directory: StoreDirectory) { self.directory = directory }

    /// The store was opened: what its logs held is in tables.
    mutating func opened(_ database: Database) {
        let newest = try? logs.last
        firstLog = newest?.number ?? 0
        syncedEnd = newest.map { Witness.Note(number: $0.number, octets: directory.size(of: $0.name) ?? 0) }
        lastChange = database.latestChange
        syncedChange = lastChange
    }

    mutating func wrote(_ database: Database) { lastChange = database.latestChange }

    mutating func synced(_ database: Database, end: Witness.Note?) {
        lastChange = database.latestChange
        syncedChange = lastChange
        syncedEnd = end
    }

    /// Cuts off everything behind the last change that was written whole.
    ///
    /// After a failed sync nobody knows what the disk holds of the octets that it was for. What does not read is cut
    /// off too, unless it was synced before: then it is damage, and the store stays closed.
    func run() throws(DatabaseError) {
        var seen: UInt64 = 0
        var isCut = false
        for (number, name) in try logs where number >= firstLog {
            if isCut {
                try shorten(name, to: 0)
                continue
            }
            switch try end(of: name, &seen) {
            case nil: continue
            case .refused(let offset): try shorten(name, to: offset)
            case .unreadable(let offset):
                guard seen >= syncedChange || isBehindSynced(number, offset) else {
                    throw .damaged("Corruption: \(name): octet \(offset) was synced but cannot be read")
                }
                try shorten(name, to: offset)
            }
            isCut = true
        }
    }

    // MARK: How it is done

    private var logs: [(number: UInt64, name: String)] {
        get throws(DatabaseError) {
            let files: [String]
            do { files = try directory.files } catch {
                throw .other("cannot search the logs for failed writes: \(error)")
            }
            return files.compactMap { name in
                guard name.hasSuffix(".log"), let number = StoreDirectory.number(of: name) else { return nil }
                return (number, name)
            }
        }
    }

    private func isBehindSynced(_ log: UInt64, _ offset: Int) -> Bool {
        guard let syncedEnd else { return false }
        return log > syncedEnd.number || (log == syncedEnd.number && offset >= syncedEnd.octets)
    }

    private func end(of name: String, _ seen: inout UInt64) throws(DatabaseError) -> LogEnd? {
        do throws(FileContent.Failure) {
            return try LogEnd.find(in: FileWindow("\(directory.path)/\(name)"), behind: lastChange, &seen)
        } catch {
            // RocksDB removes a log once its changes are in tables.
            if error.isMissing { return nil }
            throw .other("\(name): cannot search the log for failed writes: \(error)")
        }
    }

    private func shorten(_ name: String, to octets: Int) throws(DatabaseError) {
        guard let size = directory.size(of: name), size != octets else { return }
        let file = open("\(directory.path)/\(name)", O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw failure(name) }
        defer { close(file) }
        guard ftruncate(file, off_t(octets)) == 0 else { throw failure(name) }
        // The first may still tell of the failure that brought us here. Where the disk takes neither, the next opening
        // makes it good: it writes new tables and is done with this log.
        if fdatasync(file) != 0 { _ = fdatasync(file) }
    }

    private func failure(_ name: String) -> DatabaseError {
        .other("\(name): cannot remove failed writes from the log: \(String(cString: strerror(errno)))")
    }
}

/// The position at which a log is truncated.
enum LogEnd: Equatable {
    /// The batch that begins here was refused.
    case refused(Int)
    /// What begins here is not whole.
    case unreadable(Int)

    /// A batch begins with the number of its first change (8 octets) and the count of its changes (4).
    private static let headOctets = 12

    /// Looks for the first batch with a change behind `last`. nil: there is none, and the log reads to its end.
    ///
    /// `seen` is raised to the last change before it.
    static func find(
        in log: FileWindow, behind last: UInt64, _ seen: inout UInt64
    ) throws(FileContent.Failure) -> LogEnd? {
        /// The batch in hand: where it begins, and its first octets.
        var batch: (start: Int, head: [UInt8])?
        for blockStart in stride(from: 0, to: log.count, by: LogRecord.blockOctets) {
            let count = min(LogRecord.blockOctets, log.count - blockStart)
            guard let block = try log.octets(at: blockStart, count: count) else {
                return .unreadable(batch?.start ?? blockStart)
            }
            var offset = 0
            while offset + LogRecord.headerOctets <= count {
                let place = blockStart + offset
                guard let record = LogRecord(block, at: offset), record.isIntact(block),
                    (record.kind == .full || record.kind == .first) == (batch == nil)
                else { return .unreadable(batch?.start ?? place) }
                var current = batch ?? (place, [])
                current.head += record.payload(block).prefix(headOctets - current.head.count)
                guard let changes = changes(current.head) else {
                    // Only a first part can be too short to tell.
                    guard record.kind == .first || record.kind == .middle else {
                        return .unreadable(current.start)
                    }
                    batch = current
                    offset = record.end
                    continue
                }
                guard changes.end <= last &+ 1 else { return .refused(current.start) }
                let isLast = record.kind == .full || record.kind == .last
                if isLast { seen = max(seen, changes.end &- 1) }
                batch = isLast ? nil : current
                offset = record.end
            }
            // Fewer octets than a header has are left only at the end of a whole block.
            if offset < count, count < LogRecord.blockOctets {
                return .unreadable(batch?.start ?? blockStart + offset)
            }
        }
        return batch.map { .unreadable($0.start) }
    }

    /// The numbers of a batch's changes, up to `end` (exclusive); nil: there is too little of it.
    private static func changes(_ head: [UInt8]) -> (first: UInt64, end: UInt64)? {
        guard head.count == headOctets else { return nil }
        return head.withUnsafeBytes { head in
            let first = UInt64(littleEndian: head.loadUnaligned(as: UInt64.self))
            let count = UInt32(littleEndian: head.loadUnaligned(fromByteOffset: 8, as: UInt32.self))
            return (first, first &+ UInt64(count))
        }
    }
}
