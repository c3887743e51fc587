import ClusterInterface
import FilterValues
import MailValues
import ReplicatedFacts

/// The queries that the cluster has sent to one list since 00:00 UTC.
struct QueryCount {
    static let day = Duration.seconds(86_400)
    static let publishInterval = Duration.seconds(5)
    /// From this share of the limit on, the list is asked only about doubtful mail.
    static let savingPercent = 80

    var own = 0
    private var others = 0
    private var dayNumber: Int?
    private var published = (count: 0, at: Timestamp(seconds: 0))

    var total: Int { own + others }

    func fault(limit: Int?, isDoubtful: Bool) -> ListFault? {
        guard let limit, total >= limit * Self.savingPercent / 100 else { return nil }
        return total >= limit ? .overLimit : isDoubtful ? nil : .nearLimit
    }

    /// Reads the members' counts. Returns this node's value if it is due for publishing.
    mutating func update(_ values: [SharedValue], own node: NodeID, now: Timestamp) -> [UInt8]? {
        let today = Int(now.milliseconds / Self.day.wholeMilliseconds)
        if today != dayNumber ?? today { self = Self() }
        (dayNumber, others) = (today, 0)
        for value in values {
            guard let fields = NumberedFields(value.octets), fields.number(1) == today else { continue }
            // After a restart, the stored count of this node is the higher one.
            if value.origin == node { own = max(own, fields.number(2)) } else { others += fields.number(2) }
        }
        guard own != published.count, now - published.at >= Self.publishInterval else { return nil }
        published = (own, now)
        var writer = FieldWriter()
        writer.number(1, UInt64(clamping: today))
        writer.number(2, UInt64(own))
        return writer.octets
    }
}
