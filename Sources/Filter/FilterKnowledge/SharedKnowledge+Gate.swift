import Campaigns
package import Intake
package import MailValues
import Membership
import ReplicatedFacts
package import Reputation
import Synchronization

/// The queries of intake.
extension SharedKnowledge: IntakeGate {
    package var edition: UInt64 { changeCounter.edition.load(ordering: .acquiring) }

    package func opinion(of client: IPAddress) -> GateOpinion {
        let now = clock()
        return state.withLock { $0.opinion(of: client, now: now) }
    }

    package func opinion(ofAccount name: String) -> GateOpinion {
        let now = clock()
        return state.withLock { $0.opinion(ofAccount: name, now: now) }
    }

    package func opinion(of fingerprints: [Fingerprint]) -> CampaignOpinion {
        guard !fingerprints.isEmpty, !state.withLock({ $0.campaigns.isEmpty }) else { return .nothing }
        let now = clock()
        return state.withLock { $0.opinion(of: fingerprints, now: now.wall) }
    }

    package func count(_ kind: Counters.Kind, _ amount: Int, by sender: GateSender) {
        let now = clock()
        let publisher = state.withLock { $0.count(kind, amount, by: sender, now: now) }
        publisher.map { $0.publisher.publish($0.fact, about: $0.subject, lifetime: $0.lifetime) }
    }
}

extension SharedKnowledge.State {
    typealias Announcement = (
        publisher: any FactPublisher, fact: BlockFact, subject: BlockSubject, lifetime: Duration
    )

    // MARK: Clients and accounts

    func opinion(of client: IPAddress, now: ClockReading) -> GateOpinion {
        if settings.protected.contains(client) { return .nothing }
        let around = blocks.networks(around: client)
        // The most specific order wins, so one host in a blocked network can be released.
        for subject in around {
            guard let order = blocks.order(subject, now: now.wall) else { continue }
            return order.isLifted ? .nothing : GateOpinion(.refuse, .order)
        }
        let revoked = revoked(now: now.wall)
        var opinion = GateOpinion.nothing
        for subject in around { opinion = max(opinion, self.opinion(of: subject, revoked)) }
        opinion.isOpenRelay =
            opinion.consequence == .refuse && settings.blocksOpenRelays
            && relayState(of: client, now: now.wall).isBlocked
        guard !revoked.contains(node) else { return opinion }
        return max(opinion, reputation(reputations.rating(of: client, now: now.uptime)))
    }

    func opinion(ofAccount name: String, now: ClockReading) -> GateOpinion {
        let subject = BlockSubject.account(name)
        if let order = blocks.order(subject, now: now.wall) {
            return order.isLifted ? .nothing : GateOpinion(.refuse, .order)
        }
        let revoked = revoked(now: now.wall)
        let opinion = opinion(of: subject, revoked)
        guard !revoked.contains(node) else { return opinion }
        return max(opinion, reputation(reputations.rating(of: .account(name), now: now.uptime)))
    }

    private func opinion(of subject: BlockSubject, _ revoked: Set<NodeID>) -> GateOpinion {
        let view = effectiveView(subject, without: revoked)
        let decision = BlockDecision.decide(
            view, at: node, ordered: .nothing, isProtected: false, follows: settings.follows)
        let cause: GateOpinion.Cause =
            view.origins.contains(node) ? .own : view.origins.count > 1 ? .agreed : .word
        switch decision {
        case .none: return .nothing
        case .slowDown: return GateOpinion(.slowDown, cause)
        case .refuse: return GateOpinion(.refuse, cause)
        }
    }

    private func reputation(_ rating: Rating) -> GateOpinion {
        GateOpinion(rating.consequence, .reputation)
    }

    private func max(_ left: GateOpinion, _ right: GateOpinion) -> GateOpinion {
        right.consequence > left.consequence ? right : left
    }

    // MARK: Messages

    func opinion(of fingerprints: [Fingerprint], now: Timestamp) -> CampaignOpinion {
        guard !campaigns.isEmpty else { return .nothing }
        var worst = CampaignOpinion.nothing
        let revoked = revoked(now: now)
        for fingerprint in fingerprints.flatMap(campaigns.matching) {
            let opinion = opinion(of: fingerprint, among: fingerprints, revoked, now: now)
            // A listener that only notes reports still follows an order.
            let isOrderFirst = opinion.decision == worst.decision && opinion.isOrder && !worst.isOrder
            if opinion.decision > worst.decision || isOrderFirst { worst = opinion }
        }
        return worst
    }

    func opinion(
        of fingerprint: Fingerprint, among all: [Fingerprint], _ revoked: Set<NodeID>, now: Timestamp
    ) -> CampaignOpinion {
        let (ordered, order) = campaigns.order(fingerprint, now: now)
        if ordered == .nothing && campaigns.reports[fingerprint] == nil { return .nothing }
        let view = campaigns.view(fingerprint, without: revoked)
        let decision = campaigns.decision(fingerprint, at: node, without: revoked, overlapping: all, now: now)
        guard decision != .none else { return .nothing }
        let reason: String
        if ordered == .against, let order {
            reason = "marked as a campaign by \(order.by), order \(order.number): \(order.reason)"
        } else {
            let origins = view.origins.keys.sorted().prefix(4).map { $0 == node ? "this node" : "node \($0)" }
            reason = "a campaign, reported by \(origins.joined(separator: ", "))"
        }
        return CampaignOpinion(decision, fingerprint, isOrder: ordered == .against, reason: reason)
    }

    // MARK: Counting

    /// Returns a new block to publish, if there is one.
    fileprivate mutating func count(
        _ kind: Counters.Kind, _ amount: Int, by sender: GateSender, now: ClockReading
    ) -> Announcement? {
        let amount = Float(amount)
        // Anybody may try passwords on an account; that says nothing about its owner.
        if let account = sender.account, kind != .failedLogin {
            reputations.count(kind, of: .account(account), by: amount, now: now.uptime)
        }
        guard !settings.protected.contains(sender.client) else { return nil }
        reputations.count(kind, from: sender.client, by: amount, now: now.uptime)
        guard kind != .good else { return nil }
        return blockOnOwnEvidence(sender, now: now)
    }

    /// Blocks a host for a while if this node's own counts are enough.
    private mutating func blockOnOwnEvidence(_ sender: GateSender, now: ClockReading) -> Announcement? {
        let narrow = ReputationSubject.networks(of: sender.client).narrow
        let subject = BlockSubject.network(narrow)
        guard blocks.reports[subject]?[node] == nil, blocks.order(subject, now: now.wall) == nil,
            reputations.rating(of: .network(narrow), now: now.uptime).isOwnEvidence
        else { return nil }
        let fact = BlockFact(
            evidence: ["session \(sender.session) at \(sender.listener.prefix(32))"], since: now.wall)
        let publisher = observe(fact, about: subject, lifetime: settings.blockLifetime, now: now)
        return publisher.map { ($0, fact, subject, settings.blockLifetime) }
    }
}
