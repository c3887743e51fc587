import Dispatch
import Glibc
import Synchronization
import Timers
import VirusProtocols

/// Lets blocking code see that its task was cancelled. Timeouts also work by cancelling.
final class Cancellation: Sendable {
    private static let checkMilliseconds: CInt = 50

    fileprivate let isCancelled = Atomic(false)

    func check() throws {
        if isCancelled.load(ordering: .relaxed) { throw ScannerFailure.timedOut }
    }

    /// Waits briefly for `events`, and returns whether the descriptor is ready.
    func poll(_ descriptor: CInt, for events: CInt) throws -> Bool {
        try check()
        var entry = pollfd(fd: descriptor, events: Int16(events), revents: 0)
        return Glibc.poll(&entry, 1, Self.checkMilliseconds) > 0
    }
}

/// Runs code that waits for a disk or a process outside Swift's shared thread pool.
func blocking<Value: Sendable>(
    _ body: @escaping @Sendable (Cancellation) throws -> Value
) async throws -> Value {
    let cancellation = Cancellation()
    return try await withTaskCancellationHandler {
        try await withCheckedThrowingContinuation { continuation in
            // A serial queue gets its own thread, while concurrent queues share one thread per processor.
            DispatchQueue(label: "antivirus").async {
                continuation.resume(with: Result { try body(cancellation) })
            }
        }
    } onCancel: {
        cancellation.isCancelled.store(true, ordering: .relaxed)
    }
}

func withTimeout<Value: Sendable>(
    _ timeout: Duration, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await Timeout.run(within: timeout) { () -> Result<Value, any Error> in
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        return Task.isCancelled ? .failure(ScannerFailure.timedOut) : result
    }.get()
}

extension Array where Element: Sendable {
    func concurrentMap<Value: Sendable>(_ body: @escaping @Sendable (Element) async -> Value) async -> [Value]
    {
        await withTaskGroup(of: (Int, Value).self) { group in
            for (index, element) in enumerated() { group.addTask { (index, await body(element)) } }
            var results: [(Int, Value)] = []
            for await result in group { results.append(result) }
            return results.sorted { $0.0 < $1.0 }.map { $0.1 }
        }
    }
}

extension ScannerFailure {
    static func system(_ action: @autoclosure () -> String, code: CInt = errno) -> Self {
        Self("cannot \(action()): \(String(cString: strerror(code)))")
    }
}
