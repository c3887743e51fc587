package import MailValues
package import Membership
package import QueueEngine
import QueueHandover

/// The cluster state that survives a restart.
///
/// It is in the same store as the queue, so a backup has both at the same age. That lets the members detect a
/// restore.
package struct ClusterStore: Sendable {
    let store: any QueueStore
    let lane: any Lane

    package init(_ store: any QueueStore, lane: any Lane) {
        self.store = store
        self.lane = lane
    }

    /// What was stored; nil as long as the node is in no cluster.
    package struct Content: Sendable {
        package var book: AdmissionBook
        /// This node's incarnation; 0 before its first start in a cluster.
        package var incarnation: UInt64 = 0
        package var progress = ProgressBook()
        /// The newest incarnation of each other member.
        package var seen: [NodeID: UInt64] = [:]
        /// The last claims of members that have left.
        package var departed: [NodeID: Claim] = [:]
        /// The members' last addresses and keys.
        package var introductions: [Introduction] = []
        /// The same for evicted members.
        package var evictedLinks: [NodeID: Introduction] = [:]
        /// Members that have not accepted this node's key since its join.
        package var unaware: Set<NodeID> = []
        /// What the version of each other member supported at its last report.
        package var abilities: [NodeID: MemberFact.Abilities] = [:]
        /// Includes lifted orders.
        package var orders: [Order] = []
        /// The node has handed its queue over and left.
        package var hasLeft = false
        /// The members have refused this node's key.
        package var isTurnedAway = false
        /// The expiry of the last join token.
        package var joinPortUntil: Timestamp?
        /// This node's previous address, until a member has answered at the new one.
        package var formerPlace: LinkContact?

        /// Whether the store was used under another identity than this: it is a copy of another node's, or the key is new.
        package func isForeign(to node: NodeID) -> Bool { !book.isMember(node) && !book.isEvicted(node) }
    }

    // MARK: Keys

    private static let prefix = Array("cluster/".utf8)

    private static func key(_ name: StaticString, _ rest: [UInt8] = []) -> [UInt8] {
        var key = prefix
        key.append(name)
        return key + rest
    }

    private static let clusterKey = key("cluster")
    private static let incarnationKey = key("incarnation")
    private static let progressKey = key("progress")
    private static let markKey = key("mark/")
    private static let admissionKey = key("admission/")
    private static let successorKey = key("successor/")
    private static let abilitiesKey = key("abilities/")
    private static let evictionKey = key("eviction/")
    private static let evictedLinkKey = key("evicted-link/")
    private static let seenKey = key("seen/")
    private static let unawareKey = key("unaware/")
    private static let departedKey = key("departed/")
    /// Version 0.3.0 would take a longer record under `departedKey` for damage. This key must sort after that one.
    private static let departureSignatureKey = key("signed-departure/")
    private static let introductionKey = key("introduction/")
    private static let leftKey = key("left")
    private static let orderKey = key("order/")
    /// Orders signed with an additional operator key have their own prefix, which version 0.1.0 ignores.
    /// Otherwise it would report a damaged store after a downgrade.
    private static let grantedOrderKey = key("granted-order/")
    private static let joinPortKey = key("door")
    private static let formerPlaceKey = key("former-place")

    // MARK: Reading

    /// Waits for the disk.
    package func load() throws(StoreError) -> Content? {
        var notes: [(key: [UInt8], value: [UInt8])] = []
        try store.notes(under: Self.prefix) { key, value in
            notes.append((key, value))
            return true
        }
        guard let head = notes.first(where: { $0.key == Self.clusterKey })?.value else { return nil }
        guard head.count == ClusterID.sizeOctets + 32,
            let cluster = ClusterID(octets: head.prefix(ClusterID.sizeOctets))
        else { throw .damaged(detail: "the cluster record") }
        var content = Content(
            book: AdmissionBook(cluster: cluster, operatorKey: Array(head.dropFirst(ClusterID.sizeOctets))))
        for (key, value) in notes where key != Self.clusterKey {
            guard Self.take(key, value, into: &content) else {
                throw .damaged(
                    detail: "a cluster record: \(String(decoding: key.prefix(24), as: UTF8.self))")
            }
        }
        return content
    }

    /// Returns false for a damaged record. Ignores kinds that a later version wrote.
    private static func take(_ key: [UInt8], _ value: [UInt8], into content: inout Content) -> Bool {
        if key == incarnationKey {
            guard let number = number(value) else { return false }
            content.incarnation = number
        } else if key == progressKey {
            guard let number = number(value) else { return false }
            content.progress.storedCount = number
        } else if key.starts(with: markKey) {
            guard let mark = ProgressMark(octets: value) else { return false }
            content.progress.keep(mark)
        } else if key.starts(with: abilitiesKey) {
            guard let node = NodeID(octets: key.dropFirst(abilitiesKey.count)), let number = number(value)
            else { return false }
            content.abilities[node] = MemberFact.Abilities(rawValue: number)
        } else if key.starts(with: admissionKey) || key.starts(with: successorKey) {
            guard let admission = Admission(decoding: value) else { return false }
            // If two admissions use one permit, both stay stored, but only one counts.
            return content.book.take(admission) != .refused
                || content.book.all.contains { $0.number == admission.number }
        } else if key.starts(with: evictionKey) {
            guard let node = NodeID(octets: key.dropFirst(evictionKey.count)), let number = number(value)
            else {
                return false
            }
            _ = content.book.evict(node, number: number)
        } else if key.starts(with: evictedLinkKey) {
            guard let introduction = Introduction(decoding: value) else { return false }
            content.evictedLinks[introduction.node] = introduction
        } else if key.starts(with: seenKey) {
            guard let node = NodeID(octets: key.dropFirst(seenKey.count)), let number = number(value) else {
                return false
            }
            content.seen[node] = number
        } else if key.starts(with: unawareKey) {
            guard let node = NodeID(octets: key.dropFirst(unawareKey.count)) else { return false }
            content.unaware.insert(node)
        } else if key == joinPortKey {
            guard let number = number(value) else { return false }
            content.joinPortUntil = Timestamp(milliseconds: Int64(clamping: number))
        } else if key == formerPlaceKey {
            guard let introduction = Introduction(decoding: value) else { return false }
            content.formerPlace = introduction.contact
        } else if key.starts(with: departedKey) {
            guard let node = NodeID(octets: key.dropFirst(departedKey.count)),
                let incarnation = number(Array(value.prefix(8))),
                let refutation = number(Array(value.dropFirst(8))).flatMap({ UInt32(exactly: $0) })
            else { return false }
            content.departed[node] = Claim(
                node: node, incarnation: incarnation, refutation: refutation, state: .left)
        } else if key.starts(with: departureSignatureKey) {
            guard let node = NodeID(octets: key.dropFirst(departureSignatureKey.count)) else { return false }
            content.departed[node]?.signature = value.isEmpty ? nil : value
        } else if key == leftKey {
            content.hasLeft = value == hasLeft
            content.isTurnedAway = value == isTurnedAway
        } else if key.starts(with: introductionKey) {
            guard let introduction = Introduction(decoding: value) else { return false }
            content.introductions.append(introduction)
        } else if key.starts(with: orderKey) || key.starts(with: grantedOrderKey) {
            guard let fact = OrderFact(octets: value) else { return false }
            content.orders.append(fact.order)
        }
        return true
    }

    // MARK: Writing

    /// Stores a new membership and waits for the disk. Returns the error, if any.
    ///
    /// It deletes the previous membership except the incarnation. It also deletes the messages that were
    /// handed over, because their receivers no longer have the receipts.
    package func found(
        _ book: AdmissionBook, introductions: [Introduction] = [], orders: [Order] = [],
        unaware: Set<NodeID> = []
    ) async -> StoreError? {
        // Must come first: a new membership would take these messages back and deliver them twice.
        let evicted = book.formerMembers
        if let error = await LeavingShell.forgetLeaving(in: store, evicted: evicted) { return error }
        var changes: [QueueChange] = []
        do throws(StoreError) { changes = try removals(exceptIncarnation: true) } catch { return error }
        changes.append(.note(key: Self.clusterKey, value: book.cluster.octets + book.operatorKey))
        changes += book.all.map(Self.change) + book.successors.values.flatMap(Self.successorChanges)
        changes += book.allEvictions.map { Self.change($0.node, evicted: $0.number) }
        changes += introductions.map(Self.change)
        changes += orders.flatMap(Self.changes)
        changes += unaware.map { .note(key: Self.unawareKey + $0.octets, value: [1]) }
        return await commit(changes)
    }

    func accepted(by node: NodeID) async -> StoreError? {
        await commit([.note(key: Self.unawareKey + node.octets, value: nil)])
    }

    /// Deletes the membership. Keeps the incarnation, because the members may remember it.
    package func depart() async -> StoreError? { await remove(exceptIncarnation: true) }

    /// Deletes all cluster state.
    package func forget() async -> StoreError? { await remove(exceptIncarnation: false) }

    private func remove(exceptIncarnation isKept: Bool) async -> StoreError? {
        var changes: [QueueChange] = []
        do throws(StoreError) { changes = try removals(exceptIncarnation: isKept) } catch { return error }
        return changes.isEmpty ? nil : await commit(changes)
    }

    private func removals(exceptIncarnation isKept: Bool) throws(StoreError) -> [QueueChange] {
        var changes: [QueueChange] = []
        try store.notes(under: Self.prefix) { key, _ in
            // The progress count belongs to the incarnation: without it the store would look like an older copy.
            let isOwn = key == Self.incarnationKey || key == Self.progressKey
            if !isKept || !isOwn { changes.append(.note(key: key, value: nil)) }
            return true
        }
        return changes
    }

    package func admit(_ admission: Admission) async -> StoreError? {
        await commit(
            [
                Self.change(admission),
                .note(key: Self.evictionKey + admission.node.octets, value: nil),
                .note(key: Self.evictedLinkKey + admission.node.octets, value: nil),
            ] + Self.successorChanges(admission))
    }

    /// Stores the admission of a successor that is no member any more.
    func keep(successor: Admission) async -> StoreError? { await commit(Self.successorChanges(successor)) }

    func persist(_ abilities: MemberFact.Abilities, of node: NodeID) async -> StoreError? {
        await commit([.note(key: Self.abilitiesKey + node.octets, value: abilities.rawValue.bigEndianOctets)])
    }

    package func evict(_ node: NodeID, number: UInt64, link: Introduction? = nil) async -> StoreError? {
        await commit([
            Self.change(node, evicted: number), .note(key: Self.admissionKey + node.octets, value: nil),
            .note(key: Self.evictedLinkKey + node.octets, value: link?.octets),
            .note(key: Self.markKey + node.octets, value: nil),
            .note(key: Self.abilitiesKey + node.octets, value: nil),
        ])
    }

    private static let hasLeft: [UInt8] = [1]
    private static let isTurnedAway: [UInt8] = [2]

    package func leave() async -> StoreError? {
        await commit([.note(key: Self.leftKey, value: Self.hasLeft)])
    }

    package func turnedAway() async -> StoreError? {
        await commit([.note(key: Self.leftKey, value: Self.isTurnedAway)])
    }

    package func introduce(_ introduction: Introduction) async -> StoreError? {
        await commit([Self.change(introduction)])
    }

    /// Stores this node's previous address; nil once the members have the new one.
    package func formerPlace(_ introduction: Introduction?) async -> StoreError? {
        await commit([.note(key: Self.formerPlaceKey, value: introduction?.octets)])
    }

    package func keep(_ orders: [Order]) async -> StoreError? {
        await commit(orders.flatMap { Self.changes($0) })
    }

    /// Deletes orders. If the write fails, the next start deletes them.
    package func forget(_ orders: [Order]) async {
        guard !orders.isEmpty else { return }
        _ = await commit(
            orders.flatMap { order in
                Self.keys(order.subject).map { .note(key: $0, value: nil) }
            })
    }

    /// Keeps join tokens valid across a restart.
    package func joinPort(until: Timestamp) async -> StoreError? {
        await commit([
            .note(key: Self.joinPortKey, value: UInt64(clamping: until.milliseconds).bigEndianOctets)
        ])
    }

    /// Must complete before the node sends anything with this incarnation.
    package func persist(incarnation: UInt64) async -> StoreError? {
        await commit([.note(key: Self.incarnationKey, value: incarnation.bigEndianOctets)])
    }

    /// This node's progress count and the marks of other members, with one sync. Refused while the store needs its
    /// last free space to open again.
    package func persist(progress count: UInt64, marks: [ProgressMark]) async -> StoreError? {
        if let refusal = store.deliveryRefusal { return refusal }
        let notes = marks.map { QueueChange.note(key: Self.markKey + $0.node.octets, value: $0.octets) }
        return await commit(notes + [.note(key: Self.progressKey, value: count.bigEndianOctets)])
    }

    package func persist(seen incarnation: UInt64, of node: NodeID) async -> StoreError? {
        await commit([.note(key: Self.seenKey + node.octets, value: incarnation.bigEndianOctets)])
    }

    package func persist(departed claim: Claim) async -> StoreError? {
        let value = claim.incarnation.bigEndianOctets + UInt64(claim.refutation).bigEndianOctets
        return await commit([
            .note(key: Self.departedKey + claim.node.octets, value: value),
            .note(key: Self.departureSignatureKey + claim.node.octets, value: claim.signature ?? []),
        ])
    }

    // MARK: Octets

    private func commit(_ changes: [QueueChange]) async -> StoreError? {
        await store.failure(committing: changes)
    }

    private static func change(_ admission: Admission) -> QueueChange {
        .note(key: admissionKey + admission.node.octets, value: admission.octets)
    }

    private static func successorChanges(_ admission: Admission) -> [QueueChange] {
        admission.succession == nil
            ? [] : [.note(key: successorKey + admission.name.utf8, value: admission.octets)]
    }

    /// Writes the order under one of its subject's two keys, and deletes the other.
    private static func changes(_ order: Order) -> [QueueChange] {
        let octets = OrderFact(order).octets
        return zip(keys(order.subject), [false, true]).map { key, isGranted in
            .note(key: key, value: isGranted == order.isByGrantedKey ? octets : nil)
        }
    }

    /// The store keys for an order signed with the first operator key, and with an additional one.
    private static func keys(_ subject: Order.Subject) -> [[UInt8]] {
        [orderKey, grantedOrderKey].map { $0 + OrderFact.octets(of: subject) }
    }

    private static func change(_ introduction: Introduction) -> QueueChange {
        .note(key: introductionKey + introduction.node.octets, value: introduction.octets)
    }

    private static func change(_ node: NodeID, evicted number: UInt64) -> QueueChange {
        .note(key: evictionKey + node.octets, value: number.bigEndianOctets)
    }

    private static func number(_ octets: [UInt8]) -> UInt64? {
        octets.count == 8 ? UInt64(bigEndian: octets) : nil
    }
}
