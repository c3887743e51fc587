package import MailValues
package import ReplicatedFacts

/// Combines this node's counts with the reports of other members.
///
/// Sums are updated on each change, so a query costs a few lookups and a multiplication.
package struct Reputations: Sendable {
    private struct Report: Sendable {
        var origin: NodeID
        var counters: Counters
    }

    /// All reports about one subject. They decay at the same rate, so one factor since `asOf` is enough.
    private struct Entry: Sendable {
        var reports: [Report]
        var merged: Counters
        var witnesses: Int
        var asOf: Int64
    }

    package private(set) var observations: Observations
    private var node: NodeID
    private var entries: [ReputationSubject: Entry] = [:]

    package init(node: NodeID, settings: Observations.Settings = Observations.Settings()) {
        self.node = node
        observations = Observations(settings: settings)
    }

    /// Sets this node's id for a new incarnation. Its counts stay, and are published again.
    package mutating func become(_ node: NodeID) {
        self.node = node
        observations.tellAllAgain()
        for (subject, var entry) in entries {
            merge(&entry)
            entries[subject] = entry
        }
    }

    /// The number of subjects with reports.
    package var count: Int { entries.count }

    // MARK: Counting and telling

    package mutating func count(
        _ kind: Counters.Kind, of subject: ReputationSubject, by amount: Float = 1, now: Uptime
    ) {
        observations.count(kind, of: subject, by: amount, now: now)
    }

    /// Counts for an address and for its neighbourhood.
    package mutating func count(
        _ kind: Counters.Kind, from address: IPAddress, by amount: Float = 1, now: Uptime
    ) {
        let (narrow, wide) = ReputationSubject.networks(of: address)
        count(kind, of: .network(narrow), by: amount, now: now)
        count(kind, of: .network(wide), by: amount, now: now)
    }

    /// The facts that are due for publishing.
    package mutating func due(
        now: Uptime, countLongest: Int = 1000
    ) -> [(subject: ReputationSubject, fact: ReputationFact)] {
        observations.due(now: now, countLongest: countLongest)
    }

    // MARK: Receiving

    package mutating func apply(_ changes: [FactChange], now: Uptime) {
        for change in changes {
            switch change {
            case .said(let origin, let record, let age):
                guard record.key.kind == ReputationFact.description.kind,
                    let subject = ReputationFact.subject(record.key.subject), let value = record.value
                else { continue }
                guard let fact = ReputationFact(octets: value) else {
                    forget(subject, by: origin, now: now.milliseconds)
                    continue
                }
                let counters = fact.counters.decayed(by: Decay.factor(milliseconds: age))
                set(counters, of: subject, by: origin, now: now.milliseconds)
            case .withdrawn(let origin, let key):
                guard key.kind == ReputationFact.description.kind,
                    let subject = ReputationFact.subject(key.subject)
                else { continue }
                forget(subject, by: origin, now: now.milliseconds)
            case .forgotten(let origin):
                for (subject, entry) in entries where entry.reports.contains(where: { $0.origin == origin }) {
                    forget(subject, by: origin, now: now.milliseconds)
                }
            }
        }
    }

    private mutating func set(
        _ counters: Counters, of subject: ReputationSubject, by origin: NodeID, now: Int64
    ) {
        var entry = entries[subject] ?? Entry(reports: [], merged: .zero, witnesses: 0, asOf: now)
        Self.decay(&entry, to: now)
        if let place = entry.reports.firstIndex(where: { $0.origin == origin }) {
            entry.reports[place].counters = counters
        } else {
            entry.reports.append(Report(origin: origin, counters: counters))
        }
        merge(&entry)
        entries[subject] = entry
    }

    private mutating func forget(_ subject: ReputationSubject, by origin: NodeID, now: Int64) {
        guard var entry = entries[subject] else { return }
        entry.reports.removeAll { $0.origin == origin }
        guard !entry.reports.isEmpty else {
            entries[subject] = nil
            return
        }
        Self.decay(&entry, to: now)
        merge(&entry)
        entries[subject] = entry
    }

    private static func decay(_ entry: inout Entry, to now: Int64) {
        let factor = Decay.factor(milliseconds: now - entry.asOf)
        for place in entry.reports.indices {
            entry.reports[place].counters = entry.reports[place].counters.decayed(by: factor)
        }
        entry.asOf = now
    }

    private func merge(_ entry: inout Entry) {
        entry.merged = .cappedSum(entry.reports.map(\.counters))
        entry.witnesses = entry.reports.count {
            $0.origin != node && Rating($0.counters).slows
        }
    }

    // MARK: Queries

    /// The sum of all reports. Nodes with the same reports get the same sum.
    package func merged(_ subject: ReputationSubject, now: Uptime) -> Counters {
        guard let entry = entries[subject] else { return .zero }
        return entry.merged.decayed(by: Decay.factor(milliseconds: now.milliseconds - entry.asOf))
    }

    /// Each node's report about a subject, for display.
    package func reports(
        about subject: ReputationSubject, now: Uptime
    ) -> [(origin: NodeID, counters: Counters)] {
        guard let entry = entries[subject] else { return [] }
        let factor = Decay.factor(milliseconds: now.milliseconds - entry.asOf)
        return entry.reports.map { ($0.origin, $0.counters.decayed(by: factor)) }
    }

    /// Rates a subject by the larger of this node's own uncapped count and the sum of reports, for each
    /// counter. Reports cannot cancel this node's own evidence.
    package func rating(of subject: ReputationSubject, now: Uptime) -> Rating {
        let counted = observations.counters(of: subject, now: now)
        let own = counted.map { Rating($0) }
        guard let entry = entries[subject] else {
            guard var own else { return .stranger }
            own.witnesses = own.slows ? 1 : 0
            own.isOwnEvidence = own.refuses
            return own
        }
        let heard = entry.merged.decayed(by: Decay.factor(milliseconds: now.milliseconds - entry.asOf)).lanes
        guard let counted, let own else {
            var rating = Rating(Counters(lanes: heard))
            rating.witnesses = entry.witnesses
            return rating
        }
        let lanes = counted.lanes.replacing(with: heard, where: counted.lanes .< heard)
        var rating = Rating(Counters(lanes: lanes))
        rating.witnesses = entry.witnesses + (own.slows ? 1 : 0)
        rating.isOwnEvidence = own.refuses
        if own.slows { rating.score = min(rating.score, own.score) }
        return rating
    }

    /// Rates an address by its own counts or, if those are too few, by its network's.
    package func rating(of address: IPAddress, now: Uptime) -> Rating {
        let (narrow, wide) = ReputationSubject.networks(of: address)
        let own = rating(of: .network(narrow), now: now)
        guard own.sureness < Rating.slowSureness else { return own }
        var around = rating(of: .network(wide), now: now)
        guard around.sureness > own.sureness else { return own }
        // A bad network slows an address down, but never gets it refused.
        around.score = max(around.score, (Rating.refuseScore + Rating.slowScore) / 2)
        return around
    }
}
