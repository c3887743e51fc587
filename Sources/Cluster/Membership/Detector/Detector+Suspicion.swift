import MailValues

extension Detector {
    // MARK: Suspicion

    /// A probe of ours failed, and nobody else had an answer.
    mutating func accuse(
        _ place: Int, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        doubt(place, accuser: node, now, &random, &actions)
    }

    /// The longer the fewer agree; between the two bounds it falls about as the logarithm that Lifeguard §4.2 has.
    func suspicionTimeout(_ suspicion: Suspicion) -> Duration {
        let others = members.count { $0.claim.state == .alive || $0.claim.state == .draining }
        let wanted = min(settings.confirmationCount, others)
        let confirmed = min(suspicion.accusers.count - 1, wanted)
        guard wanted > 0 else { return settings.suspicionShortest }
        let spread = settings.suspicionLongest - settings.suspicionShortest
        return settings.suspicionShortest + spread * (wanted - confirmed) / (wanted + confirmed)
    }

    private mutating func shorten(_ place: Int) {
        guard let suspicion = members[place].suspicion else { return }
        let timeout = suspicionTimeout(suspicion)
        members[place].suspicion?.timeout = timeout
    }

    func suspicionDeadline(_ member: Member) -> Uptime {
        guard let suspicion = member.suspicion else { return nextProbe }
        let lead = suspicion.wasAsked ? Duration.zero : settings.lastProbeLead
        return suspicion.began + suspicion.timeout - lead
    }

    mutating func runSuspicions(
        _ now: Uptime, _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction]
    ) {
        for suspect in suspects {
            guard let place = places[suspect], let suspicion = members[place].suspicion,
                suspicionDeadline(members[place]) <= now
            else { continue }
            if !suspicion.wasAsked {
                members[place].suspicion?.wasAsked = true
                sendProbe(suspect, &actions)
                continue
            }
            if let heard = members[place].heard, now - heard < settings.silenceShortest {
                // It has sent a frame, but has not received the suspicion yet. Restart the timeout from then.
                members[place].suspicion?.began = heard + settings.silenceShortest - suspicion.timeout
                members[place].suspicion?.wasAsked = false
                continue
            }
            bury(place, now, &random, &actions)
        }
    }

    mutating func bury(
        _ place: Int, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        var claim = members[place].claim
        claim.state = .dead
        claim.accuser = nil
        claim.remaining = nil
        apply(claim, now, &random, &actions)
    }

    // MARK: Claims

    /// Applies a member's claim about another member, and passes on what is new.
    ///
    /// One member may be compromised or cut off, so its claim only causes suspicion. Anything more needs the
    /// subject's own frame or signature, or a second member.
    mutating func hear(
        _ claim: Claim, from teller: NodeID, now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        if claim.node == node { return hearOfSelf(claim, now, &random, &actions) }
        guard let place = places[claim.node] else { return }
        let known = members[place].claim
        guard Self.isPlausible(claim.incarnation, after: known.incarnation) else { return }
        if isNewSignedDeparture(claim, known: known) { return apply(claim, now, &random, &actions) }
        var claim = claim
        claim.signature = nil
        guard claim.outweighs(known), claim.node != teller else {
            return apply(claim, now, &random, &actions)
        }
        let isOfThisNumber = claim.incarnation == known.incarnation && claim.refutation == known.refutation
        if isOfThisNumber, claim.state == .suspect { return apply(claim, now, &random, &actions) }
        if isOfThisNumber, claim.state == .dead, hasOwnEvidence(place) {
            return apply(claim, now, &random, &actions)
        }
        // A member that sent a frame recently can report its own state.
        let witnesses = isHeardLately(place, now) ? 2 : min(2, witnessCount(without: place))
        if let agreed = unconfirmed.agreed(claim, by: teller, above: known, witnesses: witnesses),
            !isBuriedAlive(agreed, now)
        {
            return apply(agreed, now, &random, &actions)
        }
        guard claim.state.isJudgement, claim.incarnation == known.incarnation else { return }
        doubt(place, accuser: claim.accuser ?? teller, now, &random, &actions)
    }

    /// Rejects jumps of a million starts, which could exhaust the incarnation numbers.
    static func isPlausible(_ incarnation: UInt64, after known: UInt64) -> Bool {
        incarnation <= Claim.incarnationHighest && (incarnation <= known || incarnation - known <= 1 << 20)
    }

    /// Whether we have tried in vain ourselves.
    private func hasOwnEvidence(_ place: Int) -> Bool {
        members[place].refusedSince != nil || members[place].unansweredSince != nil
    }

    /// Whether a claim calls a member dead that sent a frame recently. A node that receives nothing would
    /// claim that of all.
    private func isBuriedAlive(_ claim: Claim, _ now: Uptime) -> Bool {
        guard claim.state == .dead, let place = places[claim.node] else { return false }
        return members[place].refusedSince == nil && claim.incarnation == members[place].claim.incarnation
            && isHeardLately(place, now)
    }

    private func isHeardLately(_ place: Int, _ now: Uptime) -> Bool {
        members[place].heard.map { now - $0 < settings.heardLately } ?? false
    }

    /// The number of members that could confirm a claim.
    func witnessCount(without place: Int?) -> Int {
        members.indices.count { $0 != place && members[$0].claim.state.isPresent }
    }

    private mutating func doubt(
        _ place: Int, accuser: NodeID, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        var claim = members[place].claim
        guard claim.state.isPresent || claim.state == .parked else { return }
        claim.state = .suspect
        claim.accuser = accuser
        claim.remaining = nil
        apply(claim, now, &random, &actions)
    }

    /// A signed fact proves the member's incarnation, but not that it still runs.
    mutating func prove(
        _ member: NodeID, _ incarnation: UInt64, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        guard let place = places[member], members[place].claim.incarnation < incarnation,
            incarnation <= Claim.incarnationHighest
        else { return }
        apply(Claim(node: member, incarnation: incarnation, state: .alive), now, &random, &actions)
    }

    mutating func apply(
        _ claim: Claim, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        guard let place = places[claim.node] else { return }
        let old = members[place].claim
        guard claim.outweighs(old) else {
            if claim.state == .suspect, old.state == .suspect, claim.incarnation == old.incarnation,
                claim.refutation == old.refutation
            {
                addAccuser(claim, place, now, &random, &actions)
            }
            takeSignature(of: claim, place)
            return takeParkTime(of: claim, place, now)
        }
        replace(place, by: claim, now)
        if claim.state == .suspect {
            members[place].suspicion = Suspicion(
                began: now, accusers: [claim.accuser ?? node], timeout: .zero)
            shorten(place)
            suspects.append(claim.node)
            confirmIfSilent(place, now, &random, &actions)
        }
        // Each node sees a join itself. Rumours about joins would displace all others when a large cluster
        // starts.
        if old.state == .joining, claim.state == .alive, claim.refutation == 0 {
            return actions.append(.changed(claim.node, from: .joining, to: .alive))
        }
        rumours.add(told(members[place]))
        if old.state != claim.state {
            actions.append(.changed(claim.node, from: old.state, to: claim.state))
            push(&random, &actions, about: claim.node)
        } else if claim.state == .alive || claim.state == .draining {
            push(&random, &actions, about: claim.node)
        }
    }

    /// A frame's header says that its sender is parked, but only a claim says for how long. The first time counts.
    private mutating func takeParkTime(of claim: Claim, _ place: Int, _ now: Uptime) {
        let old = members[place].claim
        guard claim.state == .parked, !old.outweighs(claim), let time = claim.remaining, time > .zero,
            old.remaining == nil || old.remaining == .zero
        else { return }
        replace(place, by: claim, now)
        rumours.add(told(members[place]))
    }

    private mutating func replace(_ place: Int, by claim: Claim, _ now: Uptime) {
        let old = members[place].claim
        view ^= Self.digest(old)
        members[place].claim = claim
        view ^= Self.digest(claim)
        takeSignature(of: old, place)
        let wasGone = old.state == .dead || old.state == .left
        let isGone = claim.state == .dead || claim.state == .left
        if wasGone != isGone {
            deadCount += isGone ? 1 : -1
            nextDeadProbe = isGone && deadCount == 1 ? now + settings.deadProbeInterval : nextDeadProbe
        }
        if old.state == .suspect { suspects.removeAll { $0 == claim.node } }
        members[place].suspicion = nil
        members[place].parkedUntil = claim.state == .parked ? now + (claim.remaining ?? .zero) : nil
        if claim.incarnation > old.incarnation { members[place].nonce = 0 }
        if !claim.state.isJudgement { members[place].refusedSince = nil }
    }

    /// One more has no answer: the suspicion is shorter.
    private mutating func addAccuser(
        _ claim: Claim, _ place: Int, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        guard let accuser = claim.accuser, let suspicion = members[place].suspicion,
            suspicion.accusers.count <= settings.confirmationCount, !suspicion.accusers.contains(accuser)
        else { return }
        members[place].suspicion?.accusers.append(accuser)
        shorten(place)
        rumours.add(claim)
        push(&random, &actions, about: claim.node)
    }

    /// Confirms a suspicion if this node's own probe has failed too.
    private mutating func confirmIfSilent(
        _ place: Int, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        guard members[place].unansweredSince != nil,
            members[place].suspicion?.accusers.contains(node) == false
        else { return }
        var claim = members[place].claim
        claim.accuser = node
        addAccuser(claim, place, now, &random, &actions)
    }

    /// Sends a claim to a few members at once. The rest get it by gossip.
    private mutating func push(
        _ random: inout some RandomNumberGenerator, _ actions: inout [ClusterAction], about member: NodeID
    ) {
        let listeners = pick(settings.pushCount, without: member, &random)
        for listener in listeners {
            let claims = ridingClaims(to: listener)
            if !claims.isEmpty { actions.append(.send(.probing(.rumours(claims)), to: listener)) }
        }
    }

    // MARK: About ourselves

    /// Refutes a wrong claim about this node. A claim of a later start is checked first, because it may be a
    /// clone.
    private mutating func hearOfSelf(
        _ claim: Claim, _ now: Uptime, _ random: inout some RandomNumberGenerator,
        _ actions: inout [ClusterAction]
    ) {
        // Ignore a higher number than this node has sent: it is forged, and could exhaust the counter.
        guard claim.incarnation == incarnation, claim.refutation == refutation,
            refutation < Claim.refutationHighest, claim.outweighs(ownClaim)
        else { return }
        changeOwnClaim { $0.refutation = claim.refutation + 1 }
        worsenHealth(by: 1)
        rumours.add(ownClaim)
        push(&random, &actions, about: node)
    }
}
