import Glibc

/// Finds the newest write-ahead log with inotify. With a long history, listing the folder takes longer than many syncs.
///
/// It lists the folder at first, after lost events, and always if inotify is not available.
struct NewestLog: ~Copyable {
    private let directory: StoreDirectory
    private let events = inotify_init1(CInt(IN_CLOEXEC | IN_NONBLOCK))
    private var isWatching = false
    private var known: String?
    private(set) var listingCount = 0

    init(_ directory: StoreDirectory) {
        self.directory = directory
        isWatching = inotify_add_watch(events, directory.path, UInt32(IN_CREATE)) >= 0
    }

    deinit { if events >= 0 { close(events) } }

    mutating func name() -> String? {
        if isWatching, readEvents(), let known, directory.size(of: known) != nil { return known }
        listingCount += 1
        known = try? directory.files.last { Self.number(ofLog: $0) != nil }
        return known
    }

    /// Returns false if events were lost. The kernel queues an event before the call that creates the file returns.
    private mutating func readEvents() -> Bool {
        var isComplete = true
        return withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 8) { buffer in
            while true {
                let count = read(events, buffer.baseAddress, buffer.count)
                guard count > 0 else { return isComplete && errno == EAGAIN }
                var offset = 0
                while offset < count {
                    let event = buffer.loadUnaligned(fromByteOffset: offset, as: inotify_event.self)
                    let start = offset + MemoryLayout<inotify_event>.size
                    offset = start + Int(event.len)
                    if event.mask & UInt32(IN_IGNORED) != 0 { isWatching = false }
                    if event.mask & UInt32(IN_CREATE) == 0 { isComplete = false }
                    created(String(decoding: buffer[start..<offset].prefix { $0 != 0 }, as: UTF8.self))
                }
            }
        }
    }

    private mutating func created(_ name: String) {
        guard let new = Self.number(ofLog: name), let old = known.flatMap(Self.number) else { return }
        if new > old { known = name }
    }

    private static func number(ofLog name: String) -> UInt64? {
        name.hasSuffix(".log") ? StoreDirectory.number(of: name) : nil
    }
}
