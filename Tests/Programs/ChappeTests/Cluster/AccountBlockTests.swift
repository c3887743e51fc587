import Testing

@testable import chappe

@Suite("chappe host block, of an account")
struct AccountBlockTests {
    @Test("a mistyped name is blocked with a warning", arguments: [("Anna", false), ("anan", true)])
    func warning(_ name: String, _ warns: Bool) async throws {
        try await ClusterOfTwo.with { two in
            let run = try await two.run(["host", "block", "account", name, "--reason", "x"])
            #expect(run.outcome == .ok)
            #expect(try two.orders.count == 1)
            #expect(run.errors.contains("is not in this node's account file") == warns, "\(run.errors)")
        }
    }
}
