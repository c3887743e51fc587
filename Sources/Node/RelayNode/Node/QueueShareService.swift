import AdminProtocol
import CustomerEvents
import CustomerObjects
import Delivery
import MailValues
import QueueEngine
import QueueStorage
import Services
import Telemetry

/// Refuses the mail of a tenant whose share of the queue is full, and reports that. It never removes a message.
///
/// The tenant's waiting webhook events count in both its shares, because each message adds to them.
struct QueueShareService: Service {
    private static let namesShownMost = 10
    private static let full = Reply(
        452, EnhancedStatus(4, 3, 1), "Too much mail is queued for this customer, try again later")

    let dispatcher: Dispatcher
    let store: RocksQueue
    let directory: CustomerDirectory
    let webhooks: WebhookService

    func refusal(of path: RecipientPath) -> Reply? {
        QueueShare(path).flatMap { isFull($0, dispatcher.use(of: $0)) ? Self.full : nil }
    }

    func add(to metrics: MetricRegistry) {
        metrics.gauge(
            "chappe_queue_shares_full", "Tenants' shares of the queue that are full. Their new mail gets 452."
        ) {
            Double(fullShares.count)
        }
    }

    var problems: [NodeStatus.Problem] {
        // A full disk leaves no room for any share, and no tenant is to blame for that.
        guard store.intakeRefusal == nil else { return [] }
        let largest = fullShares.sorted { $0.use.octets > $1.use.octets }
        var seen: Set<NodeStatus.Problem> = []
        return Array(largest.map(problem).filter { seen.insert($0).inserted }.prefix(Self.namesShownMost))
    }

    private func problem(_ share: QueueShare, _ use: QueueShare.Use) -> NodeStatus.Problem {
        let eventOctets = webhooks.waitingOctets(ofTenant: share.tenant)
        let isOutOfRoom = use.octets + eventOctets >= store.roomOctets
        let (content, advice) =
            if isOutOfRoom, eventOctets > use.octets {
                ("webhook events, so its mail gets 452", "repair or remove its webhooks, or add disk space")
            } else {
                (
                    "\(use.messages) \(share.isIncoming ? "incoming" : "outgoing") "
                        + "\(use.messages == 1 ? "message" : "messages"), so more get 452",
                    "find out why they wait, or "
                        + (isOutOfRoom
                            ? "add disk space or purge its dropped mail" : "raise its `maxQueuedMessages`")
                )
            }
        return NodeStatus.Problem(
            .degraded, "the tenant \(share.tenant) has filled its share of the queue with \(content)",
            advice: "\(advice) (\(Runbook.queueGrows.path))", isAdvisory: true
        ).alerting(.waitingMail, about: ["tenant \(share.tenant)"])
    }

    private var fullShares: [(share: QueueShare, use: QueueShare.Use)] {
        var uses = Dictionary(dispatcher.queueShares.map { ($0.share, $0.use) }) { $1 }
        for tenant in webhooks.tenantsWithWaitingEvents {
            for share in [false, true].map({ QueueShare(tenant: tenant, isIncoming: $0) })
            where uses[share] == nil {
                uses[share] = QueueShare.Use()
            }
        }
        return uses.filter { isFull($0, $1) }.map { ($0, $1) }
    }

    private func isFull(_ share: QueueShare, _ queued: QueueShare.Use) -> Bool {
        var use = queued
        use.octets += webhooks.waitingOctets(ofTenant: share.tenant)
        return use.octets > 0
            && use.isFull(
                roomOctets: store.roomOctets,
                messagesMost: directory.terms(ofTenant: share.tenant)?.queuedMessagesMost)
    }
}
