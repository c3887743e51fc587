import Synchronization
import Testing
import Threads

@testable import QueueStorage

@Suite("Answers of the store")
struct AnswererTests {
    @Test("a large batch does not stop the writer, and no small one passes it")
    func order() {
        let (answerer, gate) = (Answerer(), Semaphore())
        let answered = Mutex<[Int]>([])
        answerer.run(steps: Answerer.stepsLeast - 1) { answered.withLock { $0.append(1) } }
        answerer.run(steps: Answerer.stepsLeast) {
            gate.wait()
            answered.withLock { $0.append(2) }
        }
        answerer.run(steps: 1) { answered.withLock { $0.append(3) } }
        #expect(answered.withLock { $0 } == [1])
        gate.signal()
        answerer.close()
        #expect(answered.withLock { $0 } == [1, 2, 3])
    }
}
