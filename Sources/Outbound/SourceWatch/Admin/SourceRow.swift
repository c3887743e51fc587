package import AdminProtocol
package import SourceAddresses

/// One source address in the admin API.
package struct SourceRow: Codable, Sendable {
    package enum State: String, Codable, Sendable, CaseIterable {
        case active, returning, listed, suspended, forced
        /// The node's host does not have the address.
        case missing

        init(_ condition: SourceCondition) {
            self =
                condition.isSuspended
                ? .suspended
                : condition.isForced
                    ? .forced
                    : condition.listedPoints > 0 ? .listed : condition.percent < 100 ? .returning : .active
        }
    }

    package struct Refusal: Codable, Sendable {
        package let provider: String
        package let reply: String
        package let since: Moment
        package let until: Moment
        package let member: String?
    }

    package struct Order: Codable, Sendable {
        /// See `SourceOrder`.
        package let text: String
        package let reason: String
        package let by: String
        package let since: Moment
        package let until: Moment?
    }

    package struct Day: Codable, Sendable {
        /// In UTC: `2026-01-31`.
        package let date: String
        package let recipients: SourceReport.Counts
    }

    package let address: String
    /// The host name of the node that uses it; nil means every node.
    package let node: String?
    package let helloName: String?
    package let via: String?
    /// Behind NAT: the address on the node's interface.
    package let local: String?
    /// Weights by the name of the pool.
    package let pools: [String: Int]
    package let state: State
    /// The percentage of its weight that counts.
    package let percent: Int
    /// Providers for which it is not used now.
    package let notFor: [String]
    /// Members whose host does not have it.
    package let missingOn: [String]
    package let listings: [ListingRow]
    package let refusals: [Refusal]
    package let orders: [Order]
    /// Of all members, newest first. The first element is today.
    package let sent: [Day]
}

/// The newest listing of an address or a domain in one list.
package struct ListingRow: Codable, Sendable {
    package let subject: String
    package let list: String
    package let since: Moment
    /// Nil while it is listed.
    package let until: Moment?
    /// It ended because the list stopped working.
    package let isDropped: Bool
    /// Listings in this list so far.
    package let count: Int
    /// The list's TXT record, or else the meaning of its answer.
    package let text: String
    package let removal: String?
}

/// The answer to `GET sources`.
package struct SourceOverview: Codable, Sendable {
    package struct List: Codable, Sendable {
        package let name: String
        package let member: String?
        package let checkedAt: Moment?
        /// Why it does not count.
        package let problem: String?
    }

    package var schema = AdminAPI.schema
    package var addresses: [SourceRow]
    package let domains: [ListingRow]
    package let lists: [List]
}

/// The answer to `GET sources/check`.
package struct SourceCheck: Codable, Sendable {
    package struct Line: Codable, Sendable {
        package enum Result: String, Codable, Sendable, CaseIterable { case ok, problem, unknown }

        /// The name of a list, or `reverse DNS`.
        package let check: String
        package let result: Result
        package let detail: String
    }

    package var schema = AdminAPI.schema
    package let address: String
    package let lines: [Line]
}
