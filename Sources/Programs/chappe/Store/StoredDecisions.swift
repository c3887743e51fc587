import AdminProtocol
import ClusterInterface
import ClusterSharing
import HostProfiles
import MailValues
import Membership
import QueueEngine
import Reputation
import StoredRecords

/// The operator's blocks, entries and isolations in a store, so that a restore can name those that it undoes.
struct StoredDecisions {
    private static let orderPrefixes = ["order/", "cluster/order/", "cluster/granted-order/"]
    private static let rulingPrefix = Array("table/host-rulings/".utf8)
    private static let rulingForm = RecordForm<Ruling>(version: 1)

    /// The number or the time of each decision, by its description.
    private var versions: [String: UInt64] = [:]

    init(in store: any QueueStore, now: Timestamp) throws(StoreError) {
        var found: [(String, UInt64)] = []
        for prefix in Self.orderPrefixes {
            try store.notes(under: Array(prefix.utf8)) { _, note in
                if let order = OrderFact(octets: note)?.order, !order.isOver(at: now) {
                    found.append((Self.description(of: order), order.number))
                }
                return true
            }
        }
        try store.notes(under: Self.rulingPrefix) { _, note in
            if let record = TableRecord(octets: note),
                let ruling = try? Self.rulingForm.value(from: record.value),
                ruling.kind != .found
            {
                let time = UInt64(clamping: ruling.at.timestamp.milliseconds)
                found.append(("\(ruling.kind.rawValue) \(ruling.sender)", time))
            }
            return true
        }
        versions = Dictionary(found) { max($0, $1) }
    }

    func descriptions(newerThan other: StoredDecisions) -> [String] {
        versions.filter { $0.value > other.versions[$0.key] ?? 0 }.keys.sorted()
    }

    private static func description(of order: Order) -> String {
        let subject = order.subject
        var words = (order.isLifted ? ["end of"] : []) + [subject.kind.word]
        if subject.kind == .block, let blocked = BlockSubject(octets: subject.octets) {
            words.append(blocked.description)
        } else if let entry = order.entry {
            words.append("in \(entry.table.name): \(entry.text)")
        }
        if !order.reason.isEmpty { words.append("(\(order.reason))") }
        return words.joined(separator: " ")
    }
}
