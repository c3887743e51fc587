import Delivery
import FilterService
import FilterValues
import HostSystem
import Intake
import Quarantine
import QueueEngine
import Telemetry

extension RelayNode {
    static func quarantine(
        _ seams: DeliverySeams, _ dispatcher: Dispatcher, _ filter: MailFilter, cluster: any ClusterAccess,
        metrics: MetricRegistry
    ) -> QuarantineService {
        var random = SystemRandomNumberGenerator()
        let ids = QueueIDSource(using: &random)
        let local = LocalQuarantine(
            store: seams.store, dispatcher: dispatcher, events: seams.events, clock: { WallClock.now() },
            nextID: { ids.next(at: $0) }, falsePositive: { filter.released(score: $0) })
        return QuarantineService(local, cluster: cluster, metrics: metrics)
    }
}
