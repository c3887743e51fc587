package import AdminProtocol

/// One entry in the admin API.
package struct SuppressionRow: Sendable, Codable, Equatable {
    package var address: String
    package var reason: Suppression.Reason
    package var since: Moment
    package var expires: Moment?
    package var note: String
    package var origin: String
    package var tenant: String?
    /// Nil in an answer of release 0.3.0, whose entries stop all mail.
    package var scope: Suppression.Scope?

    package init(_ entry: Suppression) {
        (address, reason, since) = (entry.address.description, entry.reason, Moment(entry.changedAt))
        (expires, note, origin) = (entry.expires.map { Moment($0) }, entry.note, entry.origin)
        (tenant, scope) = (entry.address.tenant, entry.scope)
    }
}

/// `GET suppressions`
package struct SuppressionPage: Sendable, Codable {
    package var schema = AdminAPI.schema
    package var rows: [SuppressionRow] = []
    /// The cursor of the next page. A page may be empty although more follow.
    package var next: String?

    package init() {}
}

/// `POST suppressions/add` and `POST suppressions/remove`
package struct SuppressionChange: Sendable, Codable {
    /// Octets of the addresses in one request, with their quotes and commas.
    package static let octetsMost = AdminAPI.requestOctets / 3

    package var addresses: [String]
    package var reason: String
    /// How long added entries apply. Nil means forever.
    package var seconds: Int?
    /// Whose list is changed. Nil means that of the caller.
    package var tenant: String?

    package init(addresses: [String], reason: String, seconds: Int? = nil) {
        (self.addresses, self.reason, self.seconds) = (addresses, reason, seconds)
    }
}

package struct SuppressionChangeAnswer: Sendable, Codable {
    package var schema = AdminAPI.schema
    package var changed = 0
    /// For a removal: the addresses that were not on the list.
    package var unchanged = 0
    /// The members that have not confirmed the change. They get it when they are reachable.
    package var unconfirmed: [String] = []

    package init() {}
}
