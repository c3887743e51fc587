import VirusProtocols

/// Limits how many tasks do something at once. The others wait in order, without a thread.
actor Slots {
    private var free: Int
    private var waiting: [AsyncStream<Void>.Continuation] = []

    init(_ count: Int) { free = count }

    func with<Value: Sendable>(_ body: @Sendable () async throws -> Value) async throws -> Value {
        try await acquire()
        defer { release() }
        return try await body()
    }

    private func acquire() async throws {
        guard free == 0 else { return free -= 1 }
        let (turn, continuation) = AsyncStream<Void>.makeStream()
        waiting.append(continuation)
        // Cancelling ends the stream, but a slot that was already passed on still arrives.
        for await _ in turn { return }
        throw ScannerFailure.timedOut
    }

    private func release() {
        while !waiting.isEmpty {
            if case .enqueued = waiting.removeFirst().yield() { return }
        }
        free += 1
    }
}
