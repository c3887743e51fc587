import AdminProtocol
import Delivery
import FilterService
import FilterValues
import Intake
import Quarantine
import QueueEngine
import Telemetry

extension RelayNode {
    /// Nil if the quarantine is empty.
    var quarantinedMessages: Int? {
        let count = dispatcher.status.quarantined
        return count > 0 ? count : nil
    }

    /// Never an obstacle: a quarantine is rarely empty, and a stop delays no delivery from it.
    var quarantineStopFindings: [Checkup.Finding] {
        guard let count = quarantinedMessages else { return [] }
        return [
            .init(
                .ok, "\(count) quarantined \(count == 1 ? "message is" : "messages are") stored only here",
                advice: "a release needs this node; before you remove it permanently, run `chappe leave`")
        ]
    }

    static func quarantine(
        _ seams: DeliverySeams, _ dispatcher: Dispatcher, _ filter: MailFilter, cluster: any ClusterAccess,
        metrics: MetricRegistry
    ) -> QuarantineService {
        var random = SystemRandomNumberGenerator()
        let ids = QueueIDSource(using: &random)
        let local = LocalQuarantine(
            store: seams.store, dispatcher: dispatcher, events: seams.events, clock: seams.clock,
            nextID: { ids.next(at: $0) }, falsePositive: { filter.released(score: $0) },
            teach: { filter.released($0, content: $1, by: $2) })
        return QuarantineService(local, cluster: cluster, metrics: metrics)
    }
}
