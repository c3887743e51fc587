package import Cryptography
package import MailValues
package import ReplicatedFacts

/// One node's cluster protocol: the start, failure detection, gossip, and the check of each frame's sender.
///
/// The node runs it with real links and time, the simulation with virtual ones. Frames arrive decoded, with
/// the owner of their link. Actions carry only a frame's body; `frame(_:)` adds the header.
package struct ClusterMachine: Sendable {
    package enum Event: Sendable {
        case tick
        /// `from` is the member to whom the link's key belongs, whatever the frame claims.
        case frame(Frame, from: NodeID, age: Duration)
        case linkUp(NodeID)
        case linkDown(NodeID)
        /// The member's host refuses the connection: the process is not running.
        case linkRefused(NodeID)
        /// The member refuses this node's key.
        case turnedAway(NodeID)
        /// The admitted set, with the last incarnation that the store knows of each (0: none).
        case admitted([NodeID: UInt64])
        case declare(MemberState, within: Duration?)
        /// The stored claims of members that have left. Send it after `started`.
        case recalled([Claim])
        /// The store has synced this progress count.
        case progressed(count: UInt64)
        /// The node may have missed orders. `ClusterAction.caughtUp` follows, with this number or a later one.
        case catchUp(number: Int)
    }

    package let cluster: ClusterID
    package var node: NodeID { key.node }
    private let key: Ed25519PrivateKey
    package let nonce: UInt64
    private let settings: DetectorSettings
    private let contact: LinkContact?
    private let contactUntil: Uptime
    private var nextContact = Uptime.start
    private let absent: Set<NodeID>
    /// While the node looks for its incarnation; from then on `detector` is there instead.
    private var inquiry: StartInquiry?
    /// Nil while the node has not found its incarnation.
    package private(set) var detector: Detector?
    /// Nil until this node has its incarnation, or if it has no fact table.
    package private(set) var gossip: Gossip?
    /// Compares orders and admissions with other members; nil without a statement book.
    package private(set) var exchange: StatementExchange?
    package private(set) var progress: ProgressBook
    private var ownMark: ProgressMark?
    /// The incarnation that wrote the store last; nil once the store is known to be an older copy.
    private var storedIncarnation: UInt64?
    private let table: FactTable?
    private let gossipSettings: GossipSettings
    private var arePeersNew = false
    private var revoked: [NodeID: Version] = [:]
    private var admitted: [NodeID: UInt64]
    private var linked: Set<NodeID> = []
    /// The last address of a possible clone of each member.
    private var otherPlaces: [NodeID: (nonce: UInt64, contact: LinkContact)] = [:]
    private var turnedAwayBy: Set<NodeID> = []
    /// Since when enough members refuse this node's key to suggest an eviction.
    private var turnedAwaySince: Uptime?
    /// How long refusals must last if no eviction order arrives. A restored member needs time to get this node's admission.
    package static let turnedAwayLeast: Duration = .seconds(20)
    /// † The refusal of a member that has never accepted this node's key proves no eviction.
    private var unaware: Set<NodeID>

    /// `key` is the node's identity; `stored` is the incarnation that the store has, 0 if none; `nonce` is drawn
    /// anew for each start. Without a table no facts are carried: for simulations of detection alone. `statements` are what the
    /// node believes already.
    package init(
        cluster: ClusterID, key: Ed25519PrivateKey, stored: UInt64, nonce: UInt64,
        admitted: [NodeID: UInt64], facts table: FactTable?, statements: StatementBook? = nil,
        statementSettings: StatementSettings = StatementSettings(), progress: ProgressBook = ProgressBook(),
        gossipSettings: GossipSettings = GossipSettings(), settings: DetectorSettings = DetectorSettings(),
        startSettings: StartInquiry.Settings = StartInquiry.Settings(), now: Uptime
    ) {
        self.cluster = cluster
        self.key = key
        self.table = table
        self.progress = progress
        storedIncarnation = stored
        exchange = statements.map { StatementExchange($0, settings: statementSettings) }
        self.gossipSettings = gossipSettings
        self.nonce = nonce
        self.settings = settings
        contact = startSettings.contact
        contactUntil = now + Self.contactLongest
        absent = startSettings.absent
        self.admitted = admitted
        let others = Set(admitted.keys).subtracting([key.node])
        unaware = startSettings.unaware
        inquiry = StartInquiry(stored: stored, others: others, settings: startSettings, now: now)
    }

    /// When `handle(.tick)` is wanted next.
    package var wake: Uptime {
        var wake = detector?.wake ?? inquiry?.wake ?? .start
        if detector != nil, let gossip { wake = min(wake, gossip.wakeUp) }
        guard let turnedAwaySince else { return wake }
        return min(wake, turnedAwaySince + Self.turnedAwayLeast)
    }

    /// What the cluster looks like from here; a node that starts knows nothing yet.
    package func state(of member: NodeID) -> MemberState? {
        guard let detector else { return admitted[member] == nil ? nil : .joining }
        return detector.state(of: member)
    }

    /// The state of the start; nil once the node has its incarnation.
    package var start: StartInquiry? { inquiry }

    package var sender: Sender {
        detector?.sender ?? Sender(node: node, incarnation: 0, nonce: nonce, state: .joining)
    }

    package func frame(_ body: Frame.Body) -> Frame { Frame(cluster: cluster, sender: sender, body: body) }

    package mutating func handle(
        _ event: Event, now clock: ClockReading, using random: inout some RandomNumberGenerator,
        into actions: inout [ClusterAction]
    ) {
        let now = clock.uptime
        switch event {
        case .tick:
            link(.tick, inquiry: .tick, now, &random, &actions)
            if let gossip, gossip.wakeUp <= now { gossipTick(clock, &random, &actions) }
            sayWhere(now, &actions)
            judgeTurningAway(now, &actions)
        case .frame(let frame, let peer, let age):
            if let refusal = refusal(of: frame, from: peer) {
                actions.append(.refused(refusal, from: peer))
            } else {
                turnedAwayBy.remove(peer)
                receive(frame, age: age + frame.age, clock, &random, &actions)
            }
        case .linkUp(let peer):
            linked.insert(peer)
            unaware.remove(peer)
            turnedAwayBy.remove(peer)
            arePeersNew = true
            gossip?.stir(now: now)
            returnMarks(to: peer, &actions)
            if let ownMark { actions.append(.send(.progress(ownMark), to: peer)) }
            link(.linkUp(peer), inquiry: .linkUp(peer), now, &random, &actions)
        case .linkDown(let peer):
            linked.remove(peer)
            exchange?.lose(peer)
            arePeersNew = true
            if detector == nil { inquire(.linkDown(peer), now, &random, &actions) }
        case .linkRefused(let peer):
            link(.linkRefused(peer), inquiry: .linkRefused(peer), now, &random, &actions)
        case .turnedAway(let peer) where unaware.contains(peer): break
        case .turnedAway(let peer):
            turnedAway(by: peer, now)
            if detector == nil { inquire(.turnedAway(peer), now, &random, &actions) }
        case .admitted(let all):
            admitted = all
            link(.admitted(all), inquiry: nil, now, &random, &actions)
            exchange?.forget { all[$0] == nil }
            progress.forget { all[$0] == nil }
            otherPlaces = otherPlaces.filter { all[$0.key] != nil }
            gossip?.setMembers(Set(all.keys), into: &actions)
            arePeersNew = true
        case .declare(let state, let within):
            if state == .left { detector?.signDeparture(with: key) }
            link(.declare(state, within: within), inquiry: nil, now, &random, &actions)
        case .recalled(let claims): link(.recalled(claims), inquiry: nil, now, &random, &actions)
        case .progressed(let count): announceProgress(count, &actions)
        case .catchUp(let number):
            let members = reached
            exchange?.beginCatchUp(number: number, with: members, now: clock)
            gossip?.stir(now: now)
            askForOrders(&actions)
        }
        if exchange?.catchUp != nil, gossip != nil {
            compare(clock, &actions)
            if let number = exchange?.endCatchUp(now: clock) { actions.append(.caughtUp(number: number)) }
        }
    }

    // MARK: Checking the sender

    private func refusal(of frame: Frame, from peer: NodeID) -> FrameRefusal? {
        if frame.cluster != cluster { return .otherCluster }
        if frame.sender.node != peer { return .otherName }
        if admitted[peer] == nil { return .stranger }
        if peer == node { return .ourselves }
        return nil
    }

    /// One member that was taken over, or that has an old list, must not make a node believe it was evicted.
    private mutating func turnedAway(by peer: NodeID, _ now: Uptime) {
        guard admitted[peer] != nil, turnedAwayBy.insert(peer).inserted else { return }
        if turnedAwayBy.count >= turningAwayLeast { turnedAwaySince = turnedAwaySince ?? now }
    }

    /// Two members, or the only one that has not left.
    private var turningAwayLeast: Int {
        let others = admitted.keys.count { other in
            other != node && (detector == nil ? !absent.contains(other) : state(of: other) != .left)
        }
        return max(1, min(2, others))
    }

    private mutating func judgeTurningAway(_ now: Uptime, _ actions: inout [ClusterAction]) {
        guard let since = turnedAwaySince else { return }
        guard turnedAwayBy.count >= turningAwayLeast else {
            turnedAwaySince = nil
            return
        }
        guard now >= since + Self.turnedAwayLeast else { return }
        // A compromised member and a new one that it misled can both refuse this node. So two working links
        // outweigh the refusals. After a real eviction, those links close too.
        guard linked.subtracting(turnedAwayBy).count < 2 else {
            turnedAwaySince = now
            return
        }
        turnedAwaySince = nil
        actions.append(.evicted)
    }

    // MARK: Phases

    private mutating func receive(
        _ frame: Frame, age: Duration, _ clock: ClockReading,
        _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) {
        let now = clock.uptime
        let peer = frame.sender.node
        if case .statements(let message) = frame.body { return hear(message, from: peer, clock, &actions) }
        if case .facts(let message) = frame.body {
            if let sums = message.statements { exchange?.hear(sums, from: peer, age: age, now: clock) }
            if case .summary = message { gossip?.statements = exchange?.sums(now: clock) }
            let first = actions.count
            gossip?.receive(message, from: peer, age: age, now: clock, into: &actions)
            for (origin, incarnation) in provenStarts(in: actions[first...]) {
                run(.proven(origin, incarnation: incarnation), now, &random, &actions)
            }
            return
        }
        if case .contact(let contact) = frame.body {
            if mayHaveMoved(frame.sender) {
                actions.append(.moved(peer, to: contact))
            } else {
                otherPlaces[peer] = (frame.sender.nonce, contact)
            }
        }
        if case .progress(let mark) = frame.body { return receive(mark, from: peer, &actions) }
        guard case .probing(let message) = frame.body else { return }
        // Links keep their order, so the marks arrive before the answer that lets the member start.
        if case .askLastSeen = message { returnMarks(to: peer, &actions) }
        guard detector == nil else {
            run(.received(message, from: frame.sender, age: age), now, &random, &actions)
            if case .askLastSeen = message { noteClone(frame.sender, &actions) }
            return
        }
        switch message {
        case .lastSeen(let seen): inquire(.answer(seen, from: peer), now, &random, &actions)
        case .askLastSeen:
            // All may be starting at once: what the store knows is an answer.
            let known = LastSeen(
                incarnation: admitted[peer] ?? 0, nonce: 0, refutation: 0, state: .joining, heardAgo: nil)
            actions.append(.send(.probing(.lastSeen(known)), to: peer))
        case .probe, .ack, .ask, .relayedAck, .nack, .rumours, .sync, .cloned: break
        }
    }

    /// Whether to accept a new address. It is refused while the member runs at the old one, and always from a
    /// known clone, so that a clone cannot take over the member's links.
    private func mayHaveMoved(_ sender: Sender) -> Bool {
        !linked.contains(sender.node) && state(of: sender.node)?.isPresent != true
            && detector?.isClone(sender) != true
    }

    /// Repeats this node's address if no replies arrive: the members may still send to a clone that has
    /// stopped. Only a process that was acknowledged before does this.
    private mutating func sayWhere(_ now: Uptime, _ actions: inout [ClusterAction]) {
        guard let contact, now >= nextContact else { return }
        nextContact = now + Self.contactInterval
        guard let detector, detector.wasAcknowledged, !linked.isEmpty,
            linked.allSatisfy({ peer in
                detector.heard(peer).map { now - $0 > Self.unheardLongest } ?? true
            })
        else { return }
        for peer in linked.sorted() { actions.append(.send(.contact(contact), to: peer)) }
    }

    /// Members that can be reached answer every few seconds, however many there are.
    private static let unheardLongest: Duration = .seconds(15)
    private static let contactInterval: Duration = .seconds(2)

    private func noteClone(_ sender: Sender, _ actions: inout [ClusterAction]) {
        guard detector?.isClone(sender) == true, state(of: sender.node)?.isPresent == true else { return }
        let place = otherPlaces[sender.node]
        actions.append(
            .cloneAsks(sender.node, at: place?.nonce == sender.nonce ? place?.contact : nil))
    }

    /// How long a starting node sends its address. One without replies for so long may be a clone, and must
    /// not take over when the member restarts.
    package static let contactLongest: Duration = .seconds(60)

    /// Hands the event to the machine of this phase.
    private mutating func link(
        _ event: Detector.Event, inquiry asked: StartInquiry.Event?, _ now: Uptime,
        _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) {
        if detector != nil {
            run(event, now, &random, &actions)
        } else if let asked {
            inquire(asked, now, &random, &actions)
        }
    }

    private mutating func inquire(
        _ event: StartInquiry.Event, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        for action in inquiry?.handle(event, now: now) ?? [] {
            switch action {
            case .ask(let peer):
                if let contact, now < contactUntil { actions.append(.send(.contact(contact), to: peer)) }
                actions.append(.send(.probing(.askLastSeen), to: peer))
            case .stopCloned: actions.append(.stopCloned)
            case .start(let incarnation, let isOld): start(incarnation, isOld, now, &random, &actions)
            }
        }
    }

    private mutating func start(
        _ incarnation: UInt64, _ storeIsOld: Bool, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        actions.append(.persist(incarnation: incarnation))
        actions.append(.started(incarnation: incarnation, storeIsOld: storeIsOld))
        inquiry = nil
        if storeIsOld { storedIncarnation = nil }
        detector = Detector(
            cluster: cluster, node: node, incarnation: incarnation, nonce: nonce, settings: settings,
            now: now)
        speak(as: incarnation, now, &actions)
        run(.admitted(admitted), now, &random, &actions)
        for peer in linked.sorted() { run(.linkUp(peer), now, &random, &actions) }
    }

    private mutating func run(
        _ event: Detector.Event, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        let first = actions.count
        detector?.handle(event, now: now, using: &random, into: &actions)
        for index in first..<actions.count {
            switch actions[index] {
            case .changed: arePeersNew = true
            case .storeIsOld(let seen), .overtaken(let seen): speak(as: seen + 1, now, &actions)
            default: break
            }
        }
    }
}

// MARK: Progress marks

extension ClusterMachine {
    private mutating func announceProgress(_ count: UInt64, _ actions: inout [ClusterAction]) {
        guard let incarnation = detector?.incarnation else { return }
        let mark = ProgressMark(incarnation: incarnation, count: count, by: key, in: cluster)
        ownMark = mark
        if !linked.isEmpty { actions.append(.broadcast(.progress(mark), to: linked.sorted())) }
    }

    private func returnMarks(to peer: NodeID, _ actions: inout [ClusterAction]) {
        for mark in progress.marks(of: peer) { actions.append(.send(.progress(mark), to: peer)) }
    }

    /// One member is enough to prove a restore, because it cannot forge this node's signature.
    private mutating func receive(_ mark: ProgressMark, from peer: NodeID, _ actions: inout [ClusterAction]) {
        if mark.node == peer { return progress.keep(mark) }
        guard mark.node == node, mark.incarnation == storedIncarnation, mark.count > progress.storedCount,
            mark.isSigned(in: cluster)
        else { return }
        storedIncarnation = nil
        inquiry?.isRestored = true
        if detector != nil { actions.append(.storeIsOld(seen: mark.incarnation)) }
    }
}

// MARK: Facts

extension ClusterMachine {
    /// Publishes a fact of this node.
    package mutating func say<F: Fact>(
        _ fact: F, about subject: F.Subject, lifetime: Duration? = nil, now: ClockReading,
        into actions: inout [ClusterAction]
    ) throws(FactWriteError) {
        tellPeers(now.uptime)
        try gossip?.say(fact, about: subject, lifetime: lifetime, now: now, into: &actions)
    }

    package mutating func publish(
        _ updates: [FactUpdate], limiting limited: [FactKind], now: ClockReading,
        into actions: inout [ClusterAction]
    ) {
        tellPeers(now.uptime)
        gossip?.publish(updates, limiting: limited, now: now, into: &actions)
    }

    /// Withdraws a fact of this node.
    package mutating func withdraw<F: Fact>(
        _ kind: F.Type, about subject: F.Subject, now: ClockReading, into actions: inout [ClusterAction]
    ) {
        tellPeers(now.uptime)
        gossip?.withdraw(kind, about: subject, now: now, into: &actions)
    }

    /// Asks members which of this node's facts they have.
    package mutating func ask(_ nodes: [NodeID], into actions: inout [ClusterAction]) {
        gossip?.ask(nodes, into: &actions)
    }

    /// The members that have not confirmed this node's fact with this key.
    package func lacking(_ key: FactKey, among nodes: Set<NodeID>) -> Set<NodeID> {
        guard let gossip, let version = gossip.replica.version(of: key, by: node) else { return nodes }
        return nodes.filter { gossip.known[$0].map { $0 < version } ?? true }
    }

    /// Ignores each of these members' reports up to the given version.
    package mutating func setRevoked(
        _ revoked: [NodeID: Version], now: Uptime, into actions: inout [ClusterAction]
    ) {
        self.revoked = revoked
        gossip?.setRevoked(revoked, now: now, into: &actions)
    }

    /// Starts gossip for a new incarnation. That voids this node's earlier facts, so the caller publishes
    /// them again.
    private mutating func speak(as incarnation: UInt64, _ now: Uptime, _ actions: inout [ClusterAction]) {
        guard let table else { return }
        var gossip = Gossip(
            cluster: cluster, key: key, incarnation: incarnation, table: table, settings: gossipSettings,
            now: now)
        gossip.setMembers(Set(admitted.keys), into: &actions)
        gossip.setRevoked(revoked, now: now, into: &actions)
        self.gossip = gossip
        arePeersNew = true
    }

    private mutating func gossipTick(
        _ clock: ClockReading, _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) {
        tellPeers(clock.uptime)
        if exchange?.isInDoubt == true { gossip?.stir(now: clock.uptime) }
        gossip?.statements = exchange?.sums(now: clock)
        gossip?.tick(now: clock, using: &random, into: &actions)
        askForOrders(&actions)
        compare(clock, &actions)
    }

    /// The answers carry the checksums of the members' orders. Members of version 0.2.0 send them with their next round.
    private func askForOrders(_ actions: inout [ClusterAction]) {
        if let members = exchange?.catchUp?.unheard { gossip?.ask(members.sorted(), into: &actions) }
    }

    private mutating func compare(_ clock: ClockReading, _ actions: inout [ClusterAction]) {
        for (peer, message) in exchange?.openings(now: clock) ?? [] {
            actions.append(.send(.statements(message), to: peer))
        }
    }

    /// Adds a verified order or admission to those that members compare.
    package mutating func keep(_ statement: Statement, now: ClockReading) {
        exchange?.keep(statement, now: now)
    }

    private mutating func hear(
        _ message: StatementMessage, from peer: NodeID, _ clock: ClockReading,
        _ actions: inout [ClusterAction]
    ) {
        if isOwnEviction(message, clock) { return actions.append(.evicted) }
        // A node without an incarnation does not reply.
        guard gossip != nil, let outcome = exchange?.receive(message, from: peer, now: clock) else { return }
        if !outcome.news.isEmpty { actions.append(.statements(outcome.news, bearer: peer)) }
        if outcome.refused > 0 { actions.append(.statementRefused(bearer: peer)) }
        if let reply = outcome.reply { actions.append(.send(.statements(reply), to: peer)) }
    }

    /// Whether a node that is starting has received a valid statement that evicts it. Later, such a statement takes the
    /// usual way.
    private func isOwnEviction(_ message: StatementMessage, _ clock: ClockReading) -> Bool {
        guard detector == nil, var book = exchange?.book, let statement = message.statements.first
        else { return false }
        _ = book.take(statement, now: clock.wall)
        return book.admissions.isEvicted(node)
    }

    /// The linked members that are not dead and have not left.
    private var reached: Set<NodeID> { linked.filter { state(of: $0) != .dead && state(of: $0) != .left } }

    /// Updates the gossip peers if they have changed.
    private mutating func tellPeers(_ now: Uptime) {
        guard arePeersNew, gossip != nil else { return }
        arePeersNew = false
        let members = reached
        gossip?.setPeers(members, now: now)
    }

    /// Members of which something signed was just learnt in an incarnation that the detector does not know yet.
    private func provenStarts(in actions: ArraySlice<ClusterAction>) -> [(NodeID, UInt64)] {
        guard let gossip, let detector else { return [] }
        var proven: [NodeID: UInt64] = [:]
        for case .facts(let changes) in actions {
            for case .said(let origin, _, _) in changes where proven[origin] == nil {
                guard let incarnation = gossip.replica.log(of: origin)?.incarnation,
                    detector.incarnation(of: origin).map({ $0 < incarnation }) ?? false
                else { continue }
                proven[origin] = incarnation
            }
        }
        return proven.sorted { $0.key < $1.key }
    }
}

/// Why a frame was not acted on. Its sender is not told.
package enum FrameRefusal: String, Sendable, Hashable, CaseIterable {
    case otherCluster
    /// Its sender is not the owner of the link.
    case otherName
    /// Not, or no longer, a member.
    case stranger
    /// Under our own name.
    case ourselves
}
