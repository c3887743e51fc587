import AdminProtocol
import CustomerObjects
import Delivery
import MailValues
import QueueEngine
import QueueStorage
import Services
import Telemetry

/// Refuses the mail of a tenant whose share of the queue is full, and reports that. It never removes a message.
struct QueueShareService: Service {
    private static let namesShownMost = 10
    private static let full = Reply(
        452, EnhancedStatus(4, 3, 1), "Too much mail is queued for this customer, try again later")

    let dispatcher: Dispatcher
    let store: RocksQueue
    let directory: CustomerDirectory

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
        return fullShares.sorted { $0.use.octets > $1.use.octets }.prefix(Self.namesShownMost).map {
            share, use in
            let remedy =
                use.octets >= store.roomOctets
                ? "add disk space or purge its dropped mail" : "raise its `maxQueuedMessages`"
            return NodeStatus.Problem(
                .degraded,
                "the tenant \(share.tenant) has filled its share of the queue with \(use.messages) "
                    + "\(share.isIncoming ? "incoming" : "outgoing") \(use.messages == 1 ? "message" : "messages"), so more get 452",
                advice: "find out why they wait, or \(remedy) (\(Runbook.queueGrows.path))", isAdvisory: true
            ).alerting(.waitingMail, about: ["tenant \(share.tenant)"])
        }
    }

    private var fullShares: [(share: QueueShare, use: QueueShare.Use)] {
        dispatcher.queueShares.filter { isFull($0.share, $0.use) }
    }

    private func isFull(_ share: QueueShare, _ use: QueueShare.Use) -> Bool {
        use.octets > 0
            && use.isFull(
                roomOctets: store.roomOctets,
                messagesMost: directory.terms(ofTenant: share.tenant)?.queuedMessagesMost)
    }
}
