import DequeModule
import MailValues

/// Where the mail of one `DomainIndex` goes, according to the last lookup.
struct DomainKnowledge: Sendable {
    enum Kind {
        case unknown
        /// After `until` the domain is looked up again. Delivery continues during that lookup.
        case site(Int, until: Timestamp)
        /// As `site`, for mail of a pool: each of its addresses has a site of its own.
        case pooled(Destination, until: Timestamp)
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
    var seat = TurnQueue.Seat()
    /// Only for large mail.
    var transferShare = TransferRoom.Share()
    var lookUpFailures = 0
    /// For mail of a pool: the tickets that sites hold for this domain, and its place in the `Rotation`.
    var ticketCount = 0
    var turn: UInt32 = 0
    /// New messages that get their node once the provider is known.
    var unplaced: Deque<QueueID> = []
}
