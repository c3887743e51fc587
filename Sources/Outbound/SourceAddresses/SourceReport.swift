package import MailValues

/// What delivery has seen since its last report.
package struct SourceReport: Sendable, Equatable {
    /// Results by recipient.
    package struct Counts: Sendable, Equatable, Codable {
        package var delivered = 0
        package var deferred = 0
        package var bounced = 0

        package init(delivered: Int = 0, deferred: Int = 0, bounced: Int = 0) {
            self.delivered = delivered
            self.deferred = deferred
            self.bounced = bounced
        }

        package mutating func add(_ other: Counts) {
            delivered += other.delivered
            deferred += other.deferred
            bounced += other.bounced
        }
    }

    /// A provider replied that it blocks an address.
    package struct Refusal: Sendable, Equatable {
        package let address: IPAddress
        package let provider: String
        package let reply: Reply

        package init(of address: IPAddress, by provider: String, _ reply: Reply) {
            self.address = address
            self.provider = provider
            self.reply = reply
        }
    }

    package var counts: [IPAddress: Counts] = [:]
    package var refusals: [Refusal] = []

    package init() {}
}

/// Delivery, as the watch over source addresses sees it.
package protocol SourceUser: AnyObject, Sendable {
    func takeSourceReport() -> SourceReport

    /// Replaces all conditions. When it returns, no further message starts from an address that is not usable.
    ///
    /// A refusal that was not yet taken with a report stays in force.
    func apply(_ conditions: [IPAddress: SourceCondition])
}
