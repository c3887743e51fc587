import Testing

@testable import FilterService

@Suite("Which messages pass a backlog of queries")
struct QueryTurnsTests {
    private func passes(_ tenants: [String?], in census: inout QueryTurns.Census) -> [Bool] {
        tenants.map { census.enter($0) }
    }

    @Test("a small tenant passes until it has a quarter of the largest one's messages")
    func smallTenant() {
        var census = QueryTurns.Census(passingMost: 100)
        #expect(!passes(Array(repeating: "acme", count: 12), in: &census).contains(true))
        #expect(passes(["beta", "beta", "beta", nil], in: &census) == [true, true, false, true])
        for hasPassed in [true, false] { census.leave("beta", hasPassed: hasPassed) }
        #expect(passes(["beta", "acme"], in: &census) == [true, false])
    }

    @Test("many small tenants do not all pass", arguments: [(5, 100, 5), (50, 10, 10), (4, 100, 0)])
    func manyTenants(largest: Int, passingMost: Int, passing: Int) {
        var census = QueryTurns.Census(passingMost: passingMost)
        _ = passes(Array(repeating: "acme", count: largest), in: &census)
        #expect(passes((0..<200).map { "t\($0)" }, in: &census).count { $0 } == passing)
        census.leave("t0", hasPassed: passing > 0)
        #expect(passes(["late"], in: &census) == [passing > 0])
    }
}
