/// Every metric of a node: the name on the page, what it counts, and who may count it.
///
/// A name once given stays, because dashboards and alerts stand on it.
package final class NodeMetrics: Sendable {
    package let registry: MetricRegistry

    // MARK: Sessions

    package let sessionsOpened: Counter
    package let sessionsOpen: Gauge
    package let sessionsRefused: CounterTable<SessionRefusal>
    package let authentications: CounterTable<AuthenticationOutcome>

    // MARK: Gate

    package let gateRefused: CounterTable<GateCause>
    package let gateSlowed: CounterTable<GateCause>
    package let gateNoted: CounterTable<GateCause>
    package let campaignActions: CounterTable<CampaignAction>
    package let verdictsHeld: Counter
    package let verdictsFreed: Counter

    // MARK: Intake

    package let messagesAccepted: Counter
    package let messagesOutgoing: Counter
    package let octetsAccepted: Counter
    package let recipientsAccepted: Counter
    package let refusals: CounterTable<RefusalStage>
    package let temporaryRefusals: CounterTable<RefusalStage>
    package let lineEndsRepaired: Counter
    package let intakeOctetsInFlight: Gauge
    package let memoryBound: Gauge

    // MARK: Queue and store

    package let queuedMessages: Gauge
    package let queueEntries: GaugeTable<EntryState>
    package let queueOldest: Gauge
    package let queueScheduled: Gauge
    package let queueWaitingForMemory: Gauge
    package let queuePaused: GaugeTable<EntryState>
    package let queueOldestDue: Gauge
    package let storeBatches: Counter
    package let storeFailures: Counter
    package let storeFree: Gauge
    package let storeSick: Gauge
    package let storeDamages: Gauge
    package let intakeStopped: Gauge
    package let deliveryStopped: Gauge

    // MARK: Delivery

    package let attempts: CounterTable<AttemptOutcome>
    package let deliveryConnections: Gauge
    package let sitesResting: Gauge
    package let dialFailures: Counter
    package let clearFallbacks: Counter
    package let policyFailures: Counter
    package let possibleDuplicates: Counter
    package let reportsSent: Counter
    package let doubleBounces: Counter

    // MARK: Cluster

    package let clusterMembers: GaugeTable<MemberStateLabel>
    package let clusterOrders: Gauge
    package let clusterQuarantined: Gauge
    package let clusterCloneSeen: Gauge
    package let clusterOctetsSent: CounterTable<LinkChannel>
    package let clusterOctetsReceived: CounterTable<LinkChannel>
    package let clusterFramesDropped: CounterTable<FrameDrop>
    package let clusterRefusals: CounterTable<ClusterRefusal>
    package let leavingMessages: Gauge
    package let takenOver: Gauge

    // MARK: Names, operators, the node itself

    package let lookups: Counter
    package let lookupFailures: Counter
    package let lookupsOverloaded: Counter
    package let operatorActions: Counter
    package let eventsDropped: Counter
    package let draining: Gauge
    package let certificateExpiry: Gauge
    package let certificateWarning: Gauge

    package enum SessionRefusal: String, CaseIterable, Sendable {
        case sessionLimit = "session_limit"
        case networkLimit = "network_limit"
        case earlyTalker = "early_talker"
        case notSMTP = "not_smtp"
        case proxyHeader = "proxy_header"
        case octetsBehindStartTLS = "octets_behind_starttls"
        case errors, policy, overload
    }

    package enum AuthenticationOutcome: String, CaseIterable, Sendable {
        case accepted, refused, limited, cancelled, busy
    }
    package enum GateCause: String, CaseIterable, Sendable { case order, own, agreed, word, reputation }
    package enum CampaignAction: String, CaseIterable, Sendable { case noted, held, rejected }
    package enum RefusalStage: String, CaseIterable, Sendable {
        case connection, hello, authentication, mail, recipient, content, store
    }
    package enum EntryState: String, CaseIterable, Sendable { case ready, active, deferred, held }
    package enum AttemptOutcome: String, CaseIterable, Sendable {
        case delivered, deferred, bounced, expired
    }

    package enum MemberStateLabel: String, CaseIterable, Sendable {
        case joining, alive, draining, parked, suspect, dead, left
    }
    package enum LinkChannel: String, CaseIterable, Sendable { case control, bulk }
    package enum FrameDrop: String, CaseIterable, Sendable {
        case mailboxFull = "mailbox_full"
        case notConnected = "not_connected"
        case peerFull = "peer_full"
        case tooLong = "too_long"
        case stale, overflow
    }
    package enum ClusterRefusal: String, CaseIterable, Sendable {
        case strangerKey = "stranger_key"
        case withdrawnKey = "withdrawn_key"
        case malformed
        case otherVersion = "other_version"
        case otherCluster = "other_cluster"
        case otherName = "other_name"
        case stranger, fact, order, admission, token, visitor
    }

    package init(registry: MetricRegistry = MetricRegistry()) {
        self.registry = registry
        let r = registry

        sessionsOpened = r.counter("chappe_sessions_total", "SMTP sessions opened by clients.")
        sessionsOpen = r.gauge("chappe_sessions", "SMTP sessions open now.")
        sessionsRefused = r.counters(
            "chappe_sessions_refused_total", "Sessions that the node refused or closed, by cause.",
            label: "cause")
        authentications = r.counters(
            "chappe_authentications_total", "AUTH exchanges, by outcome.", label: "outcome")

        gateRefused = r.counters(
            "chappe_gate_refused_total",
            "Clients and accounts refused because of a block or their reputation, by cause.",
            label: "cause")
        gateSlowed = r.counters(
            "chappe_gate_slowed_total", "Clients and accounts answered slowly, by cause.", label: "cause")
        gateNoted = r.counters(
            "chappe_gate_noted_total",
            "Clients and accounts accepted despite a block or a bad reputation, by cause.",
            label: "cause")
        campaignActions = r.counters(
            "chappe_verdict_messages_total", "Incoming messages that matched a campaign, by action.",
            label: "deed")
        verdictsHeld = r.counter(
            "chappe_verdict_queue_held_total",
            "Queued messages held because a campaign was blocked after they arrived.")
        verdictsFreed = r.counter(
            "chappe_verdict_queue_freed_total",
            "Messages released because their campaign is no longer blocked.")

        messagesAccepted = r.counter(
            "chappe_messages_accepted_total", "Messages stored on disk and accepted with 250.")
        messagesOutgoing = r.counter(
            "chappe_messages_outgoing_total", "Accepted messages that came from our own clients.")
        octetsAccepted = r.counter("chappe_octets_accepted_total", "Bytes of accepted messages, as stored.")
        recipientsAccepted = r.counter("chappe_recipients_accepted_total", "Recipients of accepted messages.")
        refusals = r.counters(
            "chappe_refusals_total", "Permanent refusals (5xx) sent to clients, by stage.", label: "stage")
        temporaryRefusals = r.counters(
            "chappe_temporary_refusals_total", "Temporary refusals (4xx) sent to clients, by stage.",
            label: "stage")
        lineEndsRepaired = r.counter(
            "chappe_line_ends_repaired_total", "Messages in which a bare CR or LF was converted to CRLF.")
        intakeOctetsInFlight = r.gauge(
            "chappe_intake_octets_in_flight", "Bytes of messages received and not yet stored.")
        memoryBound = r.gauge(
            "chappe_memory_bound_bytes", "Memory that the node needs if all its buffers and caches are full.")

        queuedMessages = r.gauge("chappe_queue_messages", "Messages in the queue.")
        queueEntries = r.gauges(
            "chappe_queue_entries", "Queue entries (one message for one destination), by state.",
            label: "state")
        queueOldest = r.gauge("chappe_queue_oldest_seconds", "Age of the oldest message; 0 if there is none.")
        queueScheduled = r.gauge(
            "chappe_queue_scheduled_entries", "Deferred entries that wait for their start time.")
        queueWaitingForMemory = r.gauge(
            "chappe_queue_waiting_for_memory_entries",
            "Ready entries that wait until other large messages have been sent.")
        queuePaused = r.gauges(
            "chappe_queue_paused_entries",
            "Entries of paused or suspended tenants and mailings, by state. Scheduled ones are not counted.",
            label: "state")
        queueOldestDue = r.gauge(
            "chappe_queue_oldest_due_seconds",
            "Age of the oldest message that is neither scheduled nor paused.")
        storeBatches = r.counter("chappe_store_batches_total", "Write batches synced by the queue store.")
        storeFailures = r.counter("chappe_store_failures_total", "Write batches that the store refused.")
        storeFree = r.gauge("chappe_store_free_octets", "Bytes free in the store's file system.")
        storeSick = r.gauge("chappe_store_sick", "1 while the store cannot write.")
        storeDamages = r.gauge(
            "chappe_store_damages",
            "Damaged places found in the store since the start.")
        intakeStopped = r.gauge(
            "chappe_intake_stopped",
            "1 while new mail is refused with 4xx, for example because the disk is full or failing.")
        deliveryStopped = r.gauge(
            "chappe_delivery_stopped", "1 while delivery is paused because results cannot be stored.")

        attempts = r.counters(
            "chappe_attempts_total", "Delivery attempts per recipient, by outcome.", label: "outcome")
        deliveryConnections = r.gauge("chappe_delivery_connections", "Connections to next hops open now.")
        sitesResting = r.gauge(
            "chappe_sites_resting", "Unreachable destinations that are waiting for their next probe.")
        dialFailures = r.counter("chappe_dial_failures_total", "Failed connection attempts to next hops.")
        policyFailures = r.counter(
            "chappe_tls_policy_failures_total",
            "Connections whose host did not meet a DANE or MTA-STS policy.")
        clearFallbacks = r.counter(
            "chappe_tls_fallbacks_total", "Connections retried without TLS after TLS failed.")
        possibleDuplicates = r.counter(
            "chappe_possible_duplicates_total", "Recipients whose connection broke after the final dot.")
        reportsSent = r.counter("chappe_reports_total", "Delivery reports queued.")
        doubleBounces = r.counter(
            "chappe_double_bounces_total", "Failed messages for which no bounce could be sent.")

        clusterMembers = r.gauges(
            "chappe_cluster_members",
            "Cluster members including this node, by state as this node sees it; all 0 on a standalone node.",
            label: "state")
        clusterOrders = r.gauge(
            "chappe_cluster_orders", "Active operator orders, not counting lifted ones.")
        clusterQuarantined = r.gauge(
            "chappe_cluster_quarantined",
            "1 while the node may not deliver: evicted, a restored store, a second process with its key.")
        clusterCloneSeen = r.gauge(
            "chappe_cluster_clone_seen", "1 once another process with this node's key was detected.")
        clusterOctetsSent = r.counters(
            "chappe_cluster_octets_sent_total", "Bytes of frames sent to other members.", label: "channel")
        clusterOctetsReceived = r.counters(
            "chappe_cluster_octets_received_total", "Bytes of frames that came from other members.",
            label: "channel")
        clusterFramesDropped = r.counters(
            "chappe_cluster_frames_dropped_total", "Frames between members that were dropped, by cause.",
            label: "cause")
        clusterRefusals = r.counters(
            "chappe_cluster_refusals_total",
            "Keys, frames, facts, orders and tokens that were rejected, by cause.",
            label: "cause")
        leavingMessages = r.gauge(
            "chappe_leaving_messages", "Messages that this leaving node still has to hand over.")
        takenOver = r.gauge(
            "chappe_taken_over_messages", "Messages received from leaving members since the start.")

        lookups = r.counter("chappe_dns_lookups_total", "DNS lookups that were not answered from the cache.")
        lookupFailures = r.counter("chappe_dns_failures_total", "DNS lookups without a usable answer.")
        lookupsOverloaded = r.counter(
            "chappe_dns_overloaded_total",
            "DNS lookups that delayed a check because the resolver was overloaded.")
        operatorActions = r.counter("chappe_operator_actions_total", "Changes made through the admin socket.")
        eventsDropped = r.counter(
            "chappe_events_dropped_total",
            "Events dropped because the event file could not be written in time.")
        draining = r.gauge("chappe_draining", "1 while the node accepts no new sessions.")
        certificateExpiry = r.gauge(
            "chappe_certificate_expiry_seconds",
            "Unix time at which the first certificate expires; 0 if there is none.")
        certificateWarning = r.gauge(
            "chappe_certificate_warning_seconds",
            "Unix time from which the renewal of a certificate is overdue; 0 if there is none.")
    }
}
