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

    @Test("a task can pass those that wait already")
    func goesFirst() async throws {
        let slots = Slots(1)
        let (order, turns) = AsyncStream.makeStream(of: Int.self)
        let taken = try #require(await slots.take(within: never))
        await withDiscardingTaskGroup { group in
            for number in 1...3 {
                group.addTask {
                    let slot = await slots.take(within: never, goesFirst: number == 3)
                    turns.yield(number)
                    slot?.open()
                }
                while slots.waitingCount < number { await Task.yield() }
            }
            taken.open()
        }
        turns.finish()
        #expect(await order.reduce([]) { $0 + [$1] } == [3, 1, 2])
    }

    @Test("a pause delays a task until it ends, or until the limit of the wait")
    func pause() async {
        var polls = 0
        func isPaused() -> Bool {
            polls += 1
            return polls < 3
        }
        let afterPause = await Slots(1).with(waitingAtMost: never, holdingAtMost: never, isPaused: isPaused) {
            polls
        }
        polls = 0
        let atLimit = await Slots(1).with(waitingAtMost: .zero, holdingAtMost: never, isPaused: isPaused) {
            polls
        }
        #expect(afterPause == 3 && atLimit == 1)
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
