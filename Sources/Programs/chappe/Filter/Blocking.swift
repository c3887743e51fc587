import Dispatch
import Synchronization

/// Runs the filter's asynchronous work from a command, which has no task of its own.
final class Blocking<Value: Sendable>: Sendable {
    private let value = Mutex<Value?>(nil)
    private let finished = DispatchSemaphore(value: 0)

    static func run(_ work: @escaping @Sendable () async -> Value) -> Value {
        let call = Blocking()
        Task.detached {
            let value = await work()
            call.value.withLock { $0 = value }
            call.finished.signal()
        }
        call.finished.wait()
        return call.value.withLock { $0! }
    }
}
