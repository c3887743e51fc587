/// The body of `POST /v1/orders`: an unsigned order for a standalone node. Members use `POST
/// /v1/cluster/orders`.
package struct LocalOrderRequest: Codable, Hashable, Sendable {
    package enum Kind: String, Codable, Sendable, CaseIterable { case block, verdict, revocation, entry }

    package var schema: Int? = AdminAPI.schema
    package var kind: Kind
    /// Of a block: `198.51.100.7`, `198.51.100.0/24` or `account anna`. Of an entry: the name of its
    /// table, a space and its text. Else a fingerprint.
    package var subject: String
    /// More subjects, only for entries. The node accepts all or none.
    package var more: [String]?
    /// Whether it takes back what an older one ordered; nil: no.
    package var isLifted: Bool?
    package var reason: String
    /// How long it holds; nil: until a newer one.
    package var seconds: Int?
    /// Who gives it, as people know that person; nil: whoever the socket says.
    package var by: String?

    package init(
        kind: Kind, subject: String, isLifted: Bool? = nil, reason: String, seconds: Int? = nil,
        by: String? = nil
    ) {
        self.kind = kind
        self.subject = subject
        self.isLifted = isLifted
        self.reason = reason
        self.seconds = seconds
        self.by = by
    }
}
