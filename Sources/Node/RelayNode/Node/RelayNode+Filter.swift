import AdminProtocol
import ClusterNode
import FilterService
import FilterValues
import HostSystem
import MailValues
import MilterAndRspamd
import NodeConfiguration
import Quarantine
import QueueEngine
import SMTPTransport

/// The filter's operations that need other parts of the node.
extension RelayNode {
    var filterOperations: [AdminOperation] {
        let reports = AdminOperation(.get, "verdicts/reports") { [self] _ in
            .json(try await verdicts(nil, countsHeld: false))
        }
        let drop = AdminOperation(.post, CampaignDrop.resource) { [campaignWatch] request in
            var drop = try await request.body(CampaignDrop.self)
            drop.reason = try request.checkedReason(drop.reason)
            drop.by = request.caller.recordName
            return .json(try await campaignWatch.drop(drop))
        }
        return filter.operations + [reports, drop]
            + filter.learningOperations { [quarantine] in try? await quarantine.content(of: $0, by: $1) }
    }

    func serveFilter(_ sockets: NodeSockets) async {
        do { try await filterServer.run(sockets.serving.map { ($0.dialect, $0.socket.release()) }) } catch {
            stop(because: "filter.serve: \(error)")
        }
    }
}
