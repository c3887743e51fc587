import Testing

@testable import HostSystem
@testable import RelayNode

@Suite("Answers that are not waited for too long")
struct PatienceTests {
    @Test("what answers is heard; what does not is given up, and the rest of the answer can be told")
    func gives() async {
        #expect(await Patience.answer(within: .seconds(600)) { 7 } == 7)
        #expect(await Patience.answer(within: .seconds(600), on: DiskExecutor.shared) { 8 } == 8)
        // Like a part of the node that waits for a stalled disk: it ends only when the test does.
        let (silence, continuation) = AsyncStream.makeStream(of: Void.self)
        let answer = await Patience.answer(within: .milliseconds(1)) {
            for await _ in silence {}
            return 9
        }
        #expect(answer == nil)
        continuation.finish()
    }
}
