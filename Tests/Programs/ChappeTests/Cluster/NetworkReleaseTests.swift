import AdminProtocol
import AdminSupport
import Testing

@testable import chappe

@Suite("chappe host release, of a network")
struct NetworkReleaseTests {
    private static func row(_ subject: String, isLifted: Bool = false, isOrdered: Bool = true) -> BlockRow {
        let order = OrderRow(number: 1, by: "anna", reason: "x", isLifted: isLifted, expires: nil)
        return BlockRow(
            subject: subject, consequence: isLifted ? .none : .refuse, origins: isOrdered ? [] : ["relay-1"],
            since: nil, evidence: [], order: isOrdered ? order : nil)
    }

    @Test("names the blocks inside it that stay in force, and the command that releases them")
    func narrower() async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with {
                $0.blocks = [
                    Self.row("10.1.1.1/32"), Self.row("10.1.1.64/26"),
                    Self.row("10.1.1.2/32", isLifted: true),
                    Self.row("10.1.1.3/32", isOrdered: false), Self.row("10.1.2.1/32"),
                    Self.row("10.1.0.0/16"),
                    Self.row("account anna"),
                ]
            }
            let run = try await two.run(["host", "release", "10.1.1.0/24"])
            #expect(run.outcome == .partial)
            #expect(run.output.contains("`chappe host release 10.1.1.1/32 10.1.1.64/26`"), "\(run.output)")
            #expect(try two.orders.count == 1)
            let json = try await two.run(["host", "release", "10.1.1.0/24", "-o", "json"])
            #expect(json.outcome == .partial)
            #expect(json.errors.contains("`chappe host release 10.1.1.1/32 10.1.1.64/26`"), "\(json.errors)")
        }
    }

    @Test(
        "is whole if nothing inside it stays blocked",
        arguments: [["10.1.1.0/24", "10.1.1.1"], ["10.1.1.1"], ["10.1.2.0/24"]])
    func whole(_ subjects: [String]) async throws {
        try await ClusterOfTwo.with { two in
            two.cluster.with { $0.blocks = [Self.row("10.1.1.1/32")] }
            let run = try await two.run(["host", "release"] + subjects)
            #expect(run.outcome == .ok && !run.output.contains("blocked"), "\(run.output)\(run.errors)")
        }
    }
}
