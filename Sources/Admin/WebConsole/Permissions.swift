import AdminProtocol
import Foundation
import NodeConfiguration

/// Which role may use which route of the admin API. The page reaches no route that is not listed here.
enum Permissions {
    typealias Role = WebConfiguration.Role

    /// The fields of a change that decide who may make it.
    struct Change: Decodable {
        var reason: String?
        var allowDangerous: Bool?
        var by: String?
    }

    /// `*` stands for one part of the path.
    private static let reading: [(Role, [String])] = [
        (
            .view,
            [
                "status", "cluster", "cluster/members", "cluster/doctor", "cluster/operators", "overview/*",
                "messages", "explain/*",
                "quarantine", "quarantine/*", "sources", "hosts", "hosts/report", "blocks", "verdicts",
                "entries/senders", "filter/*", "learning",
            ]
        ),
        (.helpDesk, ["quarantine/*/preview"]),
    ]

    private static let changing: [(Role, [String])] = [
        (.helpDesk, ["quarantine/release", "learning", "messages/*/retry"]),
        (
            .administrator,
            [
                "quarantine/delete", "messages/*/hold", "messages/*/release", "messages/*/bounce",
                "messages/*/delete", "hosts/*", "orders",
                "cluster/orders", "verdicts/drop",
            ]
        ),
    ]

    /// The lowest role for a path below `/v1/`. Nil if no role has it.
    static func role(for path: Substring, change: Change?) -> Role? {
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        let role = (change == nil ? reading : changing).first { _, patterns in
            patterns.contains {
                $0.split(separator: "/").elementsEqual(parts) { $0 == $1 || $0 == "*" && !$1.isEmpty }
            }
        }?.0
        // Releasing a virus, and undoing all lessons of one teacher.
        return change?.allowDangerous == true || change?.by != nil ? role.map { _ in .administrator } : role
    }
}
