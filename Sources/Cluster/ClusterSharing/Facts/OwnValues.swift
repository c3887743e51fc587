import MailValues
import ReplicatedFacts

/// This node's values in one table, and which of them still have to be sent and stored.
struct OwnValues {
    typealias Key = [UInt8]

    struct Value {
        var octets: [UInt8] = []
        var expires = Timestamp(milliseconds: 0)
        /// A newer value has a higher number.
        var number: UInt64 = 0
        /// Whether the store may have a record with this key.
        var isStored = false
    }

    private let capacity: Int
    private(set) var values: [Key: Value] = [:]
    /// Oldest first. Replaced values stay here until the next `trim`.
    private var log: [(number: UInt64, key: Key)] = []
    private var numberLast: UInt64 = 0
    private var numberSent: UInt64 = 0
    private var unstored: Set<Key> = []

    init(capacity: Int, stored: [Key: Value], now: Timestamp) {
        self.capacity = capacity
        values = stored
        log = stored.map { (number: $0.value.number, key: $0.key) }.sorted { $0.number < $1.number }
        numberLast = log.last?.number ?? 0
        numberSent = numberLast
        trim(now: now)
    }

    mutating func set(_ octets: [UInt8], key: Key, expires: Timestamp, now: Timestamp) {
        numberLast &+= 1
        values[key] = Value(
            octets: octets, expires: expires, number: numberLast, isStored: values[key]?.isStored ?? false)
        log.append((numberLast, key))
        unstored.insert(key)
        if values.count > capacity || log.count > 2 * capacity { trim(now: now) }
    }

    /// Drops expired values. A full table also drops the oldest ones until a sixteenth of it is free.
    private mutating func trim(now: Timestamp) {
        let countKept = values.count > capacity ? capacity - capacity / 16 : capacity
        var kept: [(number: UInt64, key: Key)] = []
        for (number, key) in log.reversed() {
            guard let value = values[key], value.number == number else { continue }
            // An expired value that is not sent yet has to delete its predecessor on the other members.
            if kept.count < countKept, value.expires > now || number > numberSent {
                kept.append((number, key))
                continue
            }
            values[key] = nil
            if value.isStored { unstored.insert(key) } else { unstored.remove(key) }
        }
        log = kept.reversed()
    }

    mutating func markAll(asSent isSent: Bool) { numberSent = isSent ? numberLast : 0 }

    /// Oldest first, so that the other members drop the same values as this node.
    mutating func takeUnsent(as kind: FactKind, countMost: Int, now: Timestamp) -> [FactUpdate] {
        var updates: [FactUpdate] = []
        let first = log.lastIndex { $0.number <= numberSent }.map { $0 + 1 } ?? 0
        for (number, key) in log[first...] {
            guard updates.count < countMost else { break }
            numberSent = number
            guard let value = values[key], value.number == number else { continue }
            updates.append(FactUpdate(FactKey(kind, key), value.octets, lifetime: value.expires - now))
        }
        return updates
    }

    /// A nil record deletes the key.
    mutating func takeUnstored() -> [(key: Key, record: [UInt8]?)] {
        defer { unstored = [] }
        for key in unstored { values[key]?.isStored = true }
        return unstored.map { ($0, values[$0]?.record) }
    }
}

extension OwnValues.Value {
    var record: [UInt8] {
        var writer = FieldWriter()
        writer.bytes(1, octets)
        writer.number(2, UInt64(clamping: expires.milliseconds))
        writer.number(3, number)
        return writer.octets
    }

    /// A damaged record counts as expired.
    init(record: [UInt8]) {
        self.init(isStored: true)
        guard let fields = NumberedFields(record) else { return }
        (octets, expires.milliseconds, number) = (fields.octets(1), Int64(clamping: fields[2]), fields[3])
    }
}
