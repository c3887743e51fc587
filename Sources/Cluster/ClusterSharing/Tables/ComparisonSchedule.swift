import MailValues

/// When a node compares a table with each living member.
///
/// A call keeps a link and its heartbeats alive. So only the two nearest in the ring of member ids are asked in each
/// interval, and they pass on what they have from the others.
struct ComparisonSchedule {
    typealias Instant = ContinuousClock.Instant

    static let neighboursPerSide = 2
    /// For the second neighbour on each side. It is long enough for the link to close.
    static let outerInterval = Duration.seconds(150)
    /// For the other members, in case no neighbour uses the table.
    static let distantInterval = Duration.seconds(3600)

    private var due: [NodeID: Instant] = [:]
    private var neighbours: Set<NodeID> = []
    private var nearest: Set<NodeID> = []

    private let hasBackups: Bool

    /// - Parameter hasBackups: The successor of a member that has gone is due at once, because it has the last changes.
    init(hasBackups: Bool = false) { self.hasBackups = hasBackups }

    var next: Instant? { due.values.min() }

    /// A member that has returned, or has become a neighbour or a nearer one, is due at once. So are the nearest ones
    /// after a member has gone, because its last changes may have reached only some members.
    mutating func adopt(living others: [NodeID], own: NodeID) {
        let ring = others.filter { $0 > own }.sorted() + others.filter { $0 < own }.sorted()
        let near = Set(ring.prefix(Self.neighboursPerSide)).union(ring.suffix(Self.neighboursPerSide))
        let inner = Set(ring.prefix(1)).union(ring.suffix(1))
        let kept = Set(others).subtracting(near.subtracting(neighbours)).subtracting(
            inner.subtracting(nearest))
        let lost = Set(due.keys).subtracting(others)
        let successors = hasBackups ? lost.compactMap { $0.successor(among: others + [own]) } : []
        let asked = lost.isEmpty ? [] : inner.union(successors)
        due = due.filter { kept.contains($0.key) && !asked.contains($0.key) }
        (neighbours, nearest) = (near, inner)
    }

    func isDue(_ member: NodeID, now: Instant) -> Bool { (due[member] ?? now) <= now }

    /// - Parameter end: When the current interval of a given length ends.
    mutating func compared(with member: NodeID, interval: Duration, end: (Duration) -> Instant) {
        let nextRound = end(nearest.contains(member) ? interval : max(interval, Self.outerInterval))
        due[member] = neighbours.contains(member) ? nextRound : nextRound + Self.distantInterval
    }

    mutating func failed(with member: NodeID, retryAt: Instant) { due[member] = retryAt }
}
