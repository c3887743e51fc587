import AdminProtocol
import ClusterNode
import FilterService
import MilterAndRspamd
import Quarantine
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
        return [reports, drop]
            + filter.learningOperations { [quarantine] in try? await quarantine.content(of: $0, by: $1) }
    }

    func serving(_ server: FilterServer, at sockets: NodeSockets) -> NodeJob {
        NodeJob {
            do { try await server.run(sockets.serving.map { ($0.dialect, $0.socket.release()) }) } catch {
                self.stop(because: "filter.serve: \(error)")
            }
        }
    }
}
