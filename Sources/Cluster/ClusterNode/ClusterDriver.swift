package import Cryptography
import FilterKnowledge
package import GossipTransport
import HostSystem
package import MailValues
package import Membership
package import ReplicatedFacts
import Threads

/// Runs `ClusterMachine` with real links, a real clock and the store.
///
/// One loop handles the events in order, and performs all actions of an event before the next one. So a sync
/// that must precede a frame is complete when the frame is sent.
package actor ClusterDriver: FactPublisher {
    package struct Settings: Sendable {
        package var cluster: ClusterID
        /// This node's identity.
        package var key: Ed25519PrivateKey
        /// The incarnation that the store has; 0: none.
        package var stored: UInt64
        /// The stored members, including this node.
        package var members: [ClusterMember]
        package var transport: TransportSettings
        /// The kinds of facts that are carried; nil: none.
        package var facts: FactTable?
        /// The stored orders and admissions. If nil, they are not compared with those of other members.
        package var statements: StatementBook?
        package var progress = ProgressBook()
        package var gossip = GossipSettings()
        package var detector = DetectorSettings()
        package var start = StartInquiry.Settings()

        package init(
            cluster: ClusterID, key: Ed25519PrivateKey, stored: UInt64, members: [ClusterMember],
            transport: TransportSettings
        ) {
            self.cluster = cluster
            self.key = key
            self.stored = stored
            self.members = members
            self.transport = transport
        }
    }

    /// What the driver passes on, in order.
    package enum Output: Sendable, Equatable {
        /// An action that the driver does not perform itself.
        case action(ClusterAction)
        /// Any event of the transport except frames.
        case link(LinkEvent)
        /// The members' answers allow this node to accept mail. Sent once in each start.
        case answered
        /// A member has sent invalid input `count` times since the last report.
        case refused(NodeID, reason: String, count: UInt64)
    }

    /// What the driver needs from the rest of the node.
    package struct Callbacks: Sendable {
        /// Syncs the incarnation to disk. Returns the error, if any.
        package var persist: @Sendable (_ incarnation: UInt64) async -> String?
        /// Called when a restore is detected: holds the queue from the next start on. Returns the error, if
        /// any.
        package var hold: @Sendable () async -> String?
        package var tell: @Sendable (Output) -> Void
        /// Receives a frame of the bulk channel on the transport's thread. It must not block.
        package var bulk: @Sendable (LinkFrame) -> Void

        package init(
            persist: @escaping @Sendable (_ incarnation: UInt64) async -> String?,
            hold: @escaping @Sendable () async -> String? = { nil },
            tell: @escaping @Sendable (Output) -> Void,
            bulk: @escaping @Sendable (LinkFrame) -> Void = { _ in }
        ) {
            self.persist = persist
            self.hold = hold
            self.tell = tell
            self.bulk = bulk
        }
    }

    private enum Input: Sendable {
        case link(LinkEvent)
        /// Frames are waiting in the queue.
        case frames
        case tick
        case members([ClusterMember])
        case declare(MemberState, within: Duration?)
        case recall([Claim])
        case progressed(count: UInt64)
        case catchUp(number: Int)
        case change(Change)
    }

    /// A call into the machine, made in order with the other inputs.
    private typealias Change =
        @Sendable (inout ClusterMachine, ClockReading, inout [ClusterAction]) -> Void

    /// How long frames are read before other inputs get their turn.
    private static let framesLongest: Duration = .milliseconds(5)
    private static let inputsAtOnce = 8

    package nonisolated let transport: GossipTransport
    /// On the shared pool the driver would wait behind other work, and a late failure detector reports running nodes
    /// as dead.
    private nonisolated let executor: ThreadExecutor
    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
    private let callbacks: Callbacks
    private let inputs: AsyncStream<Input>
    private let inbox: AsyncStream<Input>.Continuation
    private let queue: FrameQueue
    private let began = ContinuousClock.now
    private var machine: ClusterMachine
    private var members: [NodeID: ClusterMember] = [:]
    private var redirections: [NodeID: (from: IPAddress, to: IPAddress)] = [:]
    private var actions: [ClusterAction] = []
    private var random = SystemRandomNumberGenerator()
    private var timer: Uptime?
    private var end: ClusterEnd?
    /// Whether `Output.answered` was sent.
    private var isAnswerReported = false
    private var counted = ClusterRefusals()
    private var refusalLog = RefusalLog()

    /// Binds the ports. No member can connect before `run`.
    package init(_ settings: Settings, linkKey: LinkKeyPair, callbacks: Callbacks) throws(TransportError) {
        let (inputs, inbox) = AsyncStream.makeStream(of: Input.self)
        let queue = FrameQueue()
        transport = try GossipTransport(settings.transport, linkKey: linkKey) { event in
            // Handovers and calls bypass the machine, so that probes do not queue behind them.
            if case .frame(let frame) = event, frame.channel == .bulk {
                callbacks.bulk(frame)
                return
            }
            // Only frames can be dropped, so a flood cannot displace the eviction that ends it.
            if case .frame(let frame) = event {
                if queue.put(frame) { inbox.yield(.frames) }
                return
            }
            inbox.yield(.link(event))
        }
        executor = ThreadExecutor(name: "cluster")
        self.inputs = inputs
        self.inbox = inbox
        self.queue = queue
        self.callbacks = callbacks
        inbox.yield(.members(settings.members))
        machine = ClusterMachine(
            cluster: settings.cluster, key: settings.key, stored: settings.stored,
            nonce: .random(in: 1 ... .max),
            admitted: Dictionary(settings.members.map { ($0.node, $0.incarnation) }) { first, _ in first },
            facts: settings.facts, statements: settings.statements, progress: settings.progress,
            gossipSettings: settings.gossip,
            settings: settings.detector,
            startSettings: settings.start, now: .start)
    }

    deinit { executor.stop() }

    // MARK: Queries

    /// The state of a member or of this node; nil if it is not admitted.
    package func state(of node: NodeID) -> MemberState? { machine.state(of: node) }

    /// The current claim about each other member.
    package var claims: [Claim] { machine.detector?.claims ?? [] }

    /// Each member's fact about a subject.
    package func said<F: Fact>(_ kind: F.Type, about subject: F.Subject) -> [Said<F>] {
        machine.gossip?.replica.said(kind, about: subject, now: now.uptime) ?? []
    }

    /// All facts of a kind, except those that cannot be decoded.
    package func all<F: Fact>(
        _ kind: F.Type
    ) -> [(origin: NodeID, subject: F.Subject, value: F, age: Duration)] {
        guard let gossip = machine.gossip else { return [] }
        return gossip.replica.statements(of: F.description.kind, now: now.uptime).compactMap { said in
            guard let octets = said.record.value, let value = F(octets: octets),
                let subject = F.subject(said.record.key.subject)
            else { return nil }
            return (said.origin, subject, value, .milliseconds(said.age))
        }
    }

    /// The version up to which this node has a member's facts.
    package func mark(of node: NodeID) -> Version? { machine.gossip?.replica.marks[node] }

    /// The state of the start; nil once the node has its incarnation.
    package var start: StartInquiry? { machine.start }

    /// Whether the node is starting, and can connect to members but gets no replies.
    package var isDeaf: Bool { machine.start?.isDeaf ?? false }

    /// The newest progress mark of each other member.
    package var progressMarks: [NodeID: ProgressMark] { machine.progress.newest }

    package var incarnation: UInt64 { machine.sender.incarnation }

    /// The version of this node's fact about a subject.
    func version<F: Fact>(_ kind: F.Type, about subject: F.Subject) -> Version? {
        machine.gossip?.replica.version(of: F.key(subject), by: machine.node)
    }

    /// The members that have not confirmed this node's fact about a subject.
    package func lacking<F: Fact>(
        _ kind: F.Type, about subject: F.Subject, among nodes: Set<NodeID>
    ) -> Set<NodeID> {
        machine.lacking(F.key(subject), among: nodes)
    }

    package var refusals: ClusterRefusals {
        var refusals = counted
        refusals.overflow = queue.dropped
        return refusals
    }

    // MARK: Commands

    /// Sets the members, including this node. A missing one counts as evicted.
    package nonisolated func setMembers(_ members: [ClusterMember]) { inbox.yield(.members(members)) }

    /// The eviction orders that evicted nodes get when they try to connect.
    package nonisolated func setEvictions(_ evictions: [NodeID: (proof: Statement, address: PeerAddress)]) {
        inbox.yield(
            .change { [transport] machine, _, _ in
                let notices = evictions.map { node, eviction in
                    let frame = machine.frame(
                        .statements(StatementMessage(statements: [eviction.proof])))
                    return Notice(frame.octets, for: node, at: eviction.address)
                }
                transport.setNotices(notices)
            })
    }

    /// Sets the state that this node announces.
    package nonisolated func declare(_ state: MemberState, within: Duration? = nil) {
        inbox.yield(.declare(state, within: within))
    }

    /// Loads the stored claims of members that have left.
    package nonisolated func recall(_ claims: [Claim]) { inbox.yield(.recall(claims)) }

    /// Sends the members a progress mark. The store must have synced `count` before.
    package nonisolated func progressed(count: UInt64) { inbox.yield(.progressed(count: count)) }

    /// Fetches the orders that this node has missed. `ClusterAction.caughtUp` follows.
    nonisolated func catchUp(number: Int) { inbox.yield(.catchUp(number: number)) }

    /// Publishes a fact of this node. It is dropped if the node has reached the limit for its kind.
    package nonisolated func publish<F: Fact>(_ fact: F, about subject: F.Subject, lifetime: Duration? = nil)
    {
        inbox.yield(
            .change { machine, now, actions in
                try? machine.say(fact, about: subject, lifetime: lifetime, now: now, into: &actions)
            })
    }

    nonisolated func publish(_ updates: [FactUpdate], limiting limited: [FactKind]) {
        inbox.yield(
            .change { machine, now, actions in
                machine.publish(updates, limiting: limited, now: now, into: &actions)
            })
    }

    /// Adds a verified order or admission to those that members compare.
    package nonisolated func keep(_ statement: Statement) {
        inbox.yield(.change { machine, now, _ in machine.keep(statement, now: now) })
    }

    /// Adds verified orders, and stops publishing older ones about the same subjects, except about `published`.
    nonisolated func keep(_ orders: [Order], published: Order.Subject?) {
        inbox.yield(
            .change { machine, now, actions in
                for order in orders {
                    machine.keep(.order(order), now: now)
                    guard order.subject != published else { continue }
                    machine.withdraw(OrderFact.self, about: order.subject, now: now, into: &actions)
                }
            })
    }

    /// Sends orders to members at once, as a comparison would later. They must fit into one frame.
    nonisolated func send(_ batch: OrderBatch, to nodes: Set<NodeID>) {
        let message = StatementMessage(batch)
        inbox.yield(
            .change { _, _, actions in actions.append(.broadcast(.statements(message), to: nodes.sorted())) })
    }

    package nonisolated func withdraw<F: Fact>(_ kind: F.Type, about subject: F.Subject) {
        inbox.yield(
            .change { machine, now, actions in
                machine.withdraw(kind, about: subject, now: now, into: &actions)
            })
    }

    /// Asks members which of this node's facts they have.
    package nonisolated func ask(_ nodes: Set<NodeID>) {
        inbox.yield(.change { machine, _, actions in machine.ask(nodes.sorted(), into: &actions) })
    }

    /// Ignores each of these members' reports up to the given version.
    package nonisolated func setRevoked(_ revoked: [NodeID: Version]) {
        inbox.yield(
            .change { machine, now, actions in
                machine.setRevoked(revoked, now: now.uptime, into: &actions)
            })
    }

    /// Ends `run` without notifying the members. To leave, call `declare` first.
    package nonisolated func stop() { inbox.finish() }

    // MARK: Running

    /// Runs until `stop`, or until the membership ends.
    package func run() async -> ClusterEnd {
        // Without the preference, each wait for an input would pass through the shared pool.
        await withTaskExecutorPreference(executor) { await takeInputs() }
    }

    private func takeInputs() async -> ClusterEnd {
        var taken = 0
        var aside = ContinuousClock.now
        for await input in inputs {
            await take(input)
            if let end {
                finish()
                return end
            }
            arm()
            // Yield so that queries get through, but not after each input: most cost less than a yield. The
            // time limit covers a frame with thousands of signatures, which takes half a second.
            taken += 1
            if taken.isMultiple(of: Self.inputsAtOnce) || ContinuousClock.now - aside > Self.framesLongest {
                await Task.yield()
                aside = ContinuousClock.now
            }
        }
        finish()
        return .stopped
    }

    private func finish() {
        inbox.finish()
        transport.shutdown()
    }

    private var now: ClockReading {
        ClockReading(
            uptime: Uptime(milliseconds: (ContinuousClock.now - began).wholeMilliseconds),
            wall: WallClock.trustedNow())
    }

    /// Keeps one timer for the machine's next deadline.
    private func arm() {
        let wake = machine.wake
        guard wake != timer else { return }
        timer = wake
        executor.setTimer(until: began + .milliseconds(wake.milliseconds)) { [inbox] in inbox.yield(.tick) }
    }

    private func take(_ input: Input) async {
        switch input {
        case .tick:
            timer = nil
            await handle(.tick)
        case .members(let members): await change(members)
        case .declare(let state, let within): await handle(.declare(state, within: within))
        case .recall(let claims): await handle(.recalled(claims))
        case .progressed(let count): await handle(.progressed(count: count))
        case .catchUp(let number): await handle(.catchUp(number: number))
        case .change(let change):
            change(&machine, now, &actions)
            await carryOut()
        case .link(let event): await take(event)
        case .frames: await takeFrames()
        }
    }

    private func takeFrames() async {
        let began = ContinuousClock.now
        var now = began
        while now - began < Self.framesLongest {
            guard let frame = queue.take() else { return }
            await take(frame)
            guard end == nil else { return }
            let ended = ContinuousClock.now
            queue.charge(frame.peer, ended - now)
            now = ended
        }
        inbox.yield(.frames)
    }

    private func take(_ event: LinkEvent) async {
        callbacks.tell(.link(event))
        switch event {
        case .up(let node, .control): await handle(.linkUp(node))
        case .down(let node, .control): await handle(.linkDown(node))
        case .refused(let node): await handle(.linkRefused(node))
        case .turnedAway(let node): await handle(.turnedAway(node))
        default: break
        }
    }

    private func take(_ link: LinkFrame) async {
        do {
            let frame = try Frame(decoding: link.octets)
            await handle(.frame(frame, from: link.peer, age: link.age))
        } catch .version(let version) {
            counted.otherVersion += 1
            tell(
                version > Frame.version ? "a frame of a newer version" : "a frame of an older version",
                of: link.peer)
        } catch {
            counted.malformed += 1
            tell("a frame that cannot be read", of: link.peer)
        }
    }

    private func tell(_ reason: String, of peer: NodeID) {
        guard let count = refusalLog.count(reason, of: peer, now: now.uptime) else { return }
        callbacks.tell(.refused(peer, reason: reason, count: count))
    }

    private func change(_ all: [ClusterMember]) async {
        let new = Dictionary(all.map { ($0.node, $0) }) { first, _ in first }
        for (node, member) in members {
            guard let still = new[node] else {
                transport.evict(node)
                queue.forget(node)
                continue
            }
            for key in member.linkKeys.subtracting(still.linkKeys) { transport.withdraw(key) }
        }
        for member in new.values where member.node != machine.node {
            for key in member.linkKeys.subtracting(members[member.node]?.linkKeys ?? []) {
                await transport.admit(key, for: member.node)
            }
        }
        members = new
        setPeers()
        await handle(.admitted(new.mapValues(\.incarnation)))
    }

    /// Tries a member at one of these addresses, until it announces another one.
    package func redirect(_ node: NodeID, to candidates: [IPAddress]) {
        guard let known = members[node]?.address?.address,
            let new = candidates.contains(known) ? known : candidates.first(where: { $0.isV4 == known.isV4 }),
            redirections[node]?.from != known || redirections[node]?.to != new
        else { return }
        redirections[node] = (known, new)
        setPeers()
    }

    private func setPeers() {
        var peers = members.filter { $0.key != machine.node }.compactMapValues(\.address)
        redirections = redirections.filter { peers[$0.key]?.address == $0.value.from }
        for (node, redirection) in redirections { peers[node]?.address = redirection.to }
        transport.setPeers(peers)
    }

    private func handle(_ event: ClusterMachine.Event) async {
        machine.handle(event, now: now, using: &random, into: &actions)
        await carryOut()
        guard !isAnswerReported else { return }
        isAnswerReported = machine.start?.isKnown ?? true
        if isAnswerReported { callbacks.tell(.answered) }
    }

    private func carryOut() async {
        let actions = actions
        self.actions.removeAll(keepingCapacity: true)
        // Hold before the new incarnation is stored. After that, a restart would not detect the restore and
        // would deliver duplicates.
        if actions.contains(where: \.isOfAnOldStore), let failure = await callbacks.hold() {
            end = .notStored(failure)
            return
        }
        for action in actions {
            await perform(action)
            guard end == nil else { return }
        }
    }

    private func perform(_ action: ClusterAction) async {
        switch action {
        case .send(let body, let peer):
            // If its queue is full, the transport drops and counts the frame. The protocol tolerates loss.
            _ = transport.send(machine.frame(body).octets, to: peer, on: .control)
        case .broadcast(let body, let peers):
            let octets = machine.frame(body).octets
            for peer in peers { _ = transport.send(octets, to: peer, on: .control) }
        // These are normal shortly after a member has restarted.
        case .factRefused(.outdated, _): break
        case .factRefused(let refusal, let bearer):
            counted.facts += 1
            tell(refusal.summary, of: bearer)
        case .statementRefused(let bearer):
            counted.orders += 1
            tell("an order or an admission that proves nothing", of: bearer)
        case .persist(let incarnation):
            if let failure = await callbacks.persist(incarnation) { end = .notStored(failure) }
        case .stopCloned: end = .cloned
        case .evicted: end = .evicted
        case .refused(let refusal, let peer):
            counted.count(refusal)
            tell(refusal.summary, of: peer)
        default: callbacks.tell(.action(action))
        }
    }
}

extension ClusterAction {
    fileprivate var isOfAnOldStore: Bool {
        if case .started(_, storeIsOld: true) = self { return true }
        if case .storeIsOld = self { return true }
        return false
    }
}

extension FrameRefusal {
    fileprivate var summary: String {
        switch self {
        case .otherCluster: "a frame of another cluster"
        case .otherName: "a frame under another's name"
        case .stranger: "a frame of one that is no member"
        case .ourselves: "a frame under our own name"
        }
    }
}

extension FactRefusal {
    fileprivate var summary: String {
        switch self {
        case .stranger: "a fact of one that is no member"
        case .signature: "a fact without its origin's signature"
        case .bent: "a fact that is not what its origin signed"
        case .outdated: "a fact of an earlier life of its origin"
        case .overBound: "more facts than one member may say"
        }
    }
}
