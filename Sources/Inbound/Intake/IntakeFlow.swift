package import DNSRecords
package import MailValues
package import QueueEngine
package import SMTPProtocol
import Synchronization
package import Telemetry

/// Takes messages: judges the envelope, reads the header section, has the message stored, and only then lets
/// the 250 go.
package final class IntakeFlow: MailReceiverFactory {
    package let store: any QueueStore
    package let feed: any MessageFeed
    package let events: any EventSink
    package let metrics: NodeMetrics
    package let authenticator: Authenticator
    package let resolver: (any DNSResolver)?
    package let budget: OctetBudget
    package let census: SessionCensus
    package let ids: QueueIDSource
    /// Nil: nothing is known of anybody.
    package let gate: (any IntakeGate)?
    let responder: (any MailResponder)?
    let bounces: (any BounceHandler)?
    /// Receives the spam and the good mail that users report.
    let reports: (any MailResponder)?
    let senders: (any SenderWatch)?
    let milters: (any MilterSource)?
    let recipients: (any RecipientLookup)?
    package let slowing: Slowing
    package let bar = IntakeBar()
    /// Returns the holds that the node's restrictions put on a new message.
    package let restrictions = Hook<Envelope, [Envelope.Hold]> { _ in [] }
    /// Returns the reply if a tenant on the path has used up its share of the queue.
    package let queueRefusal = Hook<RecipientPath, Reply?> { _ in nil }
    /// Looks for the proof of a domain. Nil if no check is due.
    package let proofCheck = Hook<Domain, Task<Void, Never>?> { _ in nil }
    /// Returns how long a message can wait without leaving a core idle.
    package let coreSlack = Hook<Void, Duration> { .zero }
    package let clock: @Sendable () -> Timestamp
    let refusals: RefusalLedger
    let signatures: SigningBatch
    private let current: Mutex<IntakePolicy>

    package init(
        policy: IntakePolicy, store: any QueueStore, feed: any MessageFeed, events: any EventSink,
        metrics: NodeMetrics, authenticator: Authenticator, resolver: (any DNSResolver)?, budget: OctetBudget,
        census: SessionCensus, ids: QueueIDSource, gate: (any IntakeGate)? = nil,
        responder: (any MailResponder)? = nil, bounces: (any BounceHandler)? = nil,
        reports: (any MailResponder)? = nil, senders: (any SenderWatch)? = nil,
        milters: (any MilterSource)? = nil, recipients: (any RecipientLookup)? = nil,
        slowing: Slowing = Slowing(), signingExecutor: (any TaskExecutor)? = nil,
        clock: @escaping @Sendable () -> Timestamp
    ) {
        current = Mutex(policy)
        self.store = store
        refusals = RefusalLedger(store)
        signatures = SigningBatch(executor: signingExecutor, clock: clock)
        self.feed = feed
        self.events = events
        self.metrics = metrics
        self.authenticator = authenticator
        self.resolver = resolver
        self.budget = budget
        self.census = census
        self.ids = ids
        self.gate = gate
        self.responder = responder
        self.bounces = bounces
        self.reports = reports
        self.senders = senders
        self.milters = milters
        self.recipients = recipients
        self.slowing = slowing
        self.clock = clock
    }

    package var policy: IntakePolicy { current.withLock { $0 } }

    /// Transactions that are open end under the policy under which they began; the next of a session goes by this.
    package func adopt(_ policy: IntakePolicy) { current.withLock { $0 = policy } }

    package func receiver(for facts: ConnectionFacts, listener: ListenerName) -> any MailReceiver {
        IntakeSession(facts: facts, listener: listener, flow: self, policy: policy)
    }
}
