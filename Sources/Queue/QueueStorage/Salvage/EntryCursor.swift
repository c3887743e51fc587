import StoreFiles

/// Entries of one source in order of their keys, one at a time.
final class EntryCursor {
    private(set) var current: StoredEntry?
    private let next: () -> StoredEntry?

    init(_ next: @escaping () -> StoredEntry?) {
        self.next = next
        current = next()
    }

    func advance() { current = next() }

    /// Entries in memory, which need not be in order.
    static func of(_ entries: [StoredEntry]) -> EntryCursor {
        var rest = entries.sorted(by: StoredEntry.precedes)[...]
        return EntryCursor { rest.popFirst() }
    }

    /// The entries of a table, as far as its blocks read; `complain` hears of each that does not.
    static func of(_ window: FileWindow, complain: @escaping (String) -> Void) -> EntryCursor {
        var blocks = TableBlocks(window, complain: complain)
        var rest: ArraySlice<StoredEntry> = []
        return EntryCursor {
            while rest.isEmpty {
                guard let block = blocks.next() else { return nil }
                rest = block[...]
            }
            return rest.popFirst()
        }
    }
}

/// Iterates over the data blocks of a table: by its index, or sequentially if the index is damaged.
private struct TableBlocks {
    private let window: FileWindow
    private var file: TableFile?
    private var handles: ArraySlice<TableBlock.Handle> = []
    private let complain: (String) -> Void
    /// Where the next block is looked for, if there is no index.
    private var offset: Int?

    init(_ window: FileWindow, complain: @escaping (String) -> Void) {
        self.window = window
        self.complain = complain
        do throws(TableFile.Fault) {
            let file = try TableFile(window)
            self.file = file
            handles = try file.dataBlocks()[...]
            // The entries do not need them, but the node refuses such a table, so the report must name it.
            _ = try file.properties()
        } catch {
            complain(error.description)
            if handles.isEmpty { offset = 0 }
        }
    }

    mutating func next() -> [StoredEntry]? {
        while let file, let handle = handles.popFirst() {
            do throws(TableFile.Fault) {
                let (entries, isWhole) = Self.entries(try file.block(handle, "the block"))
                if !isWhole {
                    complain("the block at octet \(handle.offset) has entries that cannot be read")
                }
                return entries
            } catch {
                complain(error.description)
            }
        }
        guard let start = offset else { return nil }
        offset = nil
        guard let handle = TableFile.blockFound(at: start, in: window, footer: file?.footer),
            let stored = try? window.octets(at: start, count: handle.end - start),
            let block = TableBlock(stored: stored)
        else { return nil }
        let entries = Self.entries(block).entries
        // Behind the entries come index and properties, which look otherwise.
        guard !entries.isEmpty else { return nil }
        offset = handle.end
        return entries
    }

    private static func entries(_ block: TableBlock) -> (entries: [StoredEntry], isWhole: Bool) {
        var entries: [StoredEntry] = []
        var count = 0
        let isParsed = block.forEach { key, value in
            count += 1
            if let entry = StoredEntry(internalKey: key, value: value) { entries.append(entry) }
        }
        return (entries, isParsed && entries.count == count)
    }
}

/// The newest version of each key that many sources hold, in order of the keys.
struct NewestEntries {
    private var cursors: [EntryCursor]

    init(_ cursors: [EntryCursor]) { self.cursors = cursors.filter { $0.current != nil } }

    /// The next key's newest version, be it a value or its removal.
    mutating func next() -> StoredEntry? {
        var least: StoredEntry?
        for cursor in cursors {
            guard let entry = cursor.current else { continue }
            if least.map({ StoredEntry.precedes(entry, $0) }) ?? true { least = entry }
        }
        guard var least else { return nil }
        for cursor in cursors {
            while let entry = cursor.current, entry.key == least.key {
                if least.kind == .blob, entry.sequence == least.sequence, entry.value != least.value {
                    least.twins.append(entry)
                }
                cursor.advance()
            }
        }
        cursors.removeAll { $0.current == nil }
        return least
    }
}
