import MailValues

/// The only member that an owner can still report to. If that one crashes too, the owner works on unwatched.
///
/// † The owner decides this. After a partition, the links between the other members can return seconds later than its own.
struct LastContact: Sendable {
    /// Members that go down within this time count as going down together.
    static let togetherTime = Duration.seconds(1)

    /// Nil while the owner has several members, or none.
    private(set) var node: NodeID?
    /// The members that have become the last contact or have ceased to be it, and do not know that yet.
    var untold: Set<NodeID> = []
    private var only: (node: NodeID, since: Timestamp)?

    /// Whether `togetherTime` is running.
    var isPending: Bool { only?.node != node }

    mutating func update(living: Set<NodeID>, now: Timestamp) {
        let single = living.count == 1 ? living.first : nil
        if single != only?.node { only = single.map { ($0, now) } }
        let new = only.flatMap { $0.since + Self.togetherTime <= now ? $0.node : nil }
        if new != node { untold.formUnion([node, new].compactMap(\.self)) }
        node = new
    }
}
