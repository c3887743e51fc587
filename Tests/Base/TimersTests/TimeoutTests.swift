import Testing
import Timers

@Suite("Waiting with a timeout", .timeLimit(.minutes(10)))
struct TimeoutTests {
    @Test("an answer that comes in time is returned")
    func inTime() async {
        #expect(await Timeout.answer(within: .seconds(600)) { 7 } == 7)
        #expect(await Timeout.answer(within: .seconds(600), on: globalConcurrentExecutor) { 8 } == 8)
    }

    @Test("at the timeout, the work is cancelled and not awaited")
    func late() async {
        let (silence, silenceFeed) = AsyncStream.makeStream(of: Void.self)
        let (cancellations, feed) = AsyncStream.makeStream(of: Void.self)
        // Like a part of the node that waits for a stalled disk: it ends only when the test does.
        let stalled = Task { for await _ in silence {} }
        let answer = await Timeout.answer(within: .milliseconds(1)) {
            await withTaskCancellationHandler {
                await stalled.value
            } onCancel: {
                feed.finish()
            }
            return 9
        }
        #expect(answer == nil)
        for await _ in cancellations {}
        silenceFeed.finish()
    }

    @Test("the timeout keeps all results in order, and is not awaited by jobs that finish")
    func jobs() async {
        let quick: @Sendable () async -> Int = { 1 }
        let yielding: @Sendable () async -> Int = {
            await Task.yield()
            return 2
        }
        let stuck: @Sendable () async -> Int = {
            _ = await Wakeup().wait { false }
            return 3
        }
        #expect(await Timeout.run([stuck, quick], within: .milliseconds(1)) == [3, 1])
        let jobs = [yielding, quick, yielding]
        for _ in 0..<500 { #expect(await Timeout.run(jobs, within: .seconds(3600)) == [2, 1, 2]) }
    }
}
