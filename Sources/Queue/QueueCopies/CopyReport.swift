package import AdminProtocol

extension Routes {
    package static let copies = Get<CopyReport>(
        "copies?verify", role: .view,
        "Count each member's mail with and without a second copy. With verify=true, compare all ids first.")
    package static let restart = AdminRoute<NoBody, NoBody>(
        "restart", "Restart the node, while new clients wait at its ports.")
    package static let lostMail = Get<UncopiedList>(
        "copies/lost?node", role: .helpDesk,
        "List the mail of a member that had no second copy, as last heard.")
    package static let doubtfulCopies = Get<DoubtfulCopies>(
        "copies/doubtful?node", "Count the copies of a member's mail that its eviction would make held mail.")
    package static let releaseCopies = AdminRoute<DoubtfulCopies.Release, DoubtfulCopies>(
        "copies/release",
        "Deliver the doubtful copies of a member's mail, if it is evicted within ten minutes.")
}

/// The copies of one member's mail that may be out of date.
package struct DoubtfulCopies: Codable, Sendable {
    package struct Release: Codable, Sendable {
        /// The name of the member.
        package var node: String

        package init(node: String) { self.node = node }
    }

    package var schema = AdminAPI.schema
    /// How many each holder has, by its name.
    package var holders: [String: Int]
    package var unanswered: [String: String]
}

package struct CopyReport: Codable, Sendable {
    package struct Member: Codable, Sendable, Equatable {
        /// False until `chappe store upgrade`, in a cluster of an earlier release.
        package var isOn: Bool
        package var zone: String?
        /// Its own messages that have a copy on a living member, and those that should have one and do not.
        package var copied: Int
        package var uncopied: Int
        /// The copies that it holds for others.
        package var held: Int
        /// Its messages that another member has queued too. Only with `verify`.
        package var doubled: Int?
        /// Its messages with the hold `take-over`, and the copies that are about to get that hold.
        package var doubtful: Int?
        /// Of `held`, the copies whose owner is dead or evicted. They are the only ones that a running member has.
        package var orphaned: Int?
    }

    package var schema = AdminAPI.schema
    package var members: [String: Member] = [:]
    package var unanswered: [String: String] = [:]
}

/// The mail of one member that has no second copy.
package struct UncopiedList: Codable, Sendable {
    package struct Message: Codable, Sendable {
        package var id: String
        package var sender: String
        package var recipients: Int
        /// The first few.
        package var to: [String]
    }

    static let messagesMost = 1000

    package var schema = AdminAPI.schema
    package var node: String
    package var at: Moment
    /// It may be more than are listed.
    package var count: Int
    package var messages: [Message]
    /// How many of its other messages had their copy at each member. An answer names only those that are not running.
    package var copiesAt: [String: Int]
    /// The node id of each of those members, which tells it from its replacement.
    package var holderIDs: [String: String]?
    /// In an answer: the node that sent the list is dead, or no member any more.
    package var isGone: Bool?
}
