package import MailValues

/// The in-memory schedule of all queue entries, by due time and by (domain, pool, TLS requirement, tenant, stream).
///
/// It holds no sites or hosts. They are looked up when an entry is due, so startup needs no DNS. An entry is
/// waiting, ready, in flight or held. A message id is added only once, so that new mail can arrive while the
/// store is read at startup.
package struct Scheduler: Sendable {
    /// Messages from this size on have a `DomainIndex` of their own, so that smaller ones can pass while they wait.
    package static let largeOctets = 128 << 10

    private var table = EntryTable()
    private var index = MessageIndex()
    private var heap = WaitingHeap()
    private var domains = DomainTable()
    /// The recipients of the entries that do not cover their whole domain, by index.
    private var parts: [Slot: [Int]] = [:]
    /// Messages that went while the store was being read: its snapshot may still hold them.
    private var goneWhileRebuilding: Set<QueueID>?

    package private(set) var readyCount = 0
    package private(set) var heldCount = 0
    package private(set) var inFlightCount = 0
    /// A message for several domains counts once.
    package private(set) var octets = 0
    package private(set) var shares = ShareTable()

    package init() {}

    package var entryCount: Int { table.count }
    package var messageCount: Int { index.count }
    package var waitingCount: Int { heap.count }
    package var domainCount: Int { domains.records.count }
    package var idleDomainCount: Int { domains.idleCount }

    /// When the next waiting entry is due.
    package var nextDue: Timestamp? { heap.earliest.map { Timestamp(seconds: Int64($0.due)) } }

    /// The properties that all entries of a message share.
    package struct Terms: Sendable, Equatable {
        package var deadline: Timestamp
        /// When the delay notice is due; nil if none is wanted or it was sent.
        package var noticeAt: Timestamp?
        package var sizeOctets: Int
        package var priority: Int8
        package var isHeld: Bool
        package var pool: PoolID
        package var tls = TLSRequirement.standard
        /// 0 means none.
        package var tenant: UInt16 = 0
        /// The name of the sender route.
        package var route: String?
        /// The indices of one entry's recipients. Nil means all in its domain.
        package var recipients: [Int]?
        package var share: QueueShare?
        package var stream: MailStream?

        package init(
            deadline: Timestamp, noticeAt: Timestamp? = nil, sizeOctets: Int, priority: Int8 = 0,
            isHeld: Bool = false, pool: PoolID = .standard
        ) {
            self.deadline = deadline
            self.noticeAt = noticeAt
            self.sizeOctets = sizeOctets
            self.priority = priority
            self.isHeld = isHeld
            self.pool = pool
        }
    }

    /// Whether the message has entries, or had some and went during a rebuild: then it is not to be added
    /// again.
    package func knows(_ id: QueueID) -> Bool {
        index.slot(of: id, in: table) != nil || goneWhileRebuilding?.contains(id) == true
    }

    /// Adds the entry of one message for one domain; the caller has asked `knows` before the first of them.
    ///
    /// - Returns: its slot and domain, and whether it is ready now.
    @discardableResult
    package mutating func add(
        _ id: QueueID, terms: Terms, domain: Domain, due: Timestamp?, failures: Int = 0, now: Timestamp
    ) -> (slot: Slot, domain: DomainIndex, isReady: Bool) {
        let number = domains.intern(
            domain, pool: terms.pool, tls: terms.tls, tenant: terms.tenant, route: terms.route,
            stream: terms.stream, isLarge: terms.sizeOctets >= Self.largeOctets)
        var record = EntryRecord()
        record.idHigh = id.high
        record.idLow = id.low
        record.domain = number
        record.due = (due ?? now).wholeSecondsUp
        record.deadline = terms.deadline.wholeSecondsUp
        record.noticeAt = terms.noticeAt?.wholeSecondsUp ?? 0
        record.sizeOctets = UInt32(clamping: terms.sizeOctets)
        record.priority = terms.priority
        record.failures = UInt16(clamping: failures)
        record.place = .inFlight
        record.share = shares.number(of: terms.share)
        let slot = table.insert(record)
        if let part = terms.recipients { parts[slot] = part }
        if let sibling = index.slot(of: id, in: table) {
            table[slot].sibling = table[sibling].sibling
            table[sibling].sibling = slot
        } else {
            table[slot].sibling = slot
            index.insert(slot, in: table)
            octets += Int(record.sizeOctets)
        }
        domains.entryAdded(number)
        shares.count(record, by: 1, isOnly: isOnly(slot))
        var isReady = false
        if terms.isHeld {
            place(slot, held: ())
        } else if let due, due > now {
            place(slot, waitingUntil: due.wholeSecondsUp)
        } else {
            appendReady(slot)
            isReady = true
        }
        return (slot, DomainIndex(rawValue: number), isReady)
    }

    /// Moves at most `limit` entries whose moment has come to their domains' lists, and tells of each domain.
    ///
    /// - Returns: whether there may be more.
    package mutating func advance(to now: Timestamp, limit: Int, _ becameReady: (DomainIndex) -> Void) -> Bool
    {
        let second = now.wholeSecondsDown
        for _ in 0..<limit {
            guard let earliest = heap.earliest, earliest.due <= second else { return false }
            heap.remove(earliest.slot, in: &table)
            appendReady(earliest.slot)
            becameReady(DomainIndex(rawValue: table[earliest.slot].domain))
        }
        return heap.earliest.map { $0.due <= second } ?? false
    }

    /// The next entry for a domain; it is in flight from here on.
    package mutating func take(from domain: DomainIndex) -> Slot? {
        let record = domains[domain.rawValue]
        let slot =
            record.urgent.first != noSlot
            ? record.urgent.first
            : record.ordinary.first != noSlot ? record.ordinary.first : record.patient.first
        guard slot != noSlot else { return nil }
        take(slot)
        return slot
    }

    /// The ready entries in a range of slots that are overdue.
    package func overdue(in slots: Range<Int>, now: Timestamp) -> [Slot] {
        slots.lazy.map { Slot($0) }.filter { table[$0].place == .ready && isOverdue($0, now: now) }
    }

    package func readyCount(of domain: DomainIndex) -> Int { Int(domains[domain.rawValue].readyCount) }

    /// What came of an attempt: not yet. The entry waits until then, or is held if that was asked meanwhile.
    ///
    /// - Parameter restsWithSite: there was no attempt, because its site is known to take nothing.
    package mutating func putOff(
        _ slot: Slot, until due: Timestamp, failures: Int, restsWithSite: Bool = false
    ) {
        leaveFlight(slot)
        table[slot].failures = UInt16(clamping: failures)
        table[slot].wait = restsWithSite ? .site : .retry
        if table[slot].holdsWhenBack {
            place(slot, held: ())
        } else {
            place(slot, waitingUntil: due.wholeSecondsUp)
        }
    }

    /// The attempt did not take place; the entry is the next of its domain again, or held if that was asked
    /// meanwhile.
    package mutating func putBack(_ slot: Slot) {
        leaveFlight(slot)
        if table[slot].holdsWhenBack { place(slot, held: ()) } else { prependReady(slot) }
    }

    /// The entry is done: delivered, returned or deleted. It must be in flight.
    ///
    /// - Returns: whether it was the last of its message.
    @discardableResult
    package mutating func finish(_ slot: Slot) -> Bool {
        leaveFlight(slot)
        return remove(slot)
    }

    /// Notes that a waiting entry waits for its start time. The note ends with the wait.
    package mutating func markScheduled(_ slot: Slot) { table[slot].wait = .start }

    /// The delay notice was sent. No other entry of the message sends one.
    package mutating func noticeGiven(_ slot: Slot) {
        for entry in ring(of: slot) { table[entry].noticeAt = 0 }
    }

    /// Gives an entry a later deadline, and a new time for its delay notice unless that was sent.
    package mutating func extend(_ slot: Slot, deadline: Timestamp, noticeAt: Timestamp?) {
        table[slot].deadline = max(table[slot].deadline, deadline.wholeSecondsUp)
        if table[slot].noticeAt != 0 { table[slot].noticeAt = noticeAt?.wholeSecondsUp ?? 0 }
    }

    /// New entries for the domain get another index. The caller replaces each old one when it is ready.
    package mutating func retire(_ index: DomainIndex) { domains.retire(index.rawValue) }

    // MARK: Queries

    package func isRetired(_ index: DomainIndex) -> Bool { domains[index.rawValue].isRetired }
    package func isLarge(_ index: DomainIndex) -> Bool { domains[index.rawValue].isLarge }
    package func recipients(_ slot: Slot) -> [Int]? { parts.isEmpty ? nil : parts[slot] }

    /// The terms for entries that replace one in flight.
    package func terms(of slot: Slot) -> Terms {
        let (record, index) = (table[slot], domainIndex(slot))
        var terms = Terms(
            deadline: deadline(slot),
            noticeAt: record.noticeAt == 0 ? nil : Timestamp(seconds: Int64(record.noticeAt)),
            sizeOctets: Int(record.sizeOctets), priority: record.priority, isHeld: record.holdsWhenBack,
            pool: pool(index))
        (terms.tls, terms.tenant) = (tls(index), tenant(index))
        return terms
    }

    package func view(_ slot: Slot) -> EntryView {
        EntryView(table[slot], domain: domains[table[slot].domain].domain)
    }
    package func id(_ slot: Slot) -> QueueID { table[slot].id }
    package func domainIndex(_ slot: Slot) -> DomainIndex { DomainIndex(rawValue: table[slot].domain) }
    package func domain(_ index: DomainIndex) -> Domain { domains[index.rawValue].domain }
    /// The pool that an order has moved the entries to, or else their own.
    package func pool(_ index: DomainIndex) -> PoolID {
        stream(index).flatMap { domains.streams[$0].pool } ?? domains[index.rawValue].pool
    }
    package func tls(_ index: DomainIndex) -> TLSRequirement { domains[index.rawValue].tls }
    package func route(_ index: DomainIndex) -> String? { domains.routes[index.rawValue] }
    package func tenant(_ index: DomainIndex) -> UInt16 { domains[index.rawValue].tenant }
    package func index(of domain: Domain, pool: PoolID = .standard) -> DomainIndex? {
        domains.number(of: domain, pool: pool).map(DomainIndex.init)
    }
    package func sizeOctets(_ slot: Slot) -> Int { Int(table[slot].sizeOctets) }
    package func failures(_ slot: Slot) -> Int { Int(table[slot].failures) }
    package func deadline(_ slot: Slot) -> Timestamp { Timestamp(seconds: Int64(table[slot].deadline)) }
    package func isOnly(_ slot: Slot) -> Bool { table[slot].sibling == slot }

    /// Whether the entry has expired or its delay notice is due.
    package func isOverdue(_ slot: Slot, now: Timestamp) -> Bool {
        let record = table[slot]
        let second = now.wholeSecondsDown
        return second >= record.deadline || (record.noticeAt != 0 && second >= record.noticeAt)
    }

    /// All entries of a message.
    package func slots(of id: QueueID) -> [Slot] { index.slot(of: id, in: table).map(ring) ?? [] }

    /// Every entry, in no order; false from `body` stops.
    package func forEach(_ body: (Slot, EntryView) -> Bool) {
        for slot in 0..<Slot(table.slotEnd) where table[slot].place != .free {
            guard body(slot, view(slot)) else { return }
        }
    }

    /// One past the highest slot in use: the end of what `oldest` can be asked for.
    package var slotEnd: Int { table.slotEnd }

    /// When the oldest message of a portion of the slots was accepted.
    package func oldest(in slots: Range<Int>) -> Timestamp? {
        var oldest: Timestamp?
        for slot in slots where table[Slot(slot)].place != .free {
            let accepted = table[Slot(slot)].id.time
            oldest = oldest.map { min($0, accepted) } ?? accepted
        }
        return oldest
    }

    /// Adds the entries in these slots to `waits`.
    package func count(in slots: Range<Int>, into waits: inout IntendedWaits) {
        for slot in slots where table[Slot(slot)].place != .free {
            let record = table[Slot(slot)]
            let isPaused =
                domains.stream(of: record.domain).map { domains.streams[$0].order?.stop != nil } ?? false
            waits.add(record, isPaused: isPaused)
        }
    }

    /// Adds the entries in these slots to `counts`, whose index is the domain's number in this scheduler.
    ///
    /// If a domain ends between two calls and a new one gets its number, the new entries count for the old domain.
    package func count(
        in slots: Range<Int>, now: Timestamp, ageBounds: [Duration],
        into counts: inout [(domain: Domain, census: EntryCensus)?]
    ) {
        let limits = ageBounds.map { now - $0 }
        for slot in slots where table[Slot(slot)].place != .free {
            let record = table[Slot(slot)]
            let (index, time) = (Int(record.domain), record.id.time)
            while counts.count <= index { counts.append(nil) }
            if counts[index] == nil {
                counts[index] = (domains[record.domain].domain, EntryCensus(ageCount: limits.count + 1))
            }
            counts[index]?.census.add(
                record.id, age: limits.firstIndex { time > $0 } ?? limits.count, isHeld: record.place == .held
            )
        }
    }

    // MARK: Queue operations

    /// Holds all entries of a message; those in flight when they come back.
    package mutating func hold(_ id: QueueID) {
        for slot in slots(of: id) {
            switch table[slot].place {
            case .inFlight: table[slot].holdsWhenBack = true
            case .waiting, .ready:
                leave(slot)
                place(slot, held: ())
            case .held, .free: break
            }
        }
    }

    /// Lets held entries go on: ready now, whatever their moment was.
    package mutating func release(_ id: QueueID, _ becameReady: (DomainIndex) -> Void) {
        for slot in slots(of: id) {
            table[slot].holdsWhenBack = false
            guard table[slot].place == .held else { continue }
            leave(slot)
            appendReady(slot)
            becameReady(domainIndex(slot))
        }
    }

    /// Makes waiting entries ready now; held ones stay held.
    package mutating func retry(_ id: QueueID, _ becameReady: (DomainIndex) -> Void) {
        for slot in slots(of: id) where table[slot].place == .waiting {
            leave(slot)
            appendReady(slot)
            becameReady(domainIndex(slot))
        }
    }

    /// Makes the deferred and suspended entries of the given domains ready, in a range of slots. Entries that
    /// only wait for their first due time keep waiting.
    ///
    /// - Parameter onlySuspended: Entries that wait after a failed attempt keep waiting too.
    package mutating func retryDeferred(
        _ slots: Range<Int>, of meant: Set<DomainIndex>, onlySuspended: Bool = false,
        _ becameReady: (DomainIndex) -> Void
    ) {
        for slot in slots {
            let slot = Slot(slot)
            let record = table[slot]
            guard record.place == .waiting, record.wait == .site || record.failures > 0 && !onlySuspended
            else { continue }
            let domain = DomainIndex(rawValue: record.domain)
            guard meant.contains(domain) else { continue }
            leave(slot)
            appendReady(slot)
            becameReady(domain)
        }
    }

    /// Marks all entries of a message as in flight. If one already is, returns nil and changes nothing.
    package mutating func seize(_ id: QueueID) -> [Slot]? {
        let slots = slots(of: id)
        guard !slots.isEmpty, slots.allSatisfy({ table[$0].place != .inFlight }) else { return nil }
        for slot in slots {
            leave(slot)
            enterFlight(slot)
        }
        return slots
    }

    // MARK: Streams

    package var streams: StreamTable { _read { yield domains.streams } }

    /// The number in `streams`.
    package func stream(_ index: DomainIndex) -> Int? { domains.stream(of: index.rawValue) }

    package mutating func setOrder(_ order: StreamOrder, pool: PoolID?, ofStream number: Int) {
        domains.streams[number].order = order
        domains.streams[number].pool = pool
    }

    /// The messages with an entry of these streams that is not in flight, and the slot at which to go on.
    package func messages(
        in slots: Range<Int>, ofStreams meant: Set<Int>, countMost: Int
    ) -> (ids: Set<QueueID>, next: Int) {
        var ids: Set<QueueID> = []
        for slot in slots {
            guard ids.count < countMost else { return (ids, slot) }
            let record = table[Slot(slot)]
            guard record.place != .free, record.place != .inFlight,
                let stream = domains.stream(of: record.domain), meant.contains(stream)
            else { continue }
            ids.insert(record.id)
        }
        return (ids, slots.upperBound)
    }

    // MARK: Clock corrections

    /// Keeps the stored due time of a waiting entry for `correctDueTimes`, until the entry stops waiting.
    package mutating func keepWallDue(_ due: Timestamp, of slot: Slot) {
        if table[slot].place == .waiting { table[slot].wallDue = due.wholeSecondsUp }
    }

    /// Moves each entry with a kept due time to that time, if that is earlier.
    ///
    /// - Parameter ahead: How far the wall clock is ahead of the scheduler's clock.
    package mutating func correctDueTimes(_ slots: Range<Int>, ahead: Duration) {
        for slot in Slot(slots.lowerBound)..<Slot(slots.upperBound) {
            guard table[slot].place == .waiting, let wallDue = table[slot].wallDue else { continue }
            let due = (Timestamp(seconds: Int64(wallDue)) - ahead).wholeSecondsUp
            guard due < table[slot].due else { continue }
            leave(slot)
            place(slot, waitingUntil: due)
            // The clock may be corrected in several steps.
            table[slot].wallDue = wallDue
        }
    }

    // MARK: Rebuilding

    package var isRebuilding: Bool { goneWhileRebuilding != nil }
    package mutating func beginRebuild() { goneWhileRebuilding = [] }
    package mutating func endRebuild() { goneWhileRebuilding = nil }

    /// Forgets idle domains that nobody needs; their numbers may come to stand for other domains.
    package mutating func forgetIdleDomains(_ mayForget: (DomainIndex) -> Bool) {
        domains.forgetIdle(mayForget)
    }

    // MARK: Places

    private func ring(of slot: Slot) -> [Slot] {
        var all = [slot]
        var next = table[slot].sibling
        while next != slot {
            all.append(next)
            next = table[next].sibling
        }
        return all
    }

    private mutating func remove(_ slot: Slot) -> Bool {
        let next = table[slot].sibling
        let isLast = next == slot
        shares.count(table[slot], by: -1, isOnly: isLast)
        if isLast {
            octets -= Int(table[slot].sizeOctets)
            goneWhileRebuilding?.insert(table[slot].id)
            index.remove(slot, in: table)
        } else {
            var before = next
            while table[before].sibling != slot { before = table[before].sibling }
            table[before].sibling = next
            if index.slot(of: table[slot].id, in: table) == slot { index.replace(slot, by: next, in: table) }
        }
        domains.entryRemoved(table[slot].domain)
        table.remove(slot)
        if !parts.isEmpty { parts[slot] = nil }
        return isLast
    }

    /// Out of the heap, the list or the hold.
    private mutating func leave(_ slot: Slot) {
        switch table[slot].place {
        case .waiting: heap.remove(slot, in: &table)
        case .ready: unlinkReady(slot)
        case .held:
            heldCount -= 1
            domains[table[slot].domain].heldCount -= 1
        case .inFlight, .free: preconditionFailure("an entry that is in flight or free cannot be moved")
        }
    }

    /// Takes a ready entry. It is in flight from here on.
    package mutating func take(_ slot: Slot) {
        unlinkReady(slot)
        enterFlight(slot)
    }

    private mutating func enterFlight(_ slot: Slot) {
        table[slot].place = .inFlight
        inFlightCount += 1
        domains[table[slot].domain].inFlightCount += 1
    }

    private mutating func leaveFlight(_ slot: Slot) {
        precondition(table[slot].place == .inFlight, "only an entry in flight has an outcome")
        inFlightCount -= 1
        domains[table[slot].domain].inFlightCount -= 1
    }

    private mutating func place(_ slot: Slot, held: Void) {
        table[slot].place = .held
        table[slot].holdsWhenBack = false
        heldCount += 1
        domains[table[slot].domain].heldCount += 1
    }

    private mutating func place(_ slot: Slot, waitingUntil due: UInt32) {
        table[slot].place = .waiting
        table[slot].due = due
        table[slot].wallDue = nil
        heap.insert(slot, due: due, in: &table)
    }

    private mutating func countReady(_ slot: Slot, by change: Int) {
        readyCount += change
        let domain = table[slot].domain
        domains[domain].readyCount = UInt32(Int(domains[domain].readyCount) + change)
    }

    private mutating func appendReady(_ slot: Slot) {
        table[slot].place = .ready
        countReady(slot, by: 1)
        let (domain, priority) = (table[slot].domain, table[slot].priority)
        var list = domains[domain][priority]
        table[slot].linkA = list.last
        table[slot].linkB = noSlot
        if list.last == noSlot { list.first = slot } else { table[list.last].linkB = slot }
        list.last = slot
        domains[domain][priority] = list
    }

    private mutating func prependReady(_ slot: Slot) {
        table[slot].place = .ready
        countReady(slot, by: 1)
        let (domain, priority) = (table[slot].domain, table[slot].priority)
        var list = domains[domain][priority]
        table[slot].linkA = noSlot
        table[slot].linkB = list.first
        if list.first == noSlot { list.last = slot } else { table[list.first].linkA = slot }
        list.first = slot
        domains[domain][priority] = list
    }

    private mutating func unlinkReady(_ slot: Slot) {
        countReady(slot, by: -1)
        let record = table[slot]
        var list = domains[record.domain][record.priority]
        if record.linkA == noSlot {
            list.first = record.linkB
        } else {
            table[record.linkA].linkB = record.linkB
        }
        if record.linkB == noSlot {
            list.last = record.linkA
        } else {
            table[record.linkB].linkA = record.linkA
        }
        domains[record.domain][record.priority] = list
    }
}
