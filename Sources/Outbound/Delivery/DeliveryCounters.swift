package import MailValues

/// What delivery has done since it started.
package struct DeliveryCounters: Sendable, Equatable {
    /// Attempts that reached a transaction; recipients are counted in the others.
    package var transactions = 0
    package var delivered = 0
    package var deferred = 0
    package var bounced = 0
    package var expired = 0
    package var deleted = 0
    /// Entries put to rest with their dead site, unattempted.
    package var suspended = 0
    /// Recipients for whom the final dot may have arrived without an answer.
    package var possibleDuplicates = 0
    /// Failed handshakes, and STARTTLS answered with 421, after which the same host was dialled in clear.
    package var clearFallbacks = 0
    /// Connections that were not used, because the host did not meet a DANE or MTA-STS policy.
    package var policyFailures = 0
    /// Attempts that ended because we could not read our own envelope or content.
    package var unreadable = 0
    package var connections = 0
    package var connectionsFailed = 0
    package var sitesFailed = 0
    package var reports = 0
    package var doubleBounces = 0
    package init() {}
}

/// A snapshot of the delivery state.
package struct DeliveryStatus: Sendable, Equatable {
    package var counters = DeliveryCounters()
    package var messages = 0
    package var waiting = 0
    package var ready = 0
    package var inFlight = 0
    package var held = 0
    /// Messages by the check that owns their first hold. No count is zero.
    package var heldForReview: [HoldingCheck: Int] = [:]
    /// Messages in quarantine. No other figure includes them.
    package var quarantined = 0
    /// Those of them that are bounces: the senders do not know that their mail has failed.
    package var undeliverableBounces = 0
    /// Other failed mail without a sender in quarantine, such as bounces to addresses that do not exist.
    package var unreturnable = 0
    /// Of all entries: a message for several domains counts for each.
    package var octets = 0
    package var connections = 0
    package var connectionsIdle = 0
    package var sites = 0
    package var sitesResting = 0
    /// Ready entries of large messages for which no memory is free.
    package var waitingForMemory = 0
    /// Hosts that refuse the login of a route, as of the last try at each.
    package var refusedLogins: [RefusedLogin] = []
    package var archiveFailures: [Mailbox: ArchiveFailure] = [:]
    package init() {}
}
