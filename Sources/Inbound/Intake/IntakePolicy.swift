package import MailAuthentication
package import MailValues
package import MessageFormat
import QueueEngine
package import RoutingPolicy
package import SMTPProtocol

/// What intake goes by: made at each reload, then shared by all transactions that begin under it.
package final class IntakePolicy: Sendable {
    package struct Listener: Sendable {
        package var kind: ClientIdentity.ListenerKind
        /// Look up the client's name (PTR, confirmed) beside the session, for the trace header.
        package var looksUpNames = false
        /// Peers that may say XCLIENT.
        package var xclientPeers = NetworkSet()

        /// Whose name accounts may write into From.
        package var authors = AuthorRule.own

        /// Messages are taken and held.
        package var holdsMessages = false

        /// What is done about those of whom nothing good is known.
        package var reputation = GateRule.off
        /// What is done about messages of which nothing good is known.
        package var verdicts = CampaignRule.off

        package init(kind: ClientIdentity.ListenerKind) { self.kind = kind }
    }

    package let hostname: Domain
    /// Whom clients that are turned away may ask.
    package let postmaster: Mailbox?
    package let relay: RelayPolicy
    package let listeners: [ListenerName: Listener]
    package let headerRules: HeaderRules
    package let sessionLimits: SessionCensus.Limits
    package let slowing: Slowing.Limits
    /// `Received` fields beyond which a message goes in circles (RFC 5321 §6.3: at least 100).
    package let hopLimit: Int
    /// Octets of one chunk of a large message; up to this a message is one value of the store.
    package let chunkOctets: Int
    /// Examines each message that passes the header and campaign checks.
    package let judge: (any MessageJudge)?
    /// Nil if all mail belongs to the default pool.
    package let pools: PoolChoice?
    let hasSeveralPools: Bool
    package let signer: DKIMSigner
    /// Nil if no message is changed or sealed.
    package let changes: ChangePolicy?
    /// Turns SRS addresses back into the original senders.
    package let senderRewriting: SenderRewriting?
    /// Senders whose mail gets VERP even without the parameter, if their client may relay. In lower case.
    package let verpSenders: Set<String>
    /// How long delivery tries a message.
    package let lifetime: Duration

    package init(
        hostname: Domain, postmaster: Mailbox? = nil, relay: RelayPolicy, listeners: [ListenerName: Listener],
        headerRules: HeaderRules,
        sessionLimits: SessionCensus.Limits, slowing: Slowing.Limits = Slowing.Limits(), hopLimit: Int = 100,
        chunkOctets: Int = 256 * 1024, judge: (any MessageJudge)? = nil, pools: PoolChoice? = nil,
        signer: DKIMSigner = DKIMSigner(), changes: ChangePolicy? = nil,
        senderRewriting: SenderRewriting? = nil,
        verpSenders: Set<String> = [], lifetime: Duration = RetrySchedule().lifetime
    ) {
        precondition(
            headerRules.limits.sectionOctets <= chunkOctets, "the header section must fit the first chunk")
        self.hostname = hostname
        self.postmaster = postmaster
        self.relay = relay
        self.listeners = listeners
        self.headerRules = headerRules
        self.sessionLimits = sessionLimits
        self.slowing = slowing
        self.hopLimit = hopLimit
        self.chunkOctets = chunkOctets
        self.judge = judge
        self.pools = pools
        hasSeveralPools = (pools?.names.count ?? 0) > 1
        self.signer = signer
        self.changes = changes
        self.senderRewriting = senderRewriting
        self.verpSenders = verpSenders
        self.lifetime = lifetime
    }

    /// The same policy with another judge, such as the node's filter, which outlives a reload.
    package func with(judge: (any MessageJudge)?) -> IntakePolicy {
        IntakePolicy(
            hostname: hostname, postmaster: postmaster, relay: relay, listeners: listeners,
            headerRules: headerRules, sessionLimits: sessionLimits, slowing: slowing, hopLimit: hopLimit,
            chunkOctets: chunkOctets, judge: judge, pools: pools, signer: signer, changes: changes,
            senderRewriting: senderRewriting, verpSenders: verpSenders, lifetime: lifetime)
    }
}
