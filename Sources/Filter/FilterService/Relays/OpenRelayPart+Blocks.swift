package import AdminProtocol
import BlockLists
import ClusterInterface
import FilterValues
import MailValues
import MessageAnalysis
import NodeConfiguration
package import OpenRelays
import Reputation
import Synchronization
import Telemetry
import Timers

extension OpenRelayPart {
    package func run() async {
        // Blocks are kept in memory, so a restart restores them from the stored reports.
        for value in environment.cluster?.values(in: .relayEvidence) ?? []
        where plan.mayBlock && value.origin == environment.cluster?.ownMember.id {
            if let report = RelayReport(octets: value.octets) { enforce(report) }
        }
        await reported.run { await self.confirm($0.host, until: $0.until) }
    }

    /// Looks for own evidence against a host that another member reports. A second node's block applies to all.
    func confirm(_ host: IPAddress, until: Timestamp) async {
        guard plan.mayBlock, Self.canBeBlocked(host), let earlier = earlierEvidence(against: host),
            earlier[.member] > 0
        else { return }
        let end = min(until, environment.clock() + plan.blockTime)
        let (found, sink) = AsyncStream<RelayEvidence>.makeStream()
        sink.yield(earlier)
        await withDiscardingTaskGroup { group in
            group.addTask { await self.collectEvidence(against: host, into: sink) }
            var evidence = RelayEvidence()
            for await signs in found {
                evidence.merge(signs)
                if evidence.isEnough { return block(host, for: evidence, until: end, message: nil) }
            }
        }
    }

    private func collectEvidence(
        against host: IPAddress, into sink: AsyncStream<RelayEvidence>.Continuation
    ) async {
        async let listed: Void = lists.findHits(for: host) { hits in
            var signs = RelayEvidence()
            signs.add(hits)
            sink.yield(signs)
        }
        // For IPv6, a report names only the /64.
        if host.isV4, let resolver = environment.resolver {
            _ = await Timeout.map([host], within: lists.plan.settings.timeout) { host in
                var signs = RelayEvidence()
                await signs.addReverseName(of: host, resolver: resolver)
                sink.yield(signs)
            }
        }
        await listed
        sink.finish()
    }

    func block(_ host: IPAddress, for evidence: RelayEvidence, until: Timestamp, message: ExaminedMessage?) {
        let now = environment.clock()
        guard now < until, state(of: host) != .blockedHere else { return }
        var report = RelayReport(host: host, evidence: evidence, blockedAt: now, until: until)
        report.message = message?.context.id?.description ?? ""
        if let field = message?.view.field("received") { report.quote(received: field.text) }
        enforce(report)
        environment.cluster?.publish(
            report.octets, key: Self.key(host), in: .relayEvidence, lifetime: RelayReport.lifetime)
        history.withLock { $0.forget(host) }
        var event = Event(.filter, at: now)
        event.add("openRelay", report.host)
        event.add("until", "\(report.until)")
        event.add("evidence", .list(report.signs.map(\.text)))
        environment.events?.write(event.encoded())
    }

    private func enforce(_ report: RelayReport) {
        let remaining = report.until.timestamp - environment.clock()
        guard remaining > .zero, let host = IPAddress(report.host) else { return }
        environment.relayBlocks?.blockRelay(
            host, reason: "open relay", since: report.blockedAt.timestamp, lifetime: remaining)
    }

    private static func key(_ host: IPAddress) -> [UInt8] { RelayHistory.network(of: host).address.octets }

    // MARK: Reports

    package var operations: [AdminOperation] {
        let list = Routes.relays.answer { request in
            let text = request.parameter("host")
            let host = text.flatMap { Network($0)?.address }
            guard text == nil || host != nil else {
                throw AdminProblem(.badRequest, "expected an IP address")
            }
            return RelayOverview(self.relays(host), contact: self.plan.contact)
        }
        return [list]
    }

    /// The newest first. `host` selects one.
    func relays(_ host: IPAddress?) -> [RelayOverview.Relay] {
        guard let cluster = environment.cluster else { return [] }
        let members = cluster.members
        let values =
            host.map { cluster.values(key: Self.key($0), in: .relayEvidence) }
            ?? cluster.values(in: .relayEvidence)
        return Dictionary(grouping: values, by: \.key).values.compactMap { values -> RelayOverview.Relay? in
            let reports = values.compactMap { value in
                var report = RelayReport(octets: value.octets)
                report?.member = members.first { $0.id == value.origin }?.name ?? value.origin.description
                return report
            }.sorted { $0.blockedAt < $1.blockedAt }
            guard let host = reports.first.flatMap({ IPAddress($0.host) }) else { return nil }
            let state: RelayOverview.Relay.State =
                switch state(of: host) {
                case .blockedHere, .blockedByOthers: plan.mayBlock ? .blocked : .reported
                case .reported: .reported
                case .exempt: .released
                case .free: .expired
                }
            return RelayOverview.Relay(host: "\(host)", state: state, reports: reports)
        }.sorted { $0.reports[0].blockedAt > $1.reports[0].blockedAt }
    }
}

extension Routes {
    package static let relays = Get<RelayOverview>("relays?host", "List open relays.")
}
