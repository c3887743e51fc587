/// The usage of the blob files, and how many of them can be rewritten at once.
struct ContentUse: Equatable, Sendable {
    /// A table that points into blob files.
    struct Table: Equatable, Sendable {
        var first: [UInt8]
        var last: [UInt8]
        var entries: Int
    }

    /// Octets in blob files …
    var stored: Int
    /// … and how many of them no table points at any more.
    var garbage: Int
    /// Blob files.
    var files: Int
    /// In the order of their keys.
    var tables: [Table]

    /// Whether a rewrite frees enough for what it costs.
    ///
    /// It may write two octets for each that it frees. If the garbage would add a fiftieth to the free space, it may
    /// write seven: a small disk is emptied in several passes, and the last ones free less.
    func isWorthwhile(freeOctets: Int) -> Bool {
        garbage > 0 && garbage * (garbage >= freeOctets / 50 ? 8 : 3) >= stored
    }

    /// How many of the blob files, the oldest, a merge of this table may empty: what is written anew is there twice until the
    /// old files go, and may take no more than `space`.
    func filesToEmpty(by table: Table, space: Int) -> Int {
        guard space > 0 else { return 0 }
        // Messages are of many sizes: a table may point at more than its share, though never at more than there is.
        let needed = stored - garbage
        let entries = tables.reduce(0) { $0 + $1.entries }
        let share = entries == 0 ? 1 : min(1, 2 * Double(table.entries) / Double(entries))
        let most = Double(max(needed, 0)) * share
        return most <= Double(space) ? files : Int(Double(files) * Double(space) / most)
    }

    /// The share of `files` that a compaction may rewrite if there is space for `count` of them.
    ///
    /// It goes down by halves, so that the option seldom changes. RocksDB rounds the number of files down.
    static func ageCutoff(files: Int, atMost count: Int) -> Double {
        var cutoff = DatabaseSettings.blobAgeCutoff
        while Int(cutoff * Double(files)) > max(count, 0) { cutoff /= 2 }
        return cutoff
    }
}
