import Synchronization
import Testing
import Timers

@Suite("Slots", .timeLimit(.minutes(10)))
struct SlotsTests {
    private let never = Duration.seconds(3600)

    @Test("a burst runs whole, with no more tasks at once than there are slots")
    func burst() async {
        let slots = Slots(3)
        let running = Atomic(0)
        let counts = await Timeout.map(Array(0..<200), within: never) { _ in
            await slots.with(waitingAtMost: never, holdingAtMost: never) {
                running.add(1, ordering: .relaxed)
                await Task.yield()
                return running.subtract(1, ordering: .relaxed).oldValue
            }
        }
        #expect(counts.count == 200 && counts.allSatisfy { $0 <= 3 })
    }

    @Test("a task that does not end delays the next only until one of the limits", arguments: [true, false])
    func slow(isWaitShort: Bool) async {
        let slots = Slots(1)
        let (wait, hold) = isWaitShort ? (Duration.milliseconds(1), never) : (never, .milliseconds(1))
        let isCancelled = await slots.with(waitingAtMost: wait, holdingAtMost: hold) {
            await slots.with(waitingAtMost: wait, holdingAtMost: hold) { Task.isCancelled }
        }
        #expect(!isCancelled)
    }
}
