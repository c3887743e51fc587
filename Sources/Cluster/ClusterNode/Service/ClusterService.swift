package import ClusterSharing
import Cryptography
import FilterKnowledge
import GossipTransport
import HandoverProtocol
package import HostSystem
package import MailValues
package import Membership
import QueueEngine
import ReplicatedFacts
import Telemetry
import Timers

/// Manages this node's membership in at most one cluster.
///
/// It passes the driver's output to the values in `Member`, and performs their actions on the store, the
/// driver and the host. Orders and admissions give the same state in any sequence, so other events may run
/// while it waits for the disk.
package actor ClusterService {
    package struct Settings: Sendable {
        /// The directory of the key files.
        package var folder: String
        /// The address that other members connect to. If nil, the local address used for joining.
        package var address: IPAddress?
        /// The first of five ports.
        package var port: UInt16
        /// Unique in the cluster.
        package var name: String
        package var start = StartInquiry.Settings()

        package init(folder: String, address: IPAddress?, port: UInt16, name: String) {
            self.folder = folder
            self.address = address
            self.port = port
            self.name = name
        }
    }

    /// The state of one membership.
    struct Member: Sendable {
        let identity: Ed25519PrivateKey
        let driver: ClusterDriver
        var book: AdmissionBook
        var directory: MemberDirectory
        var orders: OrderBook
        var orderEffects: OrderEffects
        var history: MemberHistory
        var rotation: KeyRotation
        var clones = CloneWatch()
        var announcements = Announcements()
        var introductions = UpdateThrottle<MemberFact>()
        /// The newest link key that this node listens with. The join port uses it.
        var newestKey: LinkKey
        /// The last addresses and keys of evicted members.
        var evictedLinks: [NodeID: Introduction] = [:]
        /// This node's previous address, until a member has answered at the new one.
        var formerPlace: LinkContact?
        /// What each member's version supports.
        var abilities: [NodeID: MemberFact.Abilities] = [:]
        /// An endpoint that could not be bound again.
        var unboundEndpoint: String?
        var joinPort: (port: UInt16, until: Timestamp, key: LinkKey)?
        /// The expiry of the join tokens that were issued before this start.
        var tokenExpiry: Timestamp?
        /// The operator has issued a replacement token, so the join port stays open.
        var expectsReplacements = false
        var consent = ReplacementConsent()
        /// When each member's host last refused a connection.
        var refusedAt: [NodeID: Uptime] = [:]
        /// The last result of `cluster.lookup` for each silent member.
        var lookups: [NodeID: [IPAddress]] = [:]
        /// As last reported to the host.
        var availability: [NodeID: MemberAvailability] = [:]
        /// As the driver last reported them.
        var states: [NodeID: MemberState] = [:]
        /// For each member that this node reaches on a detour, the member in the middle.
        var detours: [NodeID: NodeID] = [:]
        /// The driver has stopped.
        var hasEnded = false
        var linked = LinkWatch()
        /// Members that have never accepted this node's key.
        var unaware: Set<NodeID> = []
        /// How often each member has refused that key in a row.
        var keyRefusals: [NodeID: Int] = [:]
        /// While a member is missing: the transport's count of unknown keys a second ago.
        var unknownKeysSeen: UInt64?
        /// Members whose link for handovers has failed.
        var withoutBulk: Set<NodeID> = []
        /// The number of events about each member in this minute.
        var lines: [NodeID: Int] = [:]
        /// The transport's count of refused connections when it was last logged.
        var unknownPeersLogged = (count: UInt64(0), at: ContinuousClock.now - .seconds(60))

        var me: NodeID { identity.node }
        var isWitness: Bool { book.isWitness(me) }
        var isCloneSeen: Bool { clones.isOwnCloneSeen }
        /// Members that have left. Their names are free.
        var gone: Set<NodeID> { Set(availability.filter { $0.value == .left }.keys) }
        /// The other members that have not left.
        var others: Set<NodeID> { book.members.subtracting(gone).subtracting([me]) }
        var unconfirmed: Set<NodeID> { rotation.unconfirmed(among: others) }
        var orderChecks: OrderChecks { OrderChecks(others: others, abilities: abilities) }

        func sharesMail(with node: NodeID) -> Bool { !isWitness && !book.isWitness(node) }

        /// The link for handovers connects on demand, so it counts as working until it fails.
        func reachesDirectly(_ node: NodeID) -> Bool { linked.contains(node) && !withoutBulk.contains(node) }

        func reaches(_ node: NodeID) -> Bool { reachesDirectly(node) || detours[node] != nil }
    }

    let settings: Settings
    package let store: ClusterStore
    /// The filter's access to the other members. It also works before `start` and outside a cluster.
    package nonisolated let sharing: SharedCluster
    let keys: ClusterKeys
    let membershipFile: MembershipFile
    private(set) weak var host: (any ClusterHost)?
    let clock = SharedKnowledge.systemClock()
    var member: Member?
    private(set) var participation: Participation
    /// Whether the node is drained. It announces this at each start.
    var isDrained = false
    /// The node was a member, but has started with a store that has no membership.
    private(set) var isMembershipMissing = false
    /// A cluster is being founded or joined.
    var isEntering = false
    /// Refused orders, admissions and tokens since the process started. The driver counts the rest.
    package var refusals = ClusterRefusals()
    /// The catch-ups that the driver has not ended yet, by number.
    var catchUps: (lastNumber: Int, open: [Int: Latch]) = (0, [:])
    private var running: Task<Void, Never>?

    package init(_ settings: Settings, store: ClusterStore) {
        self.settings = settings
        self.store = store
        participation = Participation(patience: settings.start.patience)
        keys = ClusterKeys(folder: settings.folder)
        membershipFile = MembershipFile(folder: settings.folder)
        sharing = SharedCluster(
            alone: SharedCluster.Roster(id: SharedKnowledge.nobody, name: settings.name), store: store.store,
            lane: store.lane, clock: { WallClock.now() }, orderClock: WallClock.trustedNow)
    }

    /// Call it before `start`.
    package func attach(_ host: any ClusterHost) {
        self.host = host
        answerConsentCalls()
        answerReachCalls()
        answerConfirmationCalls()
    }

    // MARK: Start and end

    /// Continues the stored membership, if there is one.
    package func start(_ content: ClusterStore.Content?) async throws(NodeError) {
        if let failure = sharing.tables.loadFailure {
            record("shared-tables", fields: [("failed", "\(failure)")])
        }
        guard let content else {
            isMembershipMissing = membershipFile.exists
            if isMembershipMissing { record("membership-missing") }
            return handle(.loaded(.noCluster))
        }
        let identity = try? keys.identity()
        if let identity, content.isForeign(to: identity.node) {
            // The stored membership belongs to another node key.
            if let failure = await store.forget() { throw NodeError("the store: \(failure)") }
            record("another-key")
            membershipFile.remove()
            return handle(.loaded(.noCluster))
        }
        guard !content.hasLeft else { return handle(.loaded(.left)) }
        // The members may have refused this node's key without sending the eviction order.
        if content.isTurnedAway || identity.map({ content.book.isEvicted($0.node) }) == true {
            return handle(.loaded(.evicted))
        }
        try await begin(content, address: settings.address)
    }

    /// Stops without notifying the members.
    package func stop() async {
        member?.driver.stop()
        await running?.value
        await sharing.tables.flush()
    }

    /// `isAdmittedNow`: a member has just let this node in, or it founds the cluster.
    func begin(
        _ content: ClusterStore.Content, address: IPAddress?, isAdmittedNow: Bool = false
    ) async throws(NodeError) {
        // An earlier membership gives its ports back first.
        await stop()
        let identity: Ed25519PrivateKey
        let pair: LinkKeyPair
        var next: LinkKeyPair?
        do {
            identity = try keys.identity()
            pair = try keys.link()
            next = try keys.next()
        } catch { throw .part("cluster", error) }
        handle(.entering)
        member = nil
        var book = content.book
        var directory = MemberDirectory(cluster: book.cluster)
        for admission in book.all { _ = directory.take(admission.introduction) }
        for introduction in content.introductions where book.isMember(introduction.node) {
            _ = directory.take(introduction)
        }
        let own = directory.introduction(of: identity.node)
        if let begun = next, let own, own.link.linkKey != begun.key.octets {
            // The process ended before it announced this key.
            do throws(KeyStoreError) { try keys.abandon() } catch { throw .part("cluster", error) }
            next = nil
        }
        guard let address = address ?? own?.contact?.address else {
            throw NodeError("the node is in a cluster but has no address: set cluster.address")
        }
        let (outputs, outputInbox) = AsyncStream.makeStream(of: ClusterDriver.Output.self)
        let ports = ports(of: pair, own)
        let moved = await move(to: address, own, in: &directory)
        let formerPlace = content.formerPlace ?? (moved == nil ? nil : own?.contact)
        if moved != nil, content.formerPlace == nil, let own { _ = await store.formerPlace(own) }
        var orders = OrderBook(cluster: book.cluster, operatorKey: book.operatorKey)
        let now = WallClock.now()
        for order in content.orders { _ = orders.take(order, now: now) }
        _ = orders.takeDropped()
        // Delete the orders that the book has dropped.
        let subjects = Set(orders.known.map(\.subject))
        await store.forget(content.orders.filter { !subjects.contains($0.subject) })
        book.removedOperators = orders.removedOperators
        let driver = try driver(
            content, orders, directory.introduction(of: identity.node)?.contact, identity: identity,
            pair: pair,
            address: address, ports: ports, tell: outputInbox)
        var newest = pair.key
        if let next, await listen(under: next, besides: ports, by: driver) != nil { newest = next.key }
        member = Member(
            identity: identity, driver: driver, book: book, directory: directory, orders: orders,
            orderEffects: OrderEffects(me: identity.node), history: content.history,
            rotation: KeyRotation(serial: own?.link.serial ?? 1, isInProgress: next != nil), newestKey: newest
        )
        for node in book.members where node != identity.node { member?.linked.expect(node, now: now) }
        member?.formerPlace = formerPlace
        member?.evictedLinks = content.evictedLinks
        member?.unaware = content.unaware
        member?.abilities = content.abilities
        member?.expectsReplacements = orders.known.contains { $0.subject.kind == .replacementToken }
        participation.isWitness = book.isWitness(identity.node)
        let isAlone = book.members.subtracting(content.history.absent).isSubset(of: [identity.node])
        handle(.began(needsAnswer: !isAdmittedNow && !isAlone))
        member?.tokenExpiry = content.joinPortUntil
        if let moved { record("moved", fields: [("to", Self.place(moved))]) }
        await host?.startHandover(as: identity.node, over: driver.transport)
        running = Task { [weak self] in
            async let end = driver.run()
            async let consumed: Void = self?.consume(outputs) ?? ()
            let clock = Task { [weak self] in await self?.runTimer() }
            let progress = Task { [weak self] in await self?.recordProgress(from: content.progress, driver) }
            let why = await end
            clock.cancel()
            progress.cancel()
            await progress.value
            outputInbox.finish()
            await consumed
            await self?.ended(why)
        }
        await handle(orders: .loaded(member.map { Array($0.orders.known) } ?? []))
        updateDriver()
        // The node has delivered alone so far, so it does not wait for the end of its start.
        if isAdmittedNow { host?.catchUp() }
    }

    /// Stores a changed address or port from the configuration. Returns nil if nothing has changed.
    private func move(
        to address: IPAddress, _ own: Introduction?, in directory: inout MemberDirectory
    ) async -> LinkContact? {
        guard let own else { return nil }
        let ports = newestPorts(own)
        let place = LinkContact(address: address, controlPort: ports.control, bulkPort: ports.bulk)
        let introduction = Introduction(link: own.link, contact: place)
        guard directory.take(introduction) else { return nil }
        // If the write fails, the address is still announced, and the next start stores it.
        _ = await store.introduce(introduction)
        return own.contact == nil ? nil : place
    }

    private func driver(
        _ content: ClusterStore.Content, _ orders: OrderBook, _ contact: LinkContact?,
        identity: Ed25519PrivateKey, pair: LinkKeyPair, address: IPAddress, ports: BoundPorts,
        tell: AsyncStream<ClusterDriver.Output>.Continuation
    ) throws(NodeError) -> ClusterDriver {
        var transport = TransportSettings(bindAddress: address)
        (transport.controlPort, transport.bulkPort) = (ports.control, ports.bulk)
        transport.threads = Cores.usable.linkThreads
        var settings = ClusterDriver.Settings(
            cluster: content.book.cluster, key: identity, stored: content.incarnation, members: [],
            transport: transport)
        settings.members = content.book.all.map {
            ClusterMember(
                node: $0.node, address: nil, linkKeys: [], incarnation: content.seen[$0.node] ?? 0)
        }
        settings.progress = content.progress
        settings.facts = FactCatalog.table
        settings.statements = StatementBook(orders: orders, admissions: content.book)
        settings.start = self.settings.start
        settings.start.contact = contact
        settings.start.absent = content.history.absent
        settings.start.unaware = content.unaware
        let store = store
        do throws(TransportError) {
            return try ClusterDriver(
                settings, linkKey: pair,
                callbacks: ClusterDriver.Callbacks(
                    persist: { incarnation in
                        await store.persist(incarnation: incarnation).map(\.description)
                    }, hold: { [weak host] in host?.holdQueueAtNextStart() }, tell: { tell.yield($0) },
                    bulk: { [weak host, sharing] frame in
                        if frame.octets.first == CallFrame.marker {
                            sharing.receive(frame.octets, from: frame.peer, age: frame.age)
                        } else if sharing.sharesMail(with: frame.peer) {
                            host?.receive(frame)
                        }
                    }))
        } catch {
            throw NodeError(
                "cluster: cannot listen at \(address), ports \(ports.control) and \(ports.bulk): \(error)")
        }
    }

    private func ended(_ end: ClusterEnd) async {
        member?.hasEnded = true
        sharing.endMembership()
        endCatchUps()
        // Store first: a late write could mark a node as evicted that has already joined again.
        if end == .evicted { _ = await store.turnedAway() }
        handle(.ended(end))
    }

    var hostLoad: MemberLoad { host?.load ?? MemberLoad() }
    var condition: Participation.Condition? { participation.condition }
    /// Whether the node can found or join a cluster.
    package var isOut: Bool { participation.isOut && !isEntering }
    package var hasLeft: Bool { participation.hasLeft }

    func handle(_ event: Participation.Event) {
        switch event {
        case .began:
            isMembershipMissing = false
            membershipFile.create()
        case .left, .departed: membershipFile.remove()
        default: break
        }
        for action in participation.handle(event) {
            switch action {
            case .mayDeliver(let isAllowed): host?.allowDelivery(isAllowed)
            case .intake(let obstacle): host?.refuseMail(because: obstacle)
            case .record(let condition): record("condition", fields: [("condition", "\(condition)")])
            case .exit: host?.exitAsClone(message: exitMessage)
            }
        }
    }

    // MARK: Members

    /// Hands the members as they are now to the driver.
    func updateDriver() {
        guard let member else { return }
        let all = member.book.members.map { node -> ClusterMember in
            let address = member.directory.introduction(of: node).flatMap(Self.address(of:))
            let keys = member.directory.keys.accepted(of: node).compactMap { LinkKey(octets: $0) }
            return ClusterMember(
                node: node, address: address, linkKeys: Set(keys), incarnation: member.history.seen[node] ?? 0
            )
        }
        member.driver.setEvictions(Self.evictions(member))
        member.driver.setMembers(all)
        updateRoster()
    }

    private static func evictions(_ member: Member) -> [NodeID: (proof: Statement, address: PeerAddress)] {
        member.evictedLinks.compactMapValues { link in
            guard member.book.isEvicted(link.node), let address = Self.address(of: link) else { return nil }
            let successor = member.book.successors.values.first {
                $0.succession?.predecessors.contains(link.node) == true
            }
            let order = member.orders.order(Order.Subject(.eviction, link.node.octets), now: WallClock.now())
            // An order may belong to an earlier membership of that node.
            if let order, order.number == member.book.eviction(of: link.node) {
                return (.order(order), address)
            }
            return successor.map { (.admission($0), address) }
        }
    }

    private static func address(of introduction: Introduction) -> PeerAddress? {
        guard let contact = introduction.contact, let key = LinkKey(octets: introduction.link.linkKey) else {
            return nil
        }
        return PeerAddress(
            address: contact.address, controlPort: contact.controlPort, bulkPort: contact.bulkPort, key: key)
    }

    /// Publishes this node's address and keys, and which keys of other members it has stored.
    func introduce() {
        guard let member, let own = member.directory.introduction(of: member.me) else { return }
        var confirmed: [NodeID: UInt64] = [:]
        for node in member.book.members where node != member.me {
            confirmed[node] = member.directory.introduction(of: node)?.link.serial
        }
        var fact = MemberFact(own, confirmed: confirmed, oldestSerial: member.rotation.oldestSerial)
        fact.abilities = .ours
        fact.clones = member.clones.seenHere
        member.driver.publish(fact, about: MemberLoad.Myself())
    }

    /// Logs at most `linesMost` events a minute about one member.
    func recordLimited(
        _ action: String, of node: NodeID, fields: [(name: StaticString, value: String)] = []
    ) {
        let lines = (member?.lines[node] ?? 0) + 1
        member?.lines[node] = lines
        guard lines <= Self.linesMost else { return }
        record(
            action, node: node,
            fields: fields + (lines == Self.linesMost ? [("more", "left out for a while")] : []))
    }

    static let linesMost = 60

    private static let numberNames: [String: StaticString] = [
        "number": "order_number", "serial": "key_serial", "seconds": "open_seconds", "count": "refusal_count",
        "refused": "refusal_count",
    ]

    package func record(
        _ action: String, node: NodeID? = nil, fields: [(name: StaticString, value: String)] = []
    ) {
        var event = Event(.cluster, at: WallClock.now())
        event.add("action", action)
        if let node { event.add("node", name(of: node)) }
        for field in fields {
            event.add(field.name, field.value)
            // The text fields stay for compatibility with version 0.1.0.
            if let name = Self.numberNames["\(field.name)"], let number = Int64(field.value) {
                event.add(name, .number(number))
            }
        }
        host?.log(event)
    }

    package func name(of node: NodeID) -> String {
        member.flatMap { $0.book.names(departed: $0.gone)[node] } ?? String(node.hex.prefix(12))
    }

    /// The member that an operator means by a name or the beginning of an id.
    package func node(called text: String) -> NodeID? {
        guard let book = member?.book else { return nil }
        if let named = book.member(named: text.lowercased(), departed: member?.gone ?? []) { return named }
        let matching = book.members.filter { $0.hex.hasPrefix(text.lowercased()) }
        return text.utf8.count >= 4 && matching.count == 1 ? matching.first : nil
    }
}

extension ClusterStore.Content {
    fileprivate var history: MemberHistory { MemberHistory(seen: seen, departed: departed) }
}
