import Testing

@testable import QueueStorage

@Suite("Batch target")
struct BatchTargetTests {
    @Test("the writer never waits for more commits than there are sessions", arguments: [1, 2, 5, 50])
    func followsSessions(_ sessions: Int) {
        var target = BatchTarget()
        for _ in 0..<100 {
            target.synced(commits: target.commits, othersArrived: target.commits < sessions)
            #expect(target.commits <= min(sessions, BatchTarget.commitsMost))
            #expect(target.wait <= BatchTarget.waitLongest)
        }
        #expect(target.commits >= min(sessions - 1, BatchTarget.commitsMost))
    }

    @Test("when the load ends, only one batch waits in vain")
    func loadEnds() {
        var target = BatchTarget()
        for _ in 0..<100 { target.synced(commits: 50, othersArrived: true) }
        target.synced(commits: 1, othersArrived: false)
        #expect(target.wait == .zero)
    }
}
