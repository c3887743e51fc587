package import AdminProtocol
import MailValues
import QueueEngine

/// Selects the dropped messages that match all given conditions.
package struct DroppedSelection: Codable, Sendable, Equatable {
    /// Ids, or their beginnings.
    package var ids: [String]?
    /// An `AddressPattern`.
    package var sender: String?
    package var recipient: String?
    /// The member that asked for the drop.
    package var member: String?
    /// Text in the author or the reason of the drop.
    package var reason: String?
    package var tenant: String?
    /// A change needs this if there is no other condition.
    package var all: Bool?

    package init() {}

    package var isEmpty: Bool {
        (ids ?? []).isEmpty && [sender, recipient, member, reason, tenant].allSatisfy { $0 == nil }
            && all != true
    }

    /// Whether a recovery includes erased mail and leftovers. That needs ids, or a `member` that is not in `members`.
    ///
    /// That is "erasure", or an evicted member, which may have reported a false take-over.
    func isOnPurpose(members: [String]) -> Bool {
        !(ids ?? []).isEmpty || member.map { !members.contains($0) } == true
    }

    func matches(_ id: QueueID) -> Bool {
        guard let ids, !ids.isEmpty else { return true }
        return ids.contains { !$0.isEmpty && id.text.starts(with: $0.uppercased().utf8) }
    }

    func matches(_ envelope: Envelope) -> Bool {
        if let tenant, !envelope.owners.contains(.tenant(tenant)) { return false }
        if let member, envelope.droppingMember != member { return false }
        if let reason, !AddressPattern("*\(reason)*").matches(envelope.drop?.reason ?? "") { return false }
        if let sender, !AddressPattern(sender).matches(envelope.reversePath.description) { return false }
        guard let pattern = recipient.map({ AddressPattern($0) }) else { return true }
        return envelope.recipients.contains {
            $0.progress.state == .waiting && pattern.matches($0.mailbox.description)
        }
    }
}

/// The body of `POST /v1/dropped/list`, `…/recover` and `…/purge`.
package struct DroppedRequest: Codable, Sendable {
    package var selection: DroppedSelection
    /// For a listing: only lower ids.
    package var cursor: String?
    /// For a change.
    package var reason: String?
    /// Set by the node.
    var by: String?

    package init(_ selection: DroppedSelection, cursor: String? = nil, reason: String? = nil) {
        (self.selection, self.cursor, self.reason) = (selection, cursor, reason)
    }
}

/// A part of a listing, newest first.
package struct DroppedPage: Codable, Sendable {
    package struct Entry: Codable, Sendable {
        package var id: String
        /// The member that stores the message.
        package var node: String
        package var sender: String
        /// The first few.
        package var recipients: [String]
        package var recipientCount: Int
        package var sizeOctets: Int
        package var wasQuarantined: Bool
        /// The member that asked for the drop.
        package var member: String
        package var reason: String
        package var droppedAt: Moment
        package var expires: Moment
    }

    /// A page of the longest entries fits into one call.
    static let entriesMost = 100
    static let recipientsMost = 3

    package var schema = AdminAPI.schema
    package var entries: [Entry] = []
    /// The cursor for the next page.
    package var next: String?
    package var unanswered: [String: String] = [:]

    package init() {}
}

/// The result of a recovery or a purge.
package struct DroppedChange: Codable, Sendable {
    package var schema = AdminAPI.schema
    /// The number of messages, by member.
    package var changed: [String: Int]
    package var unanswered: [String: String] = [:]
}
