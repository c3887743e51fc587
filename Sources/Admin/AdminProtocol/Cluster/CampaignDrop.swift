/// The body of `POST /v1/verdicts/drop`, which deletes the messages that are held for a campaign, on all members.
package struct CampaignDrop: Codable, Sendable {
    package struct Answer: Codable, Sendable {
        package var schema = AdminAPI.schema
        /// By member.
        package var deleted: [String: Int]
        package var unanswered: [String: String]

        package init(deleted: [String: Int], unanswered: [String: String]) {
            self.deleted = deleted
            self.unanswered = unanswered
        }
    }

    package var fingerprint: String
    package var reason: String
    /// Set by the node.
    package var by: String?

    package init(fingerprint: String, reason: String) {
        self.fingerprint = fingerprint
        self.reason = reason
    }
}
