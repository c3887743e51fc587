import AdminProtocol
import ClusterNode
import ClusterViews
import Delivery
import FilterKnowledge
import HostSystem
import Intake
import LocalMail
import LocalSubmission
import MailValues
import NodeConfiguration
import SMTPTransport
import Synchronization
import Telemetry
import Timers

/// Mail that waits outside the normal flow: in the spool, held for a campaign, or for a removed domain.
extension RelayNode {
    private static let pickupInterval = Duration.seconds(1)

    var spoolService: NodeJob {
        let pickup = spoolPickup
        return NodeJob { [self] in
            await withTaskExecutorPreference(DiskExecutor.shared) { await takeSpooledMail(pickup) }
        } status: {
            pickup.notes.map { .init(.ok, $0, advice: "`mailq` lists them; see sendmail(8)") }
        }
    }

    var removedDomainService: NodeJob {
        let listing = Routes.relayDomains.answer { [self] _ in removedDomains.queue(of: dispatcher) }
        return NodeJob(operations: [listing]) { [self] in
            await removedDomains.run(dispatcher)
        } status: { [dispatcher] in
            guard let count = dispatcher.status.heldForReview[.removedDomain] else { return [] }
            let filter = "--held-by \(HoldingCheck.removedDomain.owner)"
            return [
                .init(
                    .degraded,
                    "\(count.counted("message is", "messages are")) held for a removed relay domain",
                    advice:
                        "`chappe queue ls \(filter)`; add the domain again for the same tenant, or `chappe queue release \(filter)` "
                        + "when its MX records name the new server, or its new tenant is the same customer. "
                        + "Mail for a domain that went from one tenant to another "
                        + "cannot be released, only bounced (\(Runbook.queueGrows.path))",
                    isAdvisory: true
                ).alerting(.heldMail, about: [HoldingCheck.removedDomain.owner])
            ]
        }
    }

    private func takeSpooledMail(_ pickup: SpoolPickup) async {
        await repeating(every: Self.pickupInterval) {
            await pickup.waitForWork(in: NodeFolders.spool(self.inForce.withLock { $0.plan.configuration }))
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
        }
    }

    func announceCampaignMail() async {
        var notices = CampaignNotices(campaignWatch)
        await repeating(every: CampaignNotices.checkInterval, waitsFirst: true) {
            let configuration = inForce.withLock { $0.plan.configuration }
            // If the store cannot write, it reports that itself, and the next round tries again.
            try? await withTaskExecutorPreference(DiskExecutor.shared) {
                try await notices.sendIfDue(
                    to: configuration.postmaster, every: configuration.filter.campaigns.noticeInterval,
                    now: WallClock.now())
            }
        }
    }
}
