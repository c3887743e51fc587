/// The streams that have domain records, by number, with the order in force for each.
///
/// An order changes one row, however many entries the stream has.
package struct StreamTable: Sendable {
    /// Streams of one tenant that have entries. Further labels and sender domains share a mixed stream.
    package static let busyPerTenantMost = 100

    package struct Row: Sendable {
        package let stream: MailStream
        /// Nil until the dispatcher has looked it up.
        package internal(set) var order: StreamOrder?
        /// The number of `order.pool`.
        package internal(set) var pool: PoolID?
        package fileprivate(set) var domains: Set<DomainIndex> = []
        fileprivate var busyDomainCount = 0

        package var hasEntries: Bool { busyDomainCount > 0 }
    }

    private var rows: [Row] = []
    private var numbers: [MailStream: Int] = [:]
    private var unused: [Int] = []
    private var busyCounts: [String?: Int] = [:]

    package var count: Int { numbers.count }
    /// The numbers in use, in ascending order.
    package var all: [Int] { rows.indices.filter { !rows[$0].domains.isEmpty } }

    package internal(set) subscript(number: Int) -> Row {
        _read { yield rows[number] }
        _modify { yield &rows[number] }
    }

    package func hasRoom(for stream: MailStream) -> Bool {
        busyCounts[stream.tenant] ?? 0 < Self.busyPerTenantMost
            || numbers[stream].map { rows[$0].hasEntries } == true
    }

    /// The caller must `attach` a domain record to a new stream.
    mutating func number(of stream: MailStream) -> Int {
        if let known = numbers[stream] { return known }
        let number = unused.popLast() ?? rows.count
        if number == rows.count {
            rows.append(Row(stream: stream))
        } else {
            rows[number] = Row(stream: stream)
        }
        numbers[stream] = number
        return number
    }

    mutating func attach(_ domain: DomainIndex, to number: Int) { rows[number].domains.insert(domain) }

    mutating func detach(_ domain: DomainIndex, from number: Int) {
        rows[number].domains.remove(domain)
        guard rows[number].domains.isEmpty else { return }
        numbers[rows[number].stream] = nil
        rows[number] = Row(stream: MailStream())
        unused.append(number)
    }

    /// A domain record has got its first entry (1), or has lost its last one (-1).
    mutating func countBusyDomain(of number: Int, by step: Int) {
        let hadEntries = rows[number].hasEntries
        rows[number].busyDomainCount += step
        guard rows[number].hasEntries != hadEntries else { return }
        let tenant = rows[number].stream.tenant
        let count = (busyCounts[tenant] ?? 0) + step
        busyCounts[tenant] = count == 0 ? nil : count
    }
}
