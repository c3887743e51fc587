import MailValues

/// The tenants whose mail all hosts of one site have refused with a 421 that no rule explains.
///
/// Such a reply can be about the sender or about the site. What happens to the mail of other tenants decides.
struct TenantRests: Sendable {
    /// If so many tenants rest, with no delivery since their refusals, the site may refuse everybody.
    static let countForSite = 3
    /// The site then rests for this fraction of `siteRestFirst`, and for as much more with each further tenant.
    /// So a few careless tenants hardly delay the others, and a site that does refuse everybody is not flooded.
    static let stepsInSiteRest = 120
    /// Messages in `interrupted`. Then it starts again.
    static let interruptedMost = 1_000

    struct Rest: Sendable {
        let until: Timestamp
        let failure: HostFailure
        fileprivate let deliveriesBefore: Int
    }

    /// By the number in `Tenants`.
    private(set) var rests: [UInt16: Rest] = [:]
    private var deliveries = 0
    private var interrupted: Set<QueueID> = []

    /// Its time may have passed.
    subscript(tenant: UInt16) -> Rest? { rests[tenant] }

    func hasRests(now: Timestamp) -> Bool { rests.values.contains { $0.until > now } }

    /// Returns for how many steps the site rests.
    mutating func begin(for tenant: UInt16, _ failure: HostFailure, until: Timestamp, now: Timestamp) -> Int {
        rests = rests.filter { $1.until > now }
        rests[tenant] = Rest(until: until, failure: failure, deliveriesBefore: deliveries)
        let undisputed = rests.values.count { [deliveries] in $0.deliveriesBefore == deliveries }
        return max(0, undisputed - Self.countForSite + 1)
    }

    mutating func end(for tenant: UInt16) { rests[tenant] = nil }

    mutating func noteDelivery() { deliveries += 1 }

    /// Notes a 421 on a kept connection, which may only have been too old. True if it is the message's second.
    mutating func noteInterruption(of id: QueueID) -> Bool {
        if interrupted.remove(id) != nil { return true }
        if interrupted.count >= Self.interruptedMost { interrupted = [] }
        interrupted.insert(id)
        return false
    }
}
