import AdminProtocol
import ClusterInterface
import ClusterSharing
import Delivery
import MailValues
import Pacing

extension RelayNode {
    /// Lets all nodes slow a sender's domain or a mailing that a reply to one of them blames.
    func shareBlame(in cluster: any ClusterAccess) {
        let blame = Broadcast("pace/blame", cluster: cluster)
        dispatcher.shareBlame.set { blame.send([$0]) }
        blame.receive { [weak dispatcher] in dispatcher?.adoptBlame($0) }
    }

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
