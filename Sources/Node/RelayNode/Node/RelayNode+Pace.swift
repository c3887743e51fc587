import AdminProtocol
import Delivery
import Pacing

extension RelayNode {
    var paceOperations: [AdminOperation] {
        [
            Routes.destinations.answer { [dispatcher] request in
                dispatcher.paceOverview(provider: request.parameter("provider"))
            },
            Routes.resumeDestination.answer { [dispatcher] request in
                guard let provider = request.parameter("provider") else {
                    throw AdminProblem(.badRequest, "expected the parameter `provider`")
                }
                return dispatcher.resumePace(provider: provider, by: request.caller.recordName)
            },
        ]
    }
}
