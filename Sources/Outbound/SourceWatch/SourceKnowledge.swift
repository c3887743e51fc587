import BlockLists
import ClusterInterface
import MailValues
import SourceAddresses

/// What the members and the operator have said about the source addresses, at one moment.
struct SourceKnowledge: Sendable {
    /// Percentages of its weight that an address gets after a listing, each for a third of `returnOver`.
    static let returnSteps = [10, 25, 50]

    struct Listed: Sendable {
        let list: DNSList
        let record: ListingRecord
    }

    let now: Timestamp
    /// The newest record for each key.
    private(set) var records: [[UInt8]: ListingRecord] = [:]
    /// Records of which this node has no copy, or an older one.
    private(set) var uncopied: [[UInt8]] = []
    private(set) var listings: [ListSubject: [Listed]] = [:]
    private(set) var uses: [IPAddress: [(origin: NodeID, record: UseRecord)]] = [:]
    private(set) var orders: [IPAddress: [(order: SourceOrder, entry: OrderedEntry)]] = [:]

    /// Ended listings count until their records expire.
    var domainRecordCount: Int { listings.reduce(0) { $0 + ($1.key.isHost ? 0 : $1.value.count) } }

    /// - Parameter index: the list and the subject of each key that the settings lead to.
    init(
        _ cluster: any ClusterAccess, index: [[UInt8]: (list: DNSList, subject: ListSubject)], now: Timestamp
    ) {
        self.now = now
        let own = cluster.ownMember.id
        var copies: [[UInt8]: ListingRecord] = [:]
        for value in cluster.values(in: .sourceListings) where index[value.key] != nil {
            guard let record = ListingRecord(value.octets) else { continue }
            if value.origin == own { copies[value.key] = record }
            if records[value.key].map({ record.changedAt > $0.changedAt }) ?? true {
                records[value.key] = record
            }
        }
        for (key, record) in records {
            guard let (list, subject) = index[key] else { continue }
            listings[subject, default: []].append(Listed(list: list, record: record))
            if copies[key]?.changedAt != record.changedAt { uncopied.append(key) }
        }
        listings = listings.mapValues { $0.sorted { $0.list.name < $1.list.name } }
        for value in cluster.values(in: .sourceUse) {
            guard let (address, record) = UseRecord.read(key: value.key, value.octets) else { continue }
            uses[address, default: []].append((value.origin, record))
        }
        for entry in cluster.entries(in: .sourceAddresses) {
            if let order = SourceOrder(entry.text) {
                orders[order.address, default: []].append((order, entry))
            }
        }
    }

    func condition(of address: IPAddress, _ settings: SourceSettings) -> SourceCondition {
        var condition = SourceCondition()
        for record in listings[.host(address), default: []].map(\.record) {
            condition.listedPoints += record.points
            guard !record.isListed, settings.returnOver > .zero else { continue }
            let step = Int(
                max(0, (now - record.changedAt) / settings.returnOver) * Double(Self.returnSteps.count))
            if step < Self.returnSteps.count {
                condition.percent = min(condition.percent, Self.returnSteps[step])
            }
        }
        for (_, refusal) in refusals(of: address) where refusal.until > now {
            condition.refusedBy.insert(refusal.provider)
        }
        for (order, _) in orders[address] ?? [] {
            switch order {
            case .suspend(_, nil): condition.isSuspended = true
            case .suspend(_, let provider?): condition.suspendedFor.insert(provider)
            case .use: (condition.isForced, condition.percent) = (true, 100)
            }
        }
        return condition
    }

    /// Also those that have ended.
    func refusals(of address: IPAddress) -> [(origin: NodeID, refusal: UseRecord.Refusal)] {
        uses[address, default: []].compactMap {
            if case .refusal(let refusal) = $1 { ($0, refusal) } else { nil }
        }
    }

    func sent(from address: IPAddress) -> [(origin: NodeID, sent: UseRecord.SentMail)] {
        uses[address, default: []].compactMap { if case .sent(let sent) = $1 { ($0, sent) } else { nil } }
    }

    /// The times of all refusals and requests. A new one is a reason to look the address up.
    func triggers(for address: IPAddress) -> Set<Timestamp> {
        Set(
            uses[address, default: []].compactMap {
                switch $0.record {
                case .refusal(let refusal): refusal.since
                case .checkRequest(let at): at
                case .sent: nil
                }
            })
    }
}
