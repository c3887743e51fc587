package import AdminProtocol

/// A message in quarantine, as the admin API and the other members get it.
package struct QuarantineEntry: Codable, Sendable {
    package var id: String
    /// The member that stores the message.
    package var node = ""
    package var receivedAt: Moment
    package var expires: Moment
    package var client: String?
    package var sender: String
    /// Those that match the filter and for which the message is still in quarantine.
    package var recipients: [String]
    package var author: String
    package var subject: String
    package var sizeOctets: Int
    package var score: Double
    package var reason: String
    /// Hard reasons as `name: evidence`, then the names of the other findings.
    package var findings: [String]
    package var isAdministratorOnly: Bool
    /// The tenant whose quarantine has the message.
    package var tenant: String?
    /// For the recipients that an alias leads to: the address as written, and each further alias.
    package var aliases: [String: [String]]?
    /// The recipients to which a release forwards the message.
    package var forwards: [String]?
    /// True if the message is here only because it would be forwarded to the outside.
    package var isStoppedForward: Bool?
    /// The recovery that holds the message, such as `restore`. A release keeps this hold, because it could be a second release.
    package var heldBy: String?
}

/// A member that did not answer, or that could not do what was asked.
package struct MemberFailure: Codable, Sendable, Hashable {
    package var node: String
    package var reason: String
}

/// A part of a listing, newest first. It may be short or empty although more follows.
package struct QuarantinePage: Codable, Sendable {
    package static let entriesMost = 500

    package var schema = AdminAPI.schema
    package var entries: [QuarantineEntry] = []
    /// The cursor for the next page: all entries on it have a lower id.
    package var next: String?
    package var unanswered: [MemberFailure] = []

    package init() {}

    /// Ends the page after `count` entries.
    package mutating func limit(to count: Int) {
        guard entries.count > count else { return }
        entries.removeLast(entries.count - count)
        next = entries.last?.id
    }

    package mutating func append(_ page: QuarantinePage) {
        entries += page.entries
        next = page.next
        unanswered += page.unanswered.filter { !unanswered.contains($0) }
    }
}
