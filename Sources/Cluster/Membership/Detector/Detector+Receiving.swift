import MailValues

extension Detector {
    mutating func receive(
        _ message: ProbeMessage, from sender: Sender, age: Duration, _ now: Uptime,
        _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) {
        guard let place = places[sender.node] else { return }
        switch message {
        case .askLastSeen:
            actions.append(.send(.probing(.lastSeen(lastSeen(place, now))), to: sender.node))
            hearAsker(sender, place, now, &actions)
            return  // it has no incarnation yet that would count
        case .probe, .ack, .ask, .relayedAck, .nack, .rumours, .sync, .lastSeen, .cloned: break
        }
        guard heed(sender, place, age, now, &random, &actions) else { return }
        switch message {
        case .probe(let number, let theirView, let claims):
            take(claims, from: sender, now, &random, &actions)
            compare(theirView, with: sender.node, now, &actions)
            let riding = ridingClaims(to: sender.node)
            actions.append(.send(.probing(.ack(number: number, view: view, claims: riding)), to: sender.node))
        case .ack(let number, let theirView, let claims):
            answered(number, by: sender.node, now, &actions)
            take(claims, from: sender, now, &random, &actions)
            compare(theirView, with: sender.node, now, &actions)
        case .ask(let number, let target, let claims):
            take(claims, from: sender, now, &random, &actions)
            help(sender.node, number, target, now, &actions)
        case .relayedAck(let number, let target, let claims):
            reachedByHelper(number, target, now)
            take(claims, from: sender, now, &random, &actions)
        case .nack(let number, let target, let claims):
            for index in waiting.indices where waiting[index].number == number {
                guard waiting[index].target == target, case .indirect(let missing) = waiting[index].stage
                else { continue }
                waiting[index].stage = .indirect(nacksMissing: max(missing - 1, 0))
            }
            take(claims, from: sender, now, &random, &actions)
        case .rumours(let claims):
            take(claims, from: sender, now, &random, &actions)
        case .sync(let claims):
            answerSync(claims, from: sender, now, &random, &actions)
        case .lastSeen(let seen):
            hearLastSeen(seen, from: sender.node, now, &actions)
        case .cloned(let clone):
            guard clone == nonce else {
                cloneReporters.insert(sender.node)
                if cloneReporters.count >= max(1, min(2, witnessCount(without: nil))) {
                    actions.append(.cloneSeen)
                }
                break
            }
            // One node that was taken over must not be able to stop the others.
            stopRequesters.insert(sender.node)
            if stopRequesters.count >= min(2, members.count) { actions.append(.stopCloned) }
        case .askLastSeen: break
        }
    }

    // MARK: Who speaks

    /// Whether the frame is of the member's newest start; if so, the member was heard.
    private mutating func heed(
        _ sender: Sender, _ place: Int, _ age: Duration, _ now: Uptime,
        _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) -> Bool {
        guard sender.incarnation <= Claim.incarnationHighest, sender.nonce != 0, !sender.state.isJudgement
        else {
            return false
        }
        let known = members[place]
        let isOther = known.nonce != 0 && known.nonce != sender.nonce
        if sender.incarnation < known.claim.incarnation
            || sender.incarnation == known.claim.incarnation && isOther
        {
            hearElder(sender, place, now, &actions)
            return false
        }
        // The process that asked has started, so the next one that asks need not be a clone.
        if known.nonce != sender.nonce { members[place].askers = [] }
        members[place].nonce = sender.nonce
        members[place].heard = max(known.heard ?? Uptime.start, now - age)
        members[place].unansweredSince = nil
        members[place].refusedSince = nil
        if sender.incarnation > known.claim.incarnation { members[place].elderSince = nil }
        if sender.claim.outweighs(known.claim) {
            var claim = sender.claim
            // The remaining time comes with its rumour. Keep the known value until then.
            if claim.state == .parked { claim.remaining = known.claim.remaining }
            apply(claim, now, &random, &actions)
            members[place].nonce = sender.nonce
        } else if known.claim.state.isJudgement || known.claim.state == .left {
            tell(place, now, &actions)
        }
        return true
    }

    /// † A frame from a dead member is answered with its state, so that it can refute.
    private mutating func tell(_ place: Int, _ now: Uptime, _ actions: inout [ClusterAction]) {
        guard !settings.omitted.contains(.deadAreTold) else { return }
        if let toldAt = members[place].toldAt, now - toldAt < settings.probeInterval { return }
        members[place].toldAt = now
        actions.append(.send(.probing(.rumours([told(members[place])])), to: members[place].claim.node))
    }

    /// A frame of an earlier start, or of another process with the same number.
    private mutating func hearElder(
        _ sender: Sender, _ place: Int, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        let known = members[place]
        actions.append(.send(.probing(.lastSeen(lastSeen(place, now))), to: sender.node))
        guard known.nonce != 0, let heard = known.heard, now - heard < cloneWindow else {
            members[place].elderSince = nil
            return
        }
        // What a process sent before it ended may come late; after this wait it is alive.
        let since = known.elderSince ?? now
        members[place].elderSince = since
        guard now - since >= settings.cloneWait else { return }
        let isSameStart = sender.incarnation == known.claim.incarnation
        let later = isSameStart ? max(sender.nonce, known.nonce) : known.nonce
        actions.append(.send(.probing(.cloned(nonce: later)), to: sender.node))
    }

    /// A process that tries to start while the member runs is a clone. Replies go to the member's address, so
    /// the member is notified.
    private mutating func hearAsker(
        _ sender: Sender, _ place: Int, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        let known = members[place]
        guard known.nonce != 0, sender.nonce != known.nonce, let heard = known.heard,
            now - heard < cloneWindow
        else {
            members[place].askers.removeAll { $0.nonce == sender.nonce }
            return
        }
        // Tracked per process, so that a restart of the member is not mistaken for an earlier clone.
        guard let since = known.askers.first(where: { $0.nonce == sender.nonce })?.since else {
            members[place].askers = known.askers.suffix(Self.clonesKept - 1) + [(sender.nonce, now)]
            return
        }
        // What a process said before it ended may come late.
        guard heard - since >= settings.cloneWait else { return }
        if !known.clones.contains(sender.nonce) {
            members[place].clones = known.clones.suffix(Self.clonesKept - 1) + [sender.nonce]
        }
        actions.append(.send(.probing(.cloned(nonce: sender.nonce)), to: sender.node))
    }

    /// Clones of one member that are remembered, the newest.
    private static let clonesKept = 8

    /// Whether this process tried to start while the member was running.
    func isClone(_ sender: Sender) -> Bool {
        places[sender.node].map { members[$0].clones.contains(sender.nonce) } ?? false
    }

    private func lastSeen(_ place: Int, _ now: Uptime) -> LastSeen {
        let member = members[place]
        return LastSeen(
            incarnation: member.claim.incarnation, nonce: member.nonce, refutation: member.claim.refutation,
            state: member.claim.state, heardAgo: member.nonce == 0 ? nil : member.heard.map { now - $0 })
    }

    /// Handles a report of a later start of this node. If that process is silent, this node was restored; if
    /// it runs, it is a clone.
    ///
    /// Two members must agree, if there are two, so that a compromised one cannot make this node hold its
    /// mail.
    private mutating func hearLastSeen(
        _ seen: LastSeen, from teller: NodeID, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        let isOther = seen.incarnation == incarnation && seen.nonce != 0 && seen.nonce != nonce
        guard Self.isPlausible(seen.incarnation, after: incarnation),
            seen.incarnation > incarnation || isOther
        else {
            laterStarts[teller] = nil
            return
        }
        let isAlive = seen.heardAgo.map { $0 < cloneWindow } ?? false
        // What a process sent before it ended may come late.
        let isOfClone =
            seen.heardAgo.flatMap { ago in
                acknowledged[teller].map { now - ago > $0 + settings.cloneWait }
            } ?? false
        laterStarts[teller] = LaterStart(
            incarnation: seen.incarnation, isAlive: isAlive, isOfClone: isOfClone)
        let wanted = max(1, min(2, witnessCount(without: nil)))
        guard laterStarts.count >= wanted else { return }
        if laterStarts.values.count(where: \.isAlive) >= wanted {
            actions.append(.cloneSeen)
            return
        }
        guard laterStarts.values.count(where: { !$0.isAlive }) >= wanted else { return }
        // The highest that as many vouch for.
        let seen = laterStarts.values.map(\.incarnation).sorted(by: >)[wanted - 1]
        let wasCloned = laterStarts.values.count(where: \.isOfClone) >= wanted
        actions.append(.persist(incarnation: seen + 1))
        // † The store of a process that was there before the clone is not old, and nothing of it need be held.
        actions.append(wasCloned ? .overtaken(seen: seen) : .storeIsOld(seen: seen))
        restart(as: seen + 1)
        rumours.add(ownClaim)
    }

    /// The larger the cluster, the rarer one member hears one other.
    private var cloneWindow: Duration {
        max(settings.cloneWindow, settings.probeInterval * (2 * members.count))
    }

    // MARK: What is said

    private mutating func take(
        _ claims: [Claim], from sender: Sender, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        for claim in claims.prefix(ProbeMessage.syncLimit) {
            var claim = claim
            if claim.state == .suspect, claim.accuser == nil { claim.accuser = sender.node }
            if claim.state == .dead { claim.accuser = sender.node }
            hear(claim, from: sender.node, now: now, &random, &actions)
        }
    }

    private mutating func answered(
        _ number: UInt32, by peer: NodeID, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        guard let index = waiting.firstIndex(where: { $0.number == number && $0.target == peer }) else {
            return
        }
        let probe = waiting.remove(at: index)
        if acknowledged[peer] == nil { acknowledged[peer] = now }
        switch probe.stage {
        case .direct: worsenHealth(by: -1)
        case .helping(let asker, let theirs):
            let claims = ridingClaims(to: asker)
            actions.append(
                .send(.probing(.relayedAck(number: theirs, target: peer, claims: claims)), to: asker))
        case .indirect, .refused: break
        }
    }

    private mutating func help(
        _ asker: NodeID, _ number: UInt32, _ target: NodeID, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        guard let place = places[target], target != asker, waiting.count < Self.waitingLimit else { return }
        if members[place].refusedSince != nil {
            let claims = ridingClaims(to: asker)
            actions.append(.send(.probing(.nack(number: number, target: target, claims: claims)), to: asker))
            return
        }
        let own = sendProbe(target, &actions)
        waiting.append(
            Waiting(
                number: own, target: target, sent: now, stage: .helping(asker: asker, number: number),
                deadline: now + settings.helperWait))
    }

    /// Probes that one node keeps in mind; others' requests beyond it are left to other helpers.
    static let waitingLimit = 256

    private mutating func reachedByHelper(_ number: UInt32, _ target: NodeID, _ now: Uptime) {
        guard let index = waiting.firstIndex(where: { $0.number == number && $0.target == target }),
            let place = places[target]
        else { return }
        let probe = waiting.remove(at: index)
        members[place].unansweredSince = nil
        switch probe.stage {
        case .refused:
            // The fault is between us two.
            members[place].refusedSince = nil
            members[place].refusalQuietUntil = now + settings.refusalQuiet
        case .indirect, .direct, .helping: break
        }
    }

    // MARK: Views

    /// Where views differ and no rumour is under way, everything is compared, but not often.
    private mutating func compare(
        _ theirs: UInt64, with peer: NodeID, _ now: Uptime, _ actions: inout [ClusterAction]
    ) {
        guard theirs != view, rumours.isEmpty, now >= nextSync, !settings.omitted.contains(.viewsAreCompared)
        else { return }
        nextSync = now + settings.syncInterval + settings.syncIntervalPerMember * members.count
        actions.append(.send(.probing(.sync(everything)), to: peer))
    }

    private var everything: [Claim] {
        [ownClaim] + members.filter { $0.claim.incarnation > 0 }.map(told).prefix(ProbeMessage.syncLimit - 1)
    }

    private mutating func answerSync(
        _ claims: [Claim], from sender: Sender, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        let theirs = Dictionary(
            claims.prefix(ProbeMessage.syncLimit).map { ($0.node, $0) },
            uniquingKeysWith: { first, _ in first })
        take(claims, from: sender, now, &random, &actions)
        let newer = everything.filter { mine in theirs[mine.node].map(mine.outweighs) ?? true }
        if !newer.isEmpty { actions.append(.send(.probing(.rumours(newer)), to: sender.node)) }
    }
}
