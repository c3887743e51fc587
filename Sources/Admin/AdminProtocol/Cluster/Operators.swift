/// `GET /v1/cluster/operators`: the authorized and the removed operator keys.
package struct OperatorList: Codable, Hashable, Sendable {
    package struct Row: Codable, Hashable, Sendable {
        /// The public half, hexadecimal.
        package var key: String
        /// It was made by `chappe init`.
        package var isFirst: Bool
        /// False: an operator removed it.
        package var isObeyed: Bool
        /// Why it was added or removed, and by whom; nil: it is the first one and holds.
        package var reason: String?
        package var by: String?
        /// By which the members know that it was added, in base64: its holder signs with them.
        package var grants: String?
        /// Marks of all that it signed and that holds, in base64: who removes it lists them.
        package var signatures: String

        package init(
            key: String, isFirst: Bool, isObeyed: Bool, reason: String?, by: String?, grants: String?,
            signatures: String
        ) {
            self.key = key
            self.isFirst = isFirst
            self.isObeyed = isObeyed
            self.reason = reason
            self.by = by
            self.grants = grants
            self.signatures = signatures
        }
    }

    package var schema = AdminAPI.schema
    package var keys: [Row]
    /// Members that would obey the first key alone.
    package var behind: [String]

    package init(keys: [Row], behind: [String]) {
        self.keys = keys
        self.behind = behind
    }
}

/// The answer to `POST /v1/cluster/departure`: the node is in no cluster any more, and has its queue.
package struct DepartureAnswer: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    /// The cluster that it left; nil: it is not known any more.
    package var cluster: String?
    package var queuedMessages: Int
    /// Absent if there are none.
    package var quarantinedMessages: Int?
    /// Why the queue is held from the next start on, and the node has to be restarted; nil: it is delivered as before.
    package var heldBecause: String?

    package init(cluster: String?, queuedMessages: Int, heldBecause: String?) {
        self.cluster = cluster
        self.queuedMessages = queuedMessages
        self.heldBecause = heldBecause
    }
}
