package import AdminProtocol
import ClusterInterface
import FilterValues

/// One list in the admin API.
package struct ListRow: Codable, Sendable {
    package enum State: String, Codable, Sendable, CaseIterable {
        case off, untested, healthy, limited, failing
    }

    package var name: String
    /// `hosts`, `domains`, `addresses` or `local`.
    package var type: String
    /// The zone, the path, or the server of a download.
    package var source: String
    package var mode: String
    package var state = State.off
    package var problem: String?
    /// The time of the last test, or of the file's last change.
    package var updatedAt: Moment?
    /// The member that ran the test or has the file.
    package var member: String?
    /// Of the whole cluster, since 00:00 UTC.
    package var queriesToday: Int?
    package var dailyLimit: Int?
    /// On this node, since it started.
    package var hits: Int?
    package var entries: Int?
    package var terms: String?
    /// In a check: the entries for the subject. Nil if the list gave no valid answer.
    package var matches: [Match]?

    package struct Match: Codable, Sendable {
        package var finding: String
        package var weight: Double
        package var meaning: String

        package init(_ hit: ListHit) {
            (finding, weight, meaning) = (hit.listing.name, hit.listing.weight, hit.listing.meaning)
        }
    }

    package init(_ list: DNSList) {
        (name, type, source, mode) = (list.name, list.kind.rawValue, list.zone, list.mode.rawValue)
        (dailyLimit, terms) = (list.dailyLimit, list.terms)
    }

    package init(_ list: LocalList) {
        (name, type, source, mode) = (list.name, "local", list.source, list.mode.rawValue)
    }
}

/// The answer to `GET lists` and `GET lists/check`.
package struct ListOverview: Codable, Sendable {
    package var lists: [ListRow]
    package init(_ lists: [ListRow]) { self.lists = lists }
}
