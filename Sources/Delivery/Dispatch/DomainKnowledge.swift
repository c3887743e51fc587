import MailValues

/// Where the mail of one `DomainIndex` goes, according to the last lookup.
struct DomainKnowledge: Sendable {
    enum Kind {
        case unknown
        /// After `until` the domain is looked up again. Delivery continues during that lookup.
        case site(Int, until: Timestamp)
        /// The domain accepts no mail. Its entries bounce with this reply.
        case never(Reply, until: Timestamp)
        /// The lookup failed temporarily.
        case resting(until: Timestamp)
    }

    var kind = Kind.unknown
    var isResolving = false
    var isInWakeQueue = false
    /// The domain is in its site's queue.
    var isQueued = false
    var lookUpFailures = 0
}
