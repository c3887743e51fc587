import Testing

@testable import HostSystem

@Suite("Waiting with a timeout", .timeLimit(.minutes(10)))
struct PatienceTests {
    @Test("an answer that comes in time is returned")
    func inTime() async {
        #expect(await Patience.answer(within: .seconds(600)) { 7 } == 7)
        #expect(await Patience.answer(within: .seconds(600), on: DiskExecutor.shared) { 8 } == 8)
    }

    @Test("at the timeout, the work is cancelled and not awaited")
    func late() async {
        let (silence, silenceFeed) = AsyncStream.makeStream(of: Void.self)
        let (cancellations, feed) = AsyncStream.makeStream(of: Void.self)
        // Like a part of the node that waits for a stalled disk: it ends only when the test does.
        let stalled = Task { for await _ in silence {} }
        let answer = await Patience.answer(within: .milliseconds(1)) {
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
}
