import Foundation
import Testing

@Suite("The routes of a real node")
struct PageRightsTests {
    private struct Document: Decodable {
        struct Operation: Decodable {
            enum CodingKeys: String, CodingKey { case role = "x-role" }
            var role: String?
        }

        var paths: [String: [String: Operation]]
    }

    private static let objects = [
        "tenants", "source-addresses", "domains", "accounts", "keys", "tokens", "sender-entries", "webhooks",
        "mailings",
    ]

    /// `*` stands for one part of the path.
    private static let rights: [(method: String, role: String, paths: [String])] = [
        (
            "get", "view",
            [
                "status", "cluster", "cluster/members", "cluster/doctor", "cluster/operators", "overview/*",
                "messages", "explain/*", "quarantine", "quarantine/*", "sources", "hosts", "hosts/report",
                "blocks", "verdicts", "entries/senders", "filter/*", "learning",
                "av", "copies", "config/state", "customers/*", "usage", "suppressions", "suppressions/entry",
                "figures", "domains/*/records", "tenants/*/quotas",
            ] + objects + objects.map { "\($0)/*" }
        ),
        ("put", "help-desk", ["sender-entries/*"]), ("delete", "help-desk", ["sender-entries/*"]),
        ("patch", "help-desk", ["sender-entries/*"]), ("patch", "administrator", objects.map { "\($0)/*" }),
        ("put", "administrator", objects.map { "\($0)/*" }),
        ("delete", "administrator", objects.map { "\($0)/*" } + ["customers/replaced"]),
        ("get", "view", ["erasures"]), ("post", "administrator", ["erasures/*"]),
        ("get", "help-desk", ["quarantine/*/preview", "copies/lost"]),
        ("post", "help-desk", ["quarantine/release", "learning", "messages/*/retry", "suppressions/remove"]),
        (
            "post", "administrator",
            [
                "quarantine/delete", "messages/*/hold", "messages/*/release", "messages/*/bounce",
                "messages/*/delete", "hosts/*", "orders", "cluster/orders", "verdicts/drop",
                "suppressions/add",
                "customers/import", "domains/*/move",
            ]
        ),
    ]

    private static func matches(_ pattern: String, _ path: String) -> Bool {
        "v1/\(pattern)".split(separator: "/").elementsEqual(path.split(separator: "/")) {
            $0 == $1 || $0 == "*"
        }
    }

    @Test("each role of the page has its released rights, and no others")
    func roles() async throws {
        try await Threads.run {
            let node = try NodeProcess(.init(sinkPort: FreePort.take()))
            let (code, output) = try node.chappe("openapi")
            try #require(code == 0, "\(output)")
            let paths = try JSONDecoder().decode(Document.self, from: Data(output.utf8)).paths
            for (path, operations) in paths {
                for (method, operation) in operations {
                    let right = Self.rights.first {
                        $0.method == method && $0.paths.contains { Self.matches($0, path) }
                    }
                    #expect(operation.role == right?.role, "\(method) \(path)")
                }
            }
            for (method, _, patterns) in Self.rights {
                for pattern in patterns {
                    #expect(
                        paths.contains { Self.matches(pattern, $0.key) && $0.value[method] != nil },
                        "\(pattern)")
                }
            }
        }
    }
}
