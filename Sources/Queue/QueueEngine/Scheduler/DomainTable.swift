import MailValues

/// The number of a `DomainRecord`, valid until `Scheduler.forgetIdleDomains` frees it.
package struct DomainIndex: Hashable, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
}

/// The entries of one domain that are due, in the order in which they will go.
struct ReadyList: Sendable {
    var first: Slot = noSlot
    var last: Slot = noSlot
}

/// The entries for one destination domain that have the same pool, TLS requirement, tenant, sender route and stream.
struct DomainRecord: Sendable {
    var domain: Domain
    /// Urgent, ordinary and patient mail (RFC 6710 §3 has nineteen priorities; three lists keep every step
    /// constant).
    var urgent = ReadyList()
    var ordinary = ReadyList()
    var patient = ReadyList()
    var entryCount: UInt32 = 0
    var readyCount: UInt32 = 0
    var heldCount: UInt32 = 0
    var inFlightCount: UInt32 = 0
    let pool: PoolID
    let tls: TLSRequirement
    /// See `Scheduler.largeOctets`.
    var isLarge = false
    let tenant: UInt16
    var isUsed = true
    /// New entries of the domain get another record.
    var isRetired = false

    init(domain: Domain, pool: PoolID, tls: TLSRequirement = .standard, tenant: UInt16 = 0) {
        self.tenant = tenant
        self.tls = tls
        self.domain = domain
        self.pool = pool
    }

    /// The list that entries of this priority stand in.
    subscript(priority: Int8) -> ReadyList {
        get { priority > 0 ? urgent : priority < 0 ? patient : ordinary }
        set {
            if priority > 0 {
                urgent = newValue
            } else if priority < 0 {
                patient = newValue
            } else {
                ordinary = newValue
            }
        }
    }
}

/// Domains by number: an entry holds four octets instead of a name.
struct DomainTable: Sendable {
    private struct TenantKey: Hashable {
        let domain: Domain
        let place: Int
        let tenant: UInt16
        let route: String?
        let stream: Int?
        let isLarge: Bool

        var isPlain: Bool { tenant == 0 && route == nil && stream == nil && !isLarge }
    }

    private(set) var records: ContiguousArray<DomainRecord> = []
    /// One dictionary per pool and TLS requirement, so that a lookup hashes only the name.
    private var numbers: [[Domain: UInt32]] = []
    /// Instead of `numbers`, for mail that is large or has a tenant, a sender route or a stream.
    private var tenantNumbers: [TenantKey: UInt32] = [:]
    /// The sender routes by record. Few records have one, and a record fills a cache line.
    private(set) var routes: [UInt32: String] = [:]
    var streams = StreamTable()
    /// The number of each record's stream.
    private var streamNumbers: ContiguousArray<UInt32?> = []
    private var free: [UInt32] = []
    /// Domains without any entry; kept for a while, because the next message comes soon.
    private(set) var idleCount = 0

    subscript(index: UInt32) -> DomainRecord {
        _read { yield records[Int(index)] }
        _modify { yield &records[Int(index)] }
    }

    private static func place(_ pool: PoolID, _ tls: TLSRequirement) -> Int {
        Int(pool.rawValue) * (Int(TLSRequirement.waived.rawValue) + 1) + Int(tls.rawValue)
    }

    func number(of domain: Domain, pool: PoolID, tls: TLSRequirement = .standard) -> UInt32? {
        let place = Self.place(pool, tls)
        return place < numbers.count ? numbers[place][domain] : nil
    }

    func stream(of index: UInt32) -> Int? { streamNumbers[Int(index)].map(Int.init) }

    mutating func intern(
        _ domain: Domain, pool: PoolID, tls: TLSRequirement, tenant: UInt16, route: String?,
        stream: MailStream?, isLarge: Bool
    ) -> UInt32 {
        let stream = stream.map { streams.number(of: $0) }
        let key = TenantKey(
            domain: domain, place: Self.place(pool, tls), tenant: tenant, route: route, stream: stream,
            isLarge: isLarge)
        if let known = key.isPlain ? self.number(of: domain, pool: pool, tls: tls) : tenantNumbers[key] {
            return known
        }
        let number: UInt32
        if let reused = free.popLast() {
            records[Int(reused)] = DomainRecord(domain: domain, pool: pool, tls: tls, tenant: tenant)
            number = reused
        } else {
            number = UInt32(records.count)
            records.append(DomainRecord(domain: domain, pool: pool, tls: tls, tenant: tenant))
            streamNumbers.append(nil)
        }
        records[Int(number)].isLarge = isLarge
        routes[number] = route
        streamNumbers[Int(number)] = stream.map(UInt32.init)
        if let stream { streams.attach(DomainIndex(rawValue: number), to: stream) }
        set(number, for: key)
        idleCount += 1
        return number
    }

    private mutating func set(_ number: UInt32?, for key: TenantKey) {
        guard key.isPlain else { return tenantNumbers[key] = number }
        while numbers.count <= key.place { numbers.append([:]) }
        numbers[key.place][key.domain] = number
    }

    mutating func entryAdded(_ index: UInt32) {
        if records[Int(index)].entryCount == 0 { countBusy(index, by: 1) }
        records[Int(index)].entryCount += 1
    }

    mutating func entryRemoved(_ index: UInt32) {
        records[Int(index)].entryCount -= 1
        if records[Int(index)].entryCount == 0 { countBusy(index, by: -1) }
    }

    private mutating func countBusy(_ index: UInt32, by step: Int) {
        idleCount -= step
        if let stream = stream(of: index) { streams.countBusyDomain(of: stream, by: step) }
    }

    mutating func retire(_ index: UInt32) {
        let record = records[Int(index)]
        guard record.isUsed, !record.isRetired else { return }
        records[Int(index)].isRetired = true
        let place = Self.place(record.pool, record.tls)
        set(
            nil,
            for: TenantKey(
                domain: record.domain, place: place, tenant: record.tenant, route: routes[index],
                stream: stream(of: index), isLarge: record.isLarge))
    }

    /// Forgets the domains that have no entry and for which `mayForget` agrees.
    mutating func forgetIdle(_ mayForget: (DomainIndex) -> Bool) {
        for index in records.indices where records[index].isUsed && records[index].entryCount == 0 {
            let number = UInt32(index)
            guard mayForget(DomainIndex(rawValue: number)) else { continue }
            retire(number)
            routes[number] = nil
            if let stream = stream(of: number) { streams.detach(DomainIndex(rawValue: number), from: stream) }
            streamNumbers[index] = nil
            records[index] = DomainRecord(domain: Domain(""), pool: .standard)
            records[index].isUsed = false
            free.append(number)
            idleCount -= 1
        }
    }
}
