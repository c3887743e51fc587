import AdminProtocol
import Delivery
import Pacing

extension RelayNode {
    var paceOperations: [AdminOperation] {
        [
            AdminOperation(.get, "destinations") { [dispatcher] request in
                .json(dispatcher.paceOverview(provider: request.parameter("provider")))
            },
            AdminOperation(.post, "destinations/resume") { [dispatcher] request in
                guard let provider = request.parameter("provider") else {
                    throw AdminProblem(.badRequest, "expected the parameter `provider`")
                }
                return .json(dispatcher.resumePace(provider: provider, by: request.caller.recordName))
            },
        ]
    }
}
