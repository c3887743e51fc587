import Synchronization
import Testing
import Timers

@Suite("Condition", .timeLimit(.minutes(10)))
struct ConditionTests {
    private final class Level: Sendable { let value = Mutex(0) }

    @Test("each waiter returns when its own state is reached")
    func wakesAll() async {
        let (condition, level) = (Condition(), Level())
        let waiters = (1...3).map { goal in
            Task { await condition.wait(atMost: .seconds(3600)) { level.value.withLock { $0 >= goal } } }
        }
        for waiter in waiters {
            level.value.withLock { $0 += 1 }
            condition.changed()
            #expect(await waiter.value)
        }
    }

    @Test("a timeout or a cancellation ends the wait with false")
    func givesUp() async {
        let condition = Condition()
        #expect(await !condition.wait(atMost: .milliseconds(1)) { false })
        let waiter = Task { await condition.wait(atMost: .seconds(3600)) { false } }
        waiter.cancel()
        #expect(await !waiter.value)
    }
}
