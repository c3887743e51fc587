import Dispatch
import Synchronization
import Threads

/// The event loops of a node, each on its own thread.
package final class EventLoopLanes: Sendable {
    package let all: [EventLoopLane]
    private let turn = Atomic(0)
    private let running = DispatchGroup()

    package init(count: Int) {
        precondition(count > 0, "a node needs at least one event loop")
        all = (0..<count).map { _ in EventLoopLane() }
        for (number, lane) in all.enumerated() {
            running.enter()
            WorkerThread(name: "event-loop-\(number)") { [running] in
                lane.serve()
                running.leave()
            }.letGo()
        }
    }

    /// The loops in turn.
    func next() -> EventLoopLane { all[turn.add(1, ordering: .relaxed).oldValue % all.count] }

    /// The loop that the caller runs on, if any.
    var current: EventLoopLane? { all.first { $0.isCurrent } }

    /// Closes all connections, and returns when the loops have ended.
    ///
    /// Await the tasks that use these loops or their connections first: later, they would never resume.
    package func stop() async {
        for lane in all { lane.stop() }
        await withCheckedContinuation { continuation in
            running.notify(queue: .global()) { continuation.resume() }
        }
    }
}
