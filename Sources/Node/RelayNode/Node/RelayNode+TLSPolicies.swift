import AdminProtocol
import Delivery
import Intake
import TLSPolicies

extension RelayNode {
    var reportOutbox: PolicyService.Outbox {
        var random = SystemRandomNumberGenerator()
        let ids = QueueIDSource(using: &random)
        return PolicyService.Outbox(
            nextID: { ids.next(at: $0) }, signed: { [dispatcher] in dispatcher.signed($0) }, feed: dispatcher)
    }

    var tlsOperations: [AdminOperation] {
        tlsPolicies.operations(reportOutbox) { [dispatcher] in await dispatcher.security(of: $0) }
    }
}
