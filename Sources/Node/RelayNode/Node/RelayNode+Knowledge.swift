package import AdminProtocol
import Campaigns
import ClusterNode
import Delivery
import FilterKnowledge
import MailValues
import QueueEngine
import Reputation

/// What this node knows of hosts, campaigns and reputations, as commands show it.
extension RelayNode {
    package func blocks() async throws(AdminProblem) -> BlockList {
        var rows: [BlockRow] = []
        for block in knowledge.blocks() {
            rows.append(
                BlockRow(
                    subject: "\(block.subject)", consequence: BlockRow.Consequence(block.consequence),
                    origins: await names(of: block.origins), since: block.since.map(Moment.init),
                    evidence: Self.notes(block.protection) + block.evidence,
                    order: block.order.map(OrderRow.init)))
        }
        return BlockList(rows)
    }

    private static func notes(_ protection: Protection) -> [String] {
        switch protection {
        case .none: []
        case .partly: ["protected here in part"]
        case .wholly: ["protected here"]
        }
    }

    /// - Parameter fingerprint: one of them, or its beginning; nil: all.
    package func verdicts(_ fingerprint: String?) async throws(AdminProblem) -> VerdictList {
        try await verdicts(fingerprint, countsHeld: true)
    }

    /// Counting the held messages reads each of them.
    func verdicts(_ fingerprint: String?, countsHeld: Bool) async throws(AdminProblem) -> VerdictList {
        var rows: [VerdictRow] = []
        for campaign in knowledge.campaigns(withUnreported: true) {
            guard fingerprint.map({ "\(campaign.fingerprint)".hasPrefix($0) }) ?? true else { continue }
            // The row of a similar campaign counts the same messages.
            if campaign.isUnreported, fingerprint == nil, knowledge.isAnyInForce([campaign.fingerprint]) {
                continue
            }
            let row = try await row(campaign, countsHeld: countsHeld || campaign.isUnreported)
            if !campaign.isUnreported || row.heldMessages > 0 { rows.append(row) }
        }
        var revoked: [VerdictList.RevokedOrigin] = []
        for (origin, order) in knowledge.revokedOrigins() {
            revoked.append(
                VerdictList.RevokedOrigin(name: await name(of: origin), order: OrderRow(order)))
        }
        return VerdictList(rows, revokedOrigins: revoked)
    }

    private func row(_ campaign: KnownCampaign, countsHeld: Bool) async throws(AdminProblem) -> VerdictRow {
        var origins: [VerdictRow.Origin] = []
        for report in campaign.reports {
            let mark = try? await cluster.mark(of: report.origin.hex)
            origins.append(
                VerdictRow.Origin(
                    node: report.origin.hex, name: await name(of: report.origin),
                    incarnation: mark?.incarnation ?? 0, counter: report.counter))
        }
        let ids = countsHeld ? dispatcher.bearers(of: campaign.fingerprint) : []
        let held =
            ids.isEmpty
            ? 0
            : try await reading { () throws(StoreError) in
                try dispatcher.list(.ids(ids), limit: ids.count) {
                    $0.envelope.isHeld(for: campaign.fingerprint, isInForce: campaign.decision != .none)
                }.count
            }
        return VerdictRow(
            fingerprint: "\(campaign.fingerprint)", consequence: VerdictRow.Consequence(campaign.decision),
            origins: origins,
            seen: campaign.reports.reduce(0) { Int(clamping: UInt64(clamping: $0) &+ $1.fact.seen) },
            first: campaign.reports.map(\.fact.first).min().map(Moment.init), heldMessages: held,
            order: campaign.order.map(OrderRow.init), revocation: campaign.revoked.map(OrderRow.init))
    }

    package func reputation(of subject: String) async throws(AdminProblem) -> ReputationReport {
        guard let subjects = Self.subjects(subject) else {
            throw AdminProblem(
                .badRequest, "expected an address, a network, a domain, `signer DOMAIN` or `account NAME`")
        }
        var rows: [ReputationReport.Row] = []
        for subject in subjects {
            let known = knowledge.reputation(of: subject)
            guard known.own != nil || !known.reports.isEmpty else { continue }
            var reports: [ReputationReport.Source] = []
            // The current count is newer than this node's last report.
            if let own = known.own { reports.append(.init(name: "here", counters: Self.counters(own))) }
            for report in known.reports {
                reports.append(
                    .init(name: await name(of: report.origin), counters: Self.counters(report.counters)))
            }
            rows.append(
                ReputationReport.Row(
                    subject: "\(subject)", score: Double(known.rating.score),
                    sureness: Double(known.rating.sureness), witnesses: known.rating.witnesses,
                    consequence: ReputationReport.Consequence(known.rating.consequence), words: reports))
        }
        return ReputationReport(rows)
    }

    private static func subjects(_ text: String) -> [ReputationSubject]? {
        if let address = IPAddress(text) {
            let (narrow, wide) = ReputationSubject.networks(of: address)
            return [.network(narrow), .network(wide)]
        }
        if let network = Network(text) { return [.network(network)] }
        let parts = text.split(separator: " ", maxSplits: 1).map(String.init)
        switch (parts.first, parts.count) {
        case ("account", 2): return [.account(parts[1])]
        case ("signer", 2): return [.signer(Domain(parts[1]).name)]
        case (let name?, 1) where name.contains("."): return [.domain(Domain(name).name)]
        default: return nil
        }
    }

    private static func counters(_ counters: Counters) -> [String: Double] {
        var result: [String: Double] = [:]
        for kind in Counters.Kind.allCases where counters[kind] > 0 {
            result["\(kind)"] = Double(counters[kind])
        }
        return result
    }

    // MARK: Names

    private func name(of node: NodeID) async -> String {
        node == SharedKnowledge.nobody ? "here" : await cluster.name(of: node)
    }

    private func names(of nodes: [NodeID]) async -> [String] {
        var names: [String] = []
        for node in nodes { names.append(await name(of: node)) }
        return names
    }
}

extension OrderRow {
    fileprivate init(_ order: KnownOrder) {
        self.init(
            number: order.number, by: order.by, reason: order.reason, isLifted: order.isLifted,
            expires: order.expires.map(Moment.init))
    }
}

extension BlockRow.Consequence {
    fileprivate init(_ consequence: Rating.Consequence) {
        switch consequence {
        case .none: self = .none
        case .slowDown: self = .slow
        case .refuse: self = .refuse
        }
    }
}

extension VerdictRow.Consequence {
    fileprivate init(_ decision: CampaignDecision) {
        switch decision {
        case .none: self = .none
        case .hold: self = .hold
        case .act: self = .act
        }
    }
}
