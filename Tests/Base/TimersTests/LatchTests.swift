import Synchronization
import Testing
import Timers

@Suite("Latch", .timeLimit(.minutes(10)))
struct LatchTests {
    @Test("opening or cancelling ends the wait, and the action runs once", arguments: [true, false])
    func opens(isCancelled: Bool) async {
        let actions = Atomic(0)
        let latch = Latch { actions.add(1, ordering: .relaxed) }
        let task = Task { await latch.wait() }
        #expect(!latch.isOpen)
        if isCancelled { task.cancel() } else { latch.open() }
        await task.value
        await latch.wait()
        latch.open()
        let count = actions.load(ordering: .relaxed)
        #expect(count == 1)
    }
}
