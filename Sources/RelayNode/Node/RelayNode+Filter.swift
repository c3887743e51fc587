import AdminProtocol
import ClusterNode
import ClusterSharing
import Delivery
import FilterService
import FilterValues
import HostSystem
import MailValues
import Neighbours
import NodeConfiguration
import Quarantine
import QueueEngine
import SMTPTransport

/// The filter's operations that need other parts of the node.
extension RelayNode {
    private static let dropCall = "campaigns/drop"

    var filterOperations: [AdminOperation] {
        let reports = AdminOperation(.get, "verdicts/reports") { [self] _ in
            .json(try await verdicts(nil, countsHeld: false))
        }
        let drop = AdminOperation(.post, CampaignDrop.resource) { [cluster] request in
            var drop = try await request.body(CampaignDrop.self)
            drop.reason = try request.checkedReason(drop.reason)
            drop.by = request.caller.recordName
            let all = await cluster.sharing.askAll(Self.dropCall, drop, for: Int.self, timeout: .seconds(50))
            return .json(
                CampaignDrop.Answer(
                    deleted: Dictionary(all.answers.map { ($0.member, $0.answer) }) { $1 },
                    unanswered: all.unanswered))
        }
        return filter.operations + [reports, drop]
            + filter.learningOperations { [quarantine] in try? await quarantine.content(of: $0, by: $1) }
    }

    func answerCampaignCalls() {
        cluster.sharing.answer(Self.dropCall, to: CampaignDrop.self) { [dispatcher] drop -> Int in
            guard let fingerprint = Fingerprint(drop.fingerprint) else {
                throw CallFailure("the fingerprint is malformed")
            }
            let order = OperationOrder(.delete, by: drop.by ?? "operator", reason: drop.reason)
            return try await withTaskExecutorPreference(DiskExecutor.shared) {
                try await dispatcher.carryOut(order, on: .ids(dispatcher.bearers(of: fingerprint))) {
                    $0.envelope.campaignHold?.campaign.map(fingerprint.matches) == true
                }.changed
            }
        }
    }

    func serveFilter(_ sockets: NodeSockets) async {
        do { try await filterServer.run(sockets.serving.map { ($0.dialect, $0.socket.release()) }) } catch {
            stop(because: "filter.serve: \(error)")
        }
    }
}
