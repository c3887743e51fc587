import AdminProtocol
import ClusterNode
import Delivery
import HostSystem
import Intake
import LocalMail
import LocalSubmission
import MailValues
import NodeConfiguration
import Quarantine
import SMTPTransport
import Synchronization
import Telemetry

/// Mail that waits outside the normal flow: in the spool, dropped, held for a campaign, or for a removed domain.
extension RelayNode {
    private static let pickupInterval = Duration.seconds(1)

    /// Works until the task is cancelled.
    func keepWaitingMail() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.dropped.run() }
            group.addTask { await self.removedDomains.run(self.dispatcher) }
            group.addTask(executorPreference: DiskExecutor.shared) { await self.takeSpooledMail() }
            group.addTask(executorPreference: DiskExecutor.shared) { await self.announceCampaignMail() }
        }
    }

    var waitingMailOperations: [AdminOperation] {
        dropped.operations + [
            AdminOperation(.get, RelayDomainQueue.resource) { [self] _ in
                .json(removedDomains.queue(of: dispatcher))
            }
        ]
    }

    var waitingMailProblems: [NodeStatus.Problem] {
        var problems =
            dropped.problems
            + pickup.notes.map { .init(.ok, $0, advice: "`mailq` lists them; see sendmail(8)") }
        if let count = dispatcher.status.heldForReview[.removedDomain] {
            let filter = "--held-by \(HoldingCheck.removedDomain.owner)"
            problems.append(
                .init(
                    .ok,
                    "\(count) \(count == 1 ? "message is" : "messages are") held for a removed relay domain",
                    advice:
                        "`chappe queue ls \(filter)`; add the domain again, or `chappe queue release \(filter)` "
                        + "when its MX records name the new server (\(Runbook.queueGrows.path))"))
        }
        return problems
    }

    private func takeSpooledMail() async {
        var random = SystemRandomNumberGenerator()
        let ids = QueueIDSource(using: &random)
        repeat {
            let inForce = inForce.withLock { $0 }
            let configuration = inForce.plan.configuration
            let address = InsideAddress.best(
                of: inForce.openListeners.map { ($0.configuration, $0.listener.port) })
            let results = pickup.take(
                from: NodeFolders.spool(configuration), to: intakeObstacle == nil ? address : nil,
                now: WallClock.now())
            for result in results {
                for event in result.events { events.write(event.encoded()) }
                guard !result.refusal.isEmpty else { continue }
                let sender = result.sender.mailbox.map {
                    $0.domain.name.isEmpty
                        ? Mailbox(localPart: $0.localPart, domain: configuration.hostname) : $0
                }
                for reader in Set([configuration.postmaster, sender ?? configuration.postmaster]) {
                    // The message stays in the spool, and `chappe status` counts it.
                    try? await dispatcher.sendNotice(
                        to: reader, subject: "A message from sendmail was refused", lines: result.refusal,
                        id: ids.next(at: WallClock.now()))
                }
            }
        } while (try? await Task.sleep(for: Self.pickupInterval)) != nil
    }

    private func announceCampaignMail() async {
        var notices = CampaignNotices(campaignWatch)
        while (try? await Task.sleep(for: CampaignNotices.checkInterval)) != nil {
            let configuration = inForce.withLock { $0.plan.configuration }
            // If the store cannot write, it reports that itself, and the next round tries again.
            try? await notices.sendIfDue(
                to: configuration.postmaster, every: configuration.filter.campaigns.noticeInterval,
                now: WallClock.now())
        }
    }
}
