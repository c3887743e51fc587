package import AdminProtocol
import Delivery
import MailValues
import NodeConfiguration
import Synchronization

/// Tells whether the limits let the quarantine keep mail for its retention time.
extension QuarantineService {
    private static let fullShownFor = Duration.seconds(3600)

    private var wasFullLately: Bool {
        state.withLock { $0.lastFull }.map { local.clock() - $0 < Self.fullShownFor } ?? false
    }

    /// In a full quarantine, it is that of the tenants whose mail is deleted.
    package var reach: NodeStatus.Reach {
        let (ids, tenants) = (local.dispatcher.quarantined.keys, local.dispatcher.quarantineTenants)
        let payers = wasFullLately ? state.withLock { $0.payers } : []
        let oldest =
            (payers.isEmpty ? nil : ids.lazy.filter { payers.contains(tenants[$0]) }.min()) ?? ids.min()
        return NodeStatus.Reach(oldest.map { local.clock() - $0.time }, setting: local.settings.retention)
    }

    var roomProblems: [NodeStatus.Problem] {
        let (settings, sizes) = (local.settings, local.dispatcher.quarantined)
        let bySize = Double(sizes.values.reduce(0, +)) / Double(settings.sizeOctets)
        let byCount = Double(sizes.count) / Double(settings.messageCount)
        let (limit, used) = bySize > byCount ? ("size", bySize) : ("messages", byCount)
        let advice = "in `filter.quarantine`, raise `\(limit)` or lower `retention`"
        if wasFullLately {
            let (reach, digest) = (reach, settings.digest)
            let missesDigest = !digest.recipients.isEmpty && .seconds(reach.seconds ?? 0) < digest.interval
            let what =
                "the quarantine was full in the last hour, and keeps mail for \(reach.shortfall)"
                + (missesDigest ? "; it deletes mail before a digest lists it" : "")
            return [
                .init(.degraded, what, advice: advice, isAdvisory: true).alerting(
                    .node, about: ["quarantine"])
            ]
        }
        // While less than half is used, one burst could make the estimate far too short.
        guard used > 0.5, let oldest = sizes.keys.min() else { return [] }
        let expected = (local.clock() - oldest.time) / used
        guard expected < settings.retention else { return [] }
        let what =
            "the quarantine is over half full, and at this rate will keep mail for "
            + NodeStatus.Reach(expected, setting: settings.retention).shortfall
        return [.init(.degraded, what, advice: advice, isAdvisory: true)]
    }
}

extension QuarantineConfiguration {
    func hasLimits(of other: Self) -> Bool {
        (retention, sizeOctets, messageCount) == (other.retention, other.sizeOctets, other.messageCount)
    }
}
