/// The answer to `GET /v1/entries/<table>`: the operator's entries that are in force.
package struct EntryList: Codable, Sendable {
    package var schema = AdminAPI.schema
    package var entries: [EntryRow]

    package init(_ entries: [EntryRow]) { self.entries = entries }
}

package struct EntryRow: Codable, Sendable {
    package var text: String
    package var reason: String
    package var by: String
    package var addedAt: Moment
    package var expires: Moment?
    /// It was added outside a cluster, so it applies only to this node.
    package var isLocal: Bool

    package init(text: String, reason: String, by: String, addedAt: Moment, expires: Moment?, isLocal: Bool) {
        self.text = text
        self.reason = reason
        self.by = by
        self.addedAt = addedAt
        self.expires = expires
        self.isLocal = isLocal
    }
}
