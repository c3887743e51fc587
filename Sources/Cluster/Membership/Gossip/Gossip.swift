package import Cryptography
package import MailValues
package import ReplicatedFacts

/// Spreads facts: signs and pushes this node's, verifies and applies those of others, and repairs gaps in
/// rounds.
///
/// No fact is applied before its origin's signature is verified.
package struct Gossip: Sendable {
    package struct Statistics: Sendable, Equatable {
        package var said = 0
        package var signed = 0
        package var taken = 0
        package var known = 0
        package var refused = 0
        package var rounds = 0

        package init() {}
    }

    package private(set) var replica: Replica
    package private(set) var statistics = Statistics()
    private let cluster: ClusterID
    private let key: Ed25519PrivateKey
    private let settings: GossipSettings
    private var verifier: FactVerifier
    /// The reachable members.
    private var peers: [NodeID] = []
    /// The peers still to be asked, the next one last. Asking all in turn limits how long one peer can hide a
    /// fact.
    private var turns: [NodeID] = []
    /// The checksums of this node's orders and admissions.
    package var statements: StatementSums?
    /// Our urgent statements that are not pushed yet, by counter.
    private var urgent: [(counter: UInt64, key: FactKey)] = []
    private var sealedLast: Uptime?
    private var roundNext: Uptime
    /// Rounds are more frequent until then, because links or orders have changed.
    private var stirredUntil: Uptime
    /// The same after new facts, unless all peers are informed.
    private var spreadingUntil = Uptime.start
    /// The peers to which this node has sent a round since the last new fact.
    private var informed: Set<NodeID> = []
    /// The checksum of the last digest sent.
    private var summaryShown: UInt64?
    private var turn = 0
    /// The version up to which each peer has confirmed this node's facts.
    package private(set) var known: [NodeID: Version] = [:]

    /// `key` is the node's identity, `incarnation` that of this start.
    package init(
        cluster: ClusterID, key: Ed25519PrivateKey, incarnation: UInt64, table: FactTable,
        settings: GossipSettings = GossipSettings(), now: Uptime
    ) {
        self.cluster = cluster
        self.key = key
        self.settings = settings
        replica = Replica(node: key.node, incarnation: incarnation, table: table)
        verifier = FactVerifier(cluster: cluster)
        roundNext = now
        stirredUntil = now + settings.stirredFor
    }

    /// When `tick` is wanted next.
    package var wakeUp: Uptime {
        guard !urgent.isEmpty, let sealedLast else { return roundNext }
        return min(roundNext, sealedLast + settings.sealInterval)
    }

    /// The number of signatures verified.
    package var signatureChecks: Int { verifier.checks }

    // MARK: The set of members

    /// Sets the members, and removes the facts of all other nodes.
    package mutating func setMembers(_ members: Set<NodeID>, into actions: inout [ClusterAction]) {
        var changes: [FactChange] = []
        replica.setMembers(members, into: &changes)
        peers.removeAll { !members.contains($0) }
        turns.removeAll { !members.contains($0) }
        known = known.filter { members.contains($0.key) }
        tell(changes, into: &actions)
    }

    /// Sets the reachable members.
    package mutating func setPeers(_ peers: Set<NodeID>, now: Uptime) {
        let before = Set(self.peers)
        self.peers = peers.filter { replica.isMember($0) }.sorted()
        turns.removeAll { !peers.contains($0) }
        // New and returning peers come first.
        let new = self.peers.filter { !before.contains($0) }
        turns += new
        if !new.isEmpty { stir(now: now) }
    }

    /// Makes rounds more frequent for a while.
    package mutating func stir(now: Uptime) {
        stirredUntil = now + settings.stirredFor
        roundNext = min(roundNext, now + settings.roundInterval)
    }

    /// As `stir`, but only until each peer has had a round. A busy node has new facts every second.
    private mutating func spread(now: Uptime) {
        informed.removeAll(keepingCapacity: true)
        spreadingUntil = now + settings.stirredFor
        roundNext = min(roundNext, now + settings.roundInterval)
    }

    /// Ignores each of these members' reports up to the given version. The highest version also covers future
    /// reports.
    package mutating func setRevoked(
        _ revoked: [NodeID: Version], now: Uptime, into actions: inout [ClusterAction]
    ) {
        var changes: [FactChange] = []
        replica.setRevoked(revoked, now: now, into: &changes)
        tell(changes, into: &actions)
    }

    /// Asks members for their digests. The answers update `known`, and missing facts are sent.
    package func ask(_ nodes: [NodeID], into actions: inout [ClusterAction]) {
        // A deliberately wrong checksum makes each member answer with its digest.
        if !nodes.isEmpty {
            actions.append(.broadcast(.facts(.summary(~replica.digest().summary)), to: nodes))
        }
    }

    private mutating func note(_ digest: FactDigest, of peer: NodeID) {
        guard let entry = digest.entries.first(where: { $0.origin == replica.node }) else { return }
        known[peer] = Version(incarnation: entry.incarnation, counter: entry.mark)
    }

    // MARK: Publishing

    /// Publishes a fact. It applies here at once, and is sent when its batch is signed.
    package mutating func say<F: Fact>(
        _ fact: F, about subject: F.Subject, lifetime: Duration? = nil, now: ClockReading,
        into actions: inout [ClusterAction]
    ) throws(FactWriteError) {
        var changes: [FactChange] = []
        try replica.say(fact, about: subject, lifetime: lifetime, now: now, into: &changes)
        said(F.key(subject), changes, now: now, into: &actions)
    }

    /// Withdraws a fact of this node.
    package mutating func withdraw<F: Fact>(
        _: F.Type, about subject: F.Subject, now: ClockReading, into actions: inout [ClusterAction]
    ) {
        var changes: [FactChange] = []
        replica.withdraw(F.key(subject), now: now, into: &changes)
        guard !changes.isEmpty else { return }
        said(F.key(subject), changes, now: now, into: &actions)
    }

    /// Publishes the updates that fit their kinds, then trims the `limited` kinds for members of older versions.
    package mutating func publish(
        _ updates: [FactUpdate], limiting limited: [FactKind], now: ClockReading,
        into actions: inout [ClusterAction]
    ) {
        var changes: [FactChange] = []
        for update in updates {
            let count = changes.count
            if update.lifetime > .zero {
                try? replica.say(
                    update.key, update.value, lifetime: update.lifetime, now: now, into: &changes)
            } else {
                replica.withdraw(update.key, now: now, into: &changes)
            }
            if changes.count > count { said(update.key, [], now: now, into: &actions) }
        }
        for kind in limited { replica.trimForOlderMembers(kind, now: now, into: &changes) }
        tell(changes, into: &actions)
    }

    private mutating func said(
        _ key: FactKey, _ changes: [FactChange], now: ClockReading, into actions: inout [ClusterAction]
    ) {
        statistics.said += 1
        spread(now: now.uptime)
        tell(changes, into: &actions)
        guard replica.table[key.kind]?.isUrgent == true,
            let version = replica.version(of: key, by: replica.node)
        else { return }
        urgent.append((version.counter, key))
        if now.uptime >= (sealedLast.map { $0 + settings.sealInterval } ?? now.uptime) {
            push(now: now.uptime, into: &actions)
        }
    }

    // MARK: Time

    /// To be called at `wakeUp`; earlier does no harm.
    package mutating func tick(
        now: ClockReading, using random: inout some RandomNumberGenerator, into actions: inout [ClusterAction]
    ) {
        let isSealDue = sealedLast.map { now.uptime >= $0 + settings.sealInterval } ?? true
        if !urgent.isEmpty, isSealDue { push(now: now.uptime, into: &actions) }
        guard now.uptime >= roundNext else { return }
        if turns.isEmpty { turns = peers.shuffled(using: &random) }
        let peer = turns.popLast()
        if let peer { informed.insert(peer) }
        let isSpreading = now.uptime < spreadingUntil && !informed.isSuperset(of: peers)
        let interval =
            isSpreading || now.uptime < stirredUntil ? settings.roundInterval : settings.quietInterval
        roundNext = max(roundNext + interval, now.uptime)
        var changes: [FactChange] = []
        replica.expire(now: now.uptime, into: &changes)
        tell(changes, into: &actions)
        seal(now: now.uptime)
        guard let peer else { return }
        statistics.rounds += 1
        turn = Int(random.next() & 0xFFFF)
        let digest = replica.digest()
        let summary = digest.summary
        // If nothing has changed, an eight-octet checksum is enough.
        let isQuiet = summary == summaryShown
        summaryShown = summary
        let message =
            isQuiet
            ? GossipMessage.summary(summary, statements: statements)
            : .digest(digest, asks: true, statements: statements)
        actions.append(.broadcast(.facts(message), to: [peer]))
    }

    private mutating func seal(now: Uptime) {
        while let unsealed = replica.unsealed(countLongest: FactSigning.batchCountLongest) {
            let (batch, paths) = FactSigning.close(
                unsealed, incarnation: replica.incarnation, cluster: cluster, key: key)
            replica.seal(unsealed, in: batch, paths: paths)
            statistics.signed += 1
            sealedLast = now
        }
    }

    private mutating func push(now: Uptime, into actions: inout [ClusterAction]) {
        seal(now: now)
        defer { urgent.removeAll(keepingCapacity: true) }
        guard !peers.isEmpty else { return }
        var frame: [TravellingFact] = []
        var octets = 0
        for (counter, key) in urgent {
            guard let fact = replica.own(counter, key: key, now: now) else { continue }  // superseded since
            frame.append(fact)
            octets += fact.record.sizeOctets + (fact.record.seal?.path.count ?? 0)
            guard octets >= settings.frameOctets else { continue }
            actions.append(.broadcast(.facts(.push(frame)), to: peers))
            (frame, octets) = ([], 0)
        }
        if !frame.isEmpty { actions.append(.broadcast(.facts(.push(frame)), to: peers)) }
    }

    // MARK: Receiving

    /// Handles a message. `peer` is the owner of the link, and `age` the estimated time in transit.
    package mutating func receive(
        _ message: GossipMessage, from peer: NodeID, age: Duration = .zero, now: ClockReading,
        into actions: inout [ClusterAction]
    ) {
        let age = age.wholeMilliseconds
        guard replica.isMember(peer) else { return refuse(.stranger, peer, into: &actions) }
        switch message {
        case .push(let facts):
            apply(pushed: facts.map { $0.older(by: age) }, from: peer, now: now, into: &actions)
        case .summary(let sum, _):
            let digest = replica.digest()
            guard digest.summary != sum else { return }
            spread(now: now.uptime)
            actions.append(
                .broadcast(.facts(.digest(digest, asks: true, statements: statements)), to: [peer]))
        case .digest(let digest, let asks, _):
            note(digest, of: peer)
            let (deltas, isCut) = replica.deltas(
                for: digest, octets: settings.frameOctets, turn: turn, now: now.uptime)
            if !deltas.isEmpty {
                actions.append(.broadcast(.facts(.deltas(deltas, isCut: isCut)), to: [peer]))
            }
            if asks, replica.lacks(digest) {
                actions.append(.broadcast(.facts(.digest(replica.digest(), asks: false)), to: [peer]))
            }
        case .deltas(let deltas, let isCut):
            let before = replica.marks
            for var delta in deltas {
                delta.facts = delta.facts.map { $0.older(by: age) }
                apply(delta, from: peer, now: now, into: &actions)
            }
            // Ask for more only after progress, or two nodes could ask each other for ever.
            if isCut, replica.marks != before {
                actions.append(.broadcast(.facts(.digest(replica.digest(), asks: false)), to: [peer]))
            }
        }
    }

    private mutating func apply(
        pushed facts: [TravellingFact], from peer: NodeID, now: ClockReading,
        into actions: inout [ClusterAction]
    ) {
        let (proven, _) = prove(facts, from: peer, into: &actions)
        var changes: [FactChange] = []
        let learnt = replica.apply(pushed: proven, now: now, into: &changes)
        if learnt.taken > 0 { spread(now: now.uptime) }
        count(learnt, from: peer, into: &actions)
        tell(changes, into: &actions)
    }

    private mutating func apply(
        _ delta: FactDelta, from peer: NodeID, now: ClockReading, into actions: inout [ClusterAction]
    ) {
        // The answer to a digest that was delayed can hold facts that this node has published since.
        if delta.origin == replica.node, verifier.signed(delta.head) != nil { return }
        guard replica.isMember(delta.origin), delta.head.origin == delta.origin else {
            return refuse(.stranger, peer, into: &actions)
        }
        guard let head = verifier.signed(delta.head) else { return refuse(.signature, peer, into: &actions) }
        let (proven, isWhole) = prove(delta.facts, from: peer, into: &actions)
        guard isWhole, proven.allSatisfy({ $0.record.seal?.batch.origin == delta.origin }) else {
            // A refused fact leaves a gap, so the range must not advance the mark.
            return apply(pushed: proven, from: peer, now: now, into: &actions)
        }
        var changes: [FactChange] = []
        let delta = FactDelta(
            origin: delta.origin, incarnation: delta.incarnation, from: delta.from, to: delta.to, head: head,
            facts: proven)
        let learnt = replica.apply(delta, now: now, into: &changes)
        if learnt.taken > 0 { spread(now: now.uptime) }
        count(learnt, from: peer, into: &actions)
        tell(changes, into: &actions)
    }

    /// Returns the new, verified facts, and whether none was refused.
    ///
    /// Known facts are skipped without verification.
    private mutating func prove(
        _ facts: [TravellingFact], from peer: NodeID, into actions: inout [ClusterAction]
    ) -> (proven: [TravellingFact], isWhole: Bool) {
        var proven: [TravellingFact] = []
        var isWhole = true
        proven.reserveCapacity(facts.count)
        proving: for fact in facts {
            guard let batch = fact.record.seal?.batch, replica.isMember(batch.origin) else {
                refuse(.stranger, peer, into: &actions)
                isWhole = false
                continue
            }
            guard replica.isNews(fact.record, of: batch) else {
                statistics.known += 1
                continue
            }
            switch verifier.proven(fact) {
            case .success(let fact): proven.append(fact)
            case .failure(let refusal):
                refuse(refusal, peer, into: &actions)
                isWhole = false
                // The sender should have verified it, so it is faulty or hostile. Stop here: one frame can
                // hold ten thousand bad signatures.
                break proving
            }
        }
        return (proven, isWhole)
    }

    private mutating func count(
        _ learnt: Replica.Learnt, from peer: NodeID, into actions: inout [ClusterAction]
    ) {
        statistics.taken += learnt.taken
        statistics.known += learnt.known
        for _ in 0..<learnt.foreign { refuse(.outdated, peer, into: &actions) }
        for _ in 0..<learnt.overBound { refuse(.overBound, peer, into: &actions) }
    }

    private mutating func refuse(_ refusal: FactRefusal, _ peer: NodeID, into actions: inout [ClusterAction])
    {
        statistics.refused += 1
        let action = ClusterAction.factRefused(refusal, bearer: peer)
        // One line for a frame is enough, however much of it was wrong.
        if actions.last != action { actions.append(action) }
    }

    private func tell(_ changes: [FactChange], into actions: inout [ClusterAction]) {
        if !changes.isEmpty { actions.append(.facts(changes)) }
    }
}

extension TravellingFact {
    fileprivate func older(by age: Int64) -> TravellingFact {
        let (sum, isTooMuch) = self.age.addingReportingOverflow(max(0, age))
        return TravellingFact(record: record, age: isTooMuch ? .max : sum)
    }
}
