package import Campaigns
package import MailValues
package import Membership
import ReplicatedFacts
package import Reputation
import Synchronization

/// An order as lists show it.
package struct KnownOrder: Sendable, Equatable {
    package var number: UInt64
    package var isLifted: Bool
    package var by: String
    package var reason: String
    package var expires: Timestamp?

    package init(_ order: Order) {
        number = order.number
        isLifted = order.isLifted
        by = order.by
        reason = order.reason
        expires = order.expires
    }
}

/// A host or an account that a node or the operator wants blocked.
package struct KnownBlock: Sendable, Equatable {
    package var subject: BlockSubject
    /// The nodes that report it, sorted.
    package var origins: [NodeID]
    package var since: Timestamp?
    package var evidence: [String]
    package var order: KnownOrder?
    /// The part that is never blocked.
    package var protection: Protection
    /// What this node does about it where the listener lets it.
    package var consequence: Rating.Consequence
}

/// How much of a subject the configuration protects from blocks.
package enum Protection: Sendable, Equatable {
    case none
    /// The subject contains these protected networks.
    case partly([Network])
    /// The subject is inside these protected networks.
    case wholly([Network])
}

/// A campaign with its reports, its order and its revocation.
package struct KnownCampaign: Sendable, Equatable {
    package struct Report: Sendable, Equatable {
        package var origin: NodeID
        package var fact: CampaignFact
        /// The second part of its version.
        package var counter: UInt64
        /// Whether the operator has revoked it.
        package var isRevoked: Bool
    }
    package var fingerprint: Fingerprint
    package var reports: [Report]
    package var order: KnownOrder?
    package var revoked: KnownOrder?
    package var decision: CampaignDecision

    package var isUnreported: Bool { reports.isEmpty && order == nil && revoked == nil }
}

/// The reputation of a network, an account or a domain, with its sources.
package struct KnownReputation: Sendable, Equatable {
    package struct Report: Sendable, Equatable {
        package var origin: NodeID
        package var counters: Counters
    }
    package var subject: ReputationSubject
    package var rating: Rating
    /// The sum of all reports.
    package var merged: Counters
    /// What this node counted, up to this moment.
    package var own: Counters?
    package var reports: [Report]
}

extension SharedKnowledge {
    /// In order of their names.
    package func blocks() -> [KnownBlock] {
        let now = clock()
        return state.withLock { state in
            state.blocks.subjects.map { state.known($0, now: now.wall) }
        }.sorted { "\($0.subject)" < "\($1.subject)" }
    }

    package func block(_ subject: BlockSubject) -> KnownBlock? {
        let now = clock()
        return state.withLock { state in
            state.blocks.subjects.contains(subject) ? state.known(subject, now: now.wall) : nil
        }
    }

    /// In order of their names.
    ///
    /// - Parameter withUnreported: includes those that have lost their last report and wait for a review.
    package func campaigns(withUnreported: Bool = false) -> [KnownCampaign] {
        let now = clock()
        return state.withLock { state in
            state.campaigns.fingerprints.union(withUnreported ? state.reviews.map(\.fingerprint) : [])
                .map { state.known($0, now: now.wall) }
        }.sorted { $0.fingerprint.octets.lexicographicallyPrecedes($1.fingerprint.octets) }
    }

    package func campaign(_ fingerprint: Fingerprint) -> KnownCampaign? {
        let now = clock()
        return state.withLock { state in
            state.campaigns.fingerprints.contains(fingerprint) ? state.known(fingerprint, now: now.wall) : nil
        }
    }

    /// How much of a subject this node's configuration protects from blocks.
    package func protection(of subject: BlockSubject) -> Protection {
        state.withLock { $0.protection(of: subject) }
    }

    package func reputation(of subject: ReputationSubject) -> KnownReputation {
        let now = clock().uptime
        return state.withLock { state in
            KnownReputation(
                subject: subject, rating: state.reputations.rating(of: subject, now: now),
                merged: state.reputations.merged(subject, now: now),
                own: state.reputations.observations.counters(of: subject, now: now),
                reports: state.reputations.reports(about: subject, now: now).map {
                    KnownReputation.Report(origin: $0.origin, counters: $0.counters)
                })
        }
    }

    /// The nodes whose reports the operator has revoked.
    package func revokedOrigins() -> [(origin: NodeID, order: KnownOrder)] {
        let now = clock().wall
        let orders = state.withLock { state in
            let revoked = state.revoked(now: now)
            return state.revokedOrigins.filter { revoked.contains($0.key) }
        }
        return orders.map { (origin: $0.key, order: KnownOrder($0.value)) }.sorted { $0.origin < $1.origin }
    }
}

extension SharedKnowledge.State {
    func protection(of subject: BlockSubject) -> Protection {
        guard case .network(let network) = subject else { return .none }
        let around = settings.protected.all.filter {
            $0.prefixLength <= network.prefixLength && $0.contains(network.address)
        }
        guard around.isEmpty else { return .wholly(around) }
        let within = settings.protected.all.filter { network.contains($0.address) }
        return within.isEmpty ? .none : .partly(within)
    }

    fileprivate func known(_ subject: BlockSubject, now: Timestamp) -> KnownBlock {
        let view = blocks.view(subject, without: revoked(now: now))
        let order = blocks.order(subject, now: now)
        let protection = protection(of: subject)
        var isProtected = false
        if case .wholly = protection { isProtected = true }
        let decision = BlockDecision.decide(
            effectiveView(subject, without: revoked(now: now)), at: node,
            ordered: order.map { $0.isLifted ? .for : .against } ?? .nothing,
            isProtected: isProtected, follows: settings.follows)
        return KnownBlock(
            subject: subject, origins: view.origins.sorted(), since: view.since,
            evidence: view.evidence.reduce(into: []) { if !$0.contains($1) { $0.append($1) } },
            order: order.map(KnownOrder.init), protection: protection,
            consequence: decision == .refuse ? .refuse : decision == .slowDown ? .slowDown : .none)
    }

    fileprivate func known(_ fingerprint: Fingerprint, now: Timestamp) -> KnownCampaign {
        let revoked = revoked(now: now)
        let (ordered, order) = campaigns.order(fingerprint, now: now)
        let reports = (campaigns.reports[fingerprint] ?? [:]).sorted { $0.key < $1.key }.map {
            KnownCampaign.Report(
                origin: $0.key, fact: $0.value.fact, counter: $0.value.counter,
                isRevoked: revoked.contains($0.key))
        }
        return KnownCampaign(
            fingerprint: fingerprint, reports: reports,
            order: ordered == .against ? order.map(KnownOrder.init) : nil,
            revoked: ordered == .revoked ? order.map(KnownOrder.init) : nil,
            decision: campaigns.decision(fingerprint, at: node, without: revoked, overlapping: [], now: now))
    }
}
