import CustomerObjects
import MailValues
import QueueEngine
import StoredRecords

/// The log and the objects in a node's store. Each change is one commit, and reaches the directory after the sync.
struct LogStore: Sendable {
    struct State: Codable, Sendable {
        var head = LogPosition()
        /// The member takes no change from an earlier term.
        var promised = LogPosition.Term()
        /// The number of the oldest entry that the store has.
        var first: UInt64 = 1
        /// The cluster that the objects belong to.
        var cluster: String?
        /// The last restore of the store after which the member has caught up with a writer.
        var mendedRestore: Int64?
        var unseenTerms: [UnseenTerm]?
        /// The node began with an empty data directory, and has not been a member since.
        var isNew: Bool?
        /// The node has asked to join, and has not caught up with a member since.
        var isJoining: Bool?
        var lastWriter: WriterTerm?
        /// From this term on, the member has followed only appointed writers. Version 0.3.0 drops it when it writes.
        var appointedSince: LogPosition.Term?
        var lastAppointed: LogPosition.Term?
        /// The last entry that an erasure has changed. A member that lacks it copies all objects instead.
        var lastRedacted: UInt64?
        /// The replaced objects were in force until a restore.
        var isReplacedByRestore: Bool?

        /// No named writer has added to this log since the last appointed one.
        var followsAppointment: Bool { lastAppointed.map { $0 >= head.term } ?? false }

        mutating func follow(_ claim: WriterTerm, isAppointed: Bool) {
            (promised, lastWriter) = (claim.term, claim)
            appointedSince = isAppointed ? appointedSince ?? claim.term : nil
            if isAppointed { lastAppointed = claim.term }
        }

        mutating func expect(_ unseen: UnseenTerm) {
            unseenTerms = (unseenTerms ?? []).filter { $0.order != unseen.order } + [unseen]
        }
    }

    /// A delegation whose writer has this member's promise, but whose entries have not arrived.
    struct UnseenTerm: Codable, Sendable {
        var order: UInt64
        var delegates: [String]
    }

    /// A member that lacks more changes copies all objects.
    static let entriesKept: UInt64 = 10_000
    /// Of the entries or records in one call. A single one may be larger.
    static let pageOctets = 64 << 10

    private static let stateKey = Array("customers/state".utf8)
    private static let (objectPrefix, entryPrefix) = (
        Array("customers/object/".utf8), Array("customers/log/".utf8)
    )
    private static let replacedPrefix = Array("customers/replaced/".utf8)
    private static let keptErasurePrefix = Array("customers/kept-erasure/".utf8)
    private static let erasuresPerEntry = 100
    private static let form = RecordForm<State>(version: 1)

    let store: any QueueStore
    let directory: CustomerDirectory
    private(set) var state = State()
    /// The objects that another term's log or a restore has removed or changed, until they are imported again or discarded.
    private(set) var replaced: [ObjectRecord.Key: ObjectRecord] = [:]
    /// The erasures that a restore has taken out of the log, until the log has them again. Only a writer may add them.
    private(set) var keptErasures: [ObjectRecord.Key: ObjectRecord] = [:]
    /// A commit that has failed may be on the disk, so the next one writes these objects again.
    private var doubtful: Set<ObjectRecord.Key> = []
    /// The objects that the previous release would misread. Nil until a change needs them.
    private var guarded: Set<ObjectRecord.Key>?

    /// Reads on the caller's thread.
    init(_ store: any QueueStore, _ directory: CustomerDirectory) {
        (self.store, self.directory) = (store, directory)
        state = Self.form.values(under: Self.stateKey, in: store).first ?? State()
        var records: [ObjectRecord] = []
        var isWhole = true
        let failure = store.readRecords(under: Self.objectPrefix) { _, octets in
            guard let record = ObjectRecord(octets: octets) else {
                isWhole = false
                throw RecordError.malformed
            }
            records.append(record)
        }
        directory.apply(records)
        replaced = Self.records(under: Self.replacedPrefix, in: store)
        keptErasures = Self.records(under: Self.keptErasurePrefix, in: store)
        // This position is in no log, so the member copies all objects from another one.
        if !isWhole || failure != nil { state.head.term = LogPosition.Term() }
    }

    var awaitsImport: Bool { state.isReplacedByRestore == true && !replaced.isEmpty }

    func entry(_ number: UInt64) -> LogEntry? {
        octets(ofEntry: number).flatMap { LogEntry(octets: $0[...]) }
    }

    /// The next entries in their stored form. Nil if this log does not contain the position.
    func entries(after position: LogPosition) -> [[UInt8]]? {
        guard position != state.head else { return [] }
        guard position.number >= state.lastRedacted ?? 0 else { return nil }
        guard position.number == 0 ? state.first == 1 : entry(position.number)?.position == position else {
            return nil
        }
        var (entries, size) = ([[UInt8]](), 0)
        while let next = octets(ofEntry: position.number + UInt64(entries.count) + 1),
            entries.isEmpty || size + next.count <= Self.pageOctets
        {
            entries.append(next)
            size += next.count
        }
        return entries.isEmpty ? nil : entries
    }

    mutating func change(_ edit: (inout State) -> Void) async throws(StoreError) {
        var new = state
        edit(&new)
        try await commit(new, [], [])
    }

    mutating func keep(
        replaced lost: [ObjectRecord.Key: ObjectRecord], erasures: [ObjectRecord.Key: ObjectRecord],
        awaitsImport: Bool
    ) async throws(StoreError) {
        guard !lost.isEmpty || !erasures.isEmpty else { return }
        replaced.merge(lost) { $1 }
        keptErasures.merge(erasures) { $1 }
        var new = state
        if awaitsImport { new.isReplacedByRestore = true }
        let notes = lost.map { Self.note($0, $1.octets, under: Self.replacedPrefix) }
        try await commit(
            new, [], notes + erasures.map { Self.note($0, $1.octets, under: Self.keptErasurePrefix) })
    }

    mutating func discardKeptErasures() async throws(StoreError) {
        guard !keptErasures.isEmpty else { return }
        try await commit(
            state, [], keptErasures.keys.map { Self.note($0, nil, under: Self.keptErasurePrefix) })
        keptErasures = [:]
    }

    /// For a writer that begins its term: the entries that put the kept erasures into the log again.
    func entriesOfKeptErasures(after position: LogPosition, at now: Timestamp) -> [LogEntry] {
        let records = keptErasures.values.filter { $0.isLater(than: directory[$0.key]) }
        return records.batches(of: Self.erasuresPerEntry).enumerated().map { index, batch in
            LogEntry(
                LogPosition(position.term, position.number + UInt64(index + 1)), at: now, by: "restore",
                reason: "erased after the backup", records: Array(batch))
        }
    }

    mutating func discardReplaced(
        where isChosen: (ObjectRecord) -> Bool = { _ in true }
    ) async throws(StoreError) {
        let keys = replaced.values.filter(isChosen).map(\.key)
        try await commit(state, [], keys.map { Self.note($0, nil, under: Self.replacedPrefix) })
        for key in keys { replaced[key] = nil }
    }

    /// Rewrites entries, and leaves the objects as they are.
    mutating func redact(_ numbers: Range<UInt64>, _ edit: (LogEntry) -> LogEntry) async throws(StoreError) {
        let changed = numbers.compactMap { number -> LogEntry? in
            guard let old = entry(number), case let new = edit(old), new != old else { return nil }
            return new
        }
        guard let last = changed.last else { return }
        var new = state
        new.lastRedacted = max(state.lastRedacted ?? 0, last.position.number)
        try await commit(new, [], changed.map(Self.note))
    }

    mutating func append(_ entries: [LogEntry]) async throws(StoreError) {
        guard let last = entries.last else { return }
        var new = state
        new.head = last.position
        new.first = max(state.first, last.position.number - min(last.position.number, Self.entriesKept - 1))
        try await commit(
            new, entries.flatMap(\.records), Self.removing(state.first..<new.first) + entries.map(Self.note))
    }

    /// Replaces all objects. The log then begins at `head`.
    mutating func replace(with records: [ObjectRecord], at head: LogPosition) async throws(StoreError) {
        var new = state
        (new.head, new.first, new.lastRedacted) = (head, max(1, head.number), nil)
        let kept = Set(records.map(\.key))
        let changed =
            records.filter { directory[$0.key] != $0 }
            + directory.allRecords.filter { !kept.contains($0.key) }.map(\.removal)
        let old = Self.removing(state.first..<max(state.first, state.head.number + 1))
        // Without the objects of the earlier entries, the first one must never be sent.
        let mark = head.number == 0 ? [] : [Self.note(LogEntry(head, at: Timestamp(seconds: 0)))]
        if head.number == 1 { new.first = 2 }
        // Within one term, the longer log contains the shorter one.
        let lost = (head.term == state.head.term ? [] : changed).compactMap { record in
            directory[record.key].flatMap { $0.kind == nil || $0.hasContent(of: record) ? nil : $0 }
        }
        try await commit(
            new, changed, old + mark + lost.map { Self.note($0.key, $0.octets, under: Self.replacedPrefix) })
        for record in lost { replaced[record.key] = record }
    }

    private mutating func commit(
        _ new: State, _ records: [ObjectRecord], _ more: [QueueChange]
    ) async throws(StoreError) {
        var new = new
        new.promised = max(new.promised, new.head.term)
        let order = new.head.term.order
        new.unseenTerms?.removeAll { $0.order <= order }
        let returned = records.filter { replaced[$0.key]?.hasContent(of: $0) == true }.map(\.key)
        if replaced.isEmpty { new.isReplacedByRestore = nil }
        let logged = records.filter { keptErasures[$0.key]?.isLater(than: $0) == false }.map(\.key)
        var changes = doubtful.map { [directory] in Self.note($0, directory[$0]?.octets) }
        changes += records.map { Self.note($0.key, $0.isRemoval ? nil : $0.octets) }
        changes += returned.map { Self.note($0, nil, under: Self.replacedPrefix) } + more
        changes += logged.map { Self.note($0, nil, under: Self.keptErasurePrefix) }
        if let isSet = needsGuard(after: records) { changes.append(DowngradeGuard.change(isSet: isSet)) }
        do {
            try await store.commit(changes + [.note(key: Self.stateKey, value: Self.form.octets(of: new))])
        } catch {
            doubtful.formUnion(records.map(\.key))
            throw error
        }
        (state, doubtful) = (new, [])
        for key in returned { replaced[key] = nil }
        for key in logged { keptErasures[key] = nil }
        for record in records where guarded != nil {
            if record.preventsDowngrade { guarded?.insert(record.key) } else { guarded?.remove(record.key) }
        }
        if !records.isEmpty { directory.apply(records) }
    }

    /// Whether an object then has fields that the previous release would misread. Nil if that cannot have changed.
    private mutating func needsGuard(after records: [ObjectRecord]) -> Bool? {
        let newest = Dictionary(records.map { ($0.key, $0) }) { $1 }
        if newest.values.contains(where: \.preventsDowngrade) { return true }
        guard !doubtful.isEmpty || newest.keys.contains(where: { directory[$0]?.preventsDowngrade == true })
        else {
            return nil
        }
        if guarded == nil { guarded = Set(directory.allRecords.filter(\.preventsDowngrade).map(\.key)) }
        return guarded?.contains { newest[$0] == nil }
    }

    private func octets(ofEntry number: UInt64) -> [UInt8]? {
        guard number >= state.first, number <= state.head.number else { return nil }
        var found: [UInt8]?
        try? store.notes(under: Self.entryPrefix + number.bigEndianOctets) { _, octets in
            found = octets
            return false
        }
        return found
    }

    private static func records(
        under prefix: [UInt8], in store: any QueueStore
    ) -> [ObjectRecord.Key: ObjectRecord] {
        var records: [ObjectRecord.Key: ObjectRecord] = [:]
        _ = store.readRecords(under: prefix) { _, octets in
            guard let record = ObjectRecord(octets: octets) else { throw RecordError.malformed }
            records[record.key] = record
        }
        return records
    }

    private static func note(
        _ key: ObjectRecord.Key, _ octets: [UInt8]?, under prefix: [UInt8] = objectPrefix
    ) -> QueueChange {
        .note(key: prefix + "\(key.kind)/\(key.name)".utf8, value: octets)
    }

    private static func note(_ entry: LogEntry) -> QueueChange {
        .note(key: entryPrefix + entry.position.number.bigEndianOctets, value: entry.octets)
    }

    private static func removing(_ numbers: Range<UInt64>) -> [QueueChange] {
        numbers.map { .note(key: entryPrefix + $0.bigEndianOctets, value: nil) }
    }
}

extension ObjectRecord {
    func hasContent(of other: ObjectRecord) -> Bool {
        isRemoval == other.isRemoval && tenant == other.tenant && fields == other.fields
    }

    func isLater(than other: ObjectRecord?) -> Bool {
        other.map { $0.stamp.changedAt < stamp.changedAt } ?? true
    }
}

extension ObjectRecord {
    /// Release 0.3.0 treats every domain as proved.
    fileprivate var preventsDowngrade: Bool { hasNewFields || proof == .pending }
}
