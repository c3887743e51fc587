import AdminProtocol

package enum QuarantineAction: String, Codable, Sendable, CaseIterable {
    case release, delete

    /// Messages in one request. A release copies each message, and must end before the call times out.
    package var idsMost: Int { self == .release ? 20 : 500 }
}

/// A request to release or delete messages.
package struct QuarantineChange: Codable, Sendable {
    package var ids: [String]
    /// An `AddressPattern`. The messages stay in quarantine for their other recipients.
    package var recipient: String?
    package var reason: String
    /// Also release what only the administrator may release.
    package var allowDangerous: Bool?

    package init(ids: [String], recipient: String? = nil, reason: String, allowDangerous: Bool = false) {
        self.ids = ids
        self.recipient = recipient
        self.reason = reason
        self.allowDangerous = allowDangerous
    }
}

package struct QuarantineChangeAnswer: Codable, Sendable {
    package struct Item: Codable, Sendable {
        package var id: String
        /// For how many recipients the message was released or deleted.
        package var recipients = 0
        /// The queue id of the released message.
        package var queuedAs: String?
        /// The owner of another hold, which keeps the released message in the queue.
        package var heldBy: String?
        /// Why nothing was changed.
        package var problem: String?
        /// True if the scan before the release found a virus that was not known.
        package var hasNewVirus: Bool?
        /// The members that have not stored the latest changes of this node's mail. The message can return there.
        package var holdersBehind: [String]?
    }

    package var schema = AdminAPI.schema
    /// One for each message that was found.
    package var results: [Item] = []
    package var unanswered: [MemberFailure] = []

    package init() {}

    package mutating func append(_ answer: QuarantineChangeAnswer) {
        results += answer.results
        unanswered += answer.unanswered.filter { !unanswered.contains($0) }
    }
}
