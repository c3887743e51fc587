package import AdminProtocol
import ClusterSharing
import MailValues
import QueueEngine
import Telemetry
import TenantViews

/// What a tenant has used, in the order of `names`.
struct Usage: Sendable, Equatable {
    enum Count: Int, CaseIterable {
        case received, sent, sentRecipients, octets, spam, quarantined, refused, delivered, bounced
    }

    static let names = Count.allCases.map { "\($0)" }

    private(set) var counts = [Int](repeating: 0, count: Count.allCases.count)

    init() {}

    /// Any text is safe, also that of another member.
    init(text: some StringProtocol) { self.init(octets: Array(text.utf8)[...]) }

    /// Each fold reads the totals of all tenants with new mail, so this makes no strings.
    init(octets: ArraySlice<UInt8>) {
        for (index, word) in zip(counts.indices, octets.split(separator: 0x20))
        where word.allSatisfy({ (0x30...0x39).contains($0) }) {
            counts[index] = word.reduce(0) { min($0 * 10 + Int($1 - 0x30), 1 << 50) }
        }
    }

    /// What one event adds for each tenant. A message that is split for its recipients counts once.
    static func byTenant(of line: [UInt8]) -> [(tenant: String, usage: Usage)] {
        let event = MessageEvent(line)
        let (counts, viewers) = (event.counts, event.tenants)
        let others = counts?.map(\.tenant).filter { !viewers.contains($0) } ?? []
        // Mail from the quarantine has no client.
        let isNew = EventLine.kind(of: line) == .reception && EventLine.value("client", in: line) != nil
        return (viewers + others).compactMap { tenant in
            var usage = event.view(for: tenant).map { Usage(view: $0, isNew: isNew) } ?? Usage()
            if let count = counts?.first(where: { $0.tenant == tenant }) {
                (usage[.received], usage[.sent]) = (count.received, count.sent)
                usage[.sentRecipients] = count.sentRecipients
            } else if isNew, counts == nil {
                usage.count(plain: line)
            }
            if usage[.received] + usage[.sent] > 0 {
                usage[.octets] = EventLine.value("size", in: line).flatMap { Int($0) } ?? 0
            }
            return usage == Usage() ? nil : (tenant, usage)
        }
    }

    /// For a reception with one owner and no alias.
    private mutating func count(plain line: [UInt8]) {
        let isOwn = EventLine.isFromOwnClient(line)
        if EventLine.value("copy_of", in: line) == nil { self[isOwn ? .sent : .received] = 1 }
        if isOwn { self[.sentRecipients] = EventLine.value("recipients", in: line).flatMap { Int($0) } ?? 0 }
    }

    private init(view line: [UInt8], isNew: Bool) {
        func value(_ name: StaticString) -> String? { EventLine.value(name, in: line) }
        switch EventLine.kind(of: line) {
        case .reception? where isNew:
            if value("action") == "tag" { self[.spam] = 1 }
            if value("held_by") == "quarantine" { self[.quarantined] = 1 }
        case .rejection? where value("reply")?.first == "5": self[.refused] = 1
        case .delivery?: self[.delivered] = EventLine.count(of: "rcpt_to", in: line)
        case .bounce?, .expiration?: self[.bounced] = EventLine.count(of: "rcpt_to", in: line)
        default: break
        }
    }

    subscript(count: Count) -> Int {
        get { counts[count.rawValue] }
        set { counts[count.rawValue] = newValue }
    }

    /// Appends the day and the counts, with a space between them.
    func write(day: String, to octets: inout [UInt8]) {
        octets += day.utf8
        for count in counts {
            octets.append(0x20)
            if (0...9).contains(count) {
                octets.append(0x30 + UInt8(count))
            } else {
                octets += String(count).utf8
            }
        }
    }

    mutating func add(_ other: Usage) { for index in counts.indices { counts[index] += other.counts[index] } }

    mutating func raise(to other: Usage) { counts = zip(counts, other.counts).map { max($0, $1) } }
}

/// What one run of a node has counted for one tenant in one month.
struct MonthUsage: Sendable, Equatable {
    /// Is new at each start of the node, so that a node with a new or an older disk overwrites no counts.
    /// An "@" and the start of the tenant follow, which separates the tenants of one name.
    let source: String
    let tenant: String
    /// Such as 2026-12.
    let month: String
    /// By dates such as 2026-12-29.
    var days: [String: Usage] = [:]

    init(source: String, tenant: String, month: String) {
        (self.source, self.tenant, self.month) = (source, tenant, month)
    }

    init?(octets: some Collection<UInt8>) {
        let lines = Array(octets).split(separator: 0x0A)
        let head = lines.first?.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) } ?? []
        guard head.count == 3 else { return nil }
        self.init(source: head[0], tenant: head[1], month: head[2])
        for line in lines.dropFirst() {
            days[String(decoding: line.prefix(10), as: UTF8.self)] = Usage(octets: line.dropFirst(11))
        }
    }

    static func source(run: String, tenantStart: Timestamp?) -> String {
        "\(run)@\(tenantStart?.milliseconds ?? 0)"
    }

    /// Nil for the counts of release 0.3.0.
    static func tenantStart(in source: String) -> Timestamp? {
        Int64(Substring(source.utf8.drop { $0 != 0x40 }.dropFirst())).map { Timestamp(milliseconds: $0) }
    }

    var name: String { "\(source) \(tenant) \(month)" }

    var key: UInt64 { TableRecord.key(for: name) }

    var start: Timestamp { Moment(month + "-01T00:00:00Z")?.timestamp ?? Timestamp(seconds: 0) }

    /// Grows with each event that is counted.
    var progress: Int { days.values.reduce(0) { $0 &+ $1.counts.reduce(0, +) &- $1[.octets] } }

    /// With the higher value of each count.
    func raised(to other: MonthUsage?) -> MonthUsage {
        var result = self
        for (day, usage) in other?.days ?? [:] where days[day] != usage {
            result.days[day, default: Usage()].raise(to: usage)
        }
        return result
    }

    /// What replaces the table's record, unless that has all counts. The time advances with the counts, not with the clock.
    ///
    /// - Parameter known: The value of that record, if the caller has parsed it.
    func write(over record: TableRecord?, known: MonthUsage? = nil) -> (value: [UInt8], at: Timestamp)? {
        let known = known ?? record.flatMap { MonthUsage(octets: $0.value) }
        let total = raised(to: known)
        let step = total.progress &- (known?.progress ?? 0)
        return step > 0 ? (total.octets, (record?.writtenAt ?? start) + .milliseconds(step)) : nil
    }

    var octets: [UInt8] {
        var octets: [UInt8] = []
        octets.reserveCapacity(48 * (days.count + 1))
        octets += name.utf8
        for (day, usage) in days.sorted(by: { $0.key < $1.key }) {
            octets.append(0x0A)
            usage.write(day: day, to: &octets)
        }
        return octets
    }
}

/// The answer to `GET usage`.
package struct UsageReport: Codable, Sendable {
    package struct Row: Codable, Sendable {
        /// In UTC.
        package var day: String
        package var tenant: String
        package var counts: [String: Int]
    }

    package var schema = AdminAPI.schema
    /// The names in `counts`, in the order of the CSV columns.
    package var columns = Usage.names
    package var rows: [Row] = []

    /// The names of tenants need no quotes, and no spreadsheet reads them as formulas.
    package var csv: String {
        let lines =
            [["day", "tenant"] + columns]
            + rows.map { row in [row.day, row.tenant] + columns.map { "\(row.counts[$0] ?? 0)" } }
        return lines.map { $0.joined(separator: ",") + "\r\n" }.joined()
    }
}

extension Routes {
    package static let usage = Get<UsageReport>(
        "usage?tenant&from&to&format", role: .view, isForTenants: true,
        "Count the mail of each tenant by day. With format=csv, as a table.", or: String.self)
}
