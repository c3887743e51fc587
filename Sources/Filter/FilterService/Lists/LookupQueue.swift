/// Runs DNS lookups in the background, a limited number at a time. If too many wait, it drops the oldest.
struct LookupQueue<Item: Sendable>: Sendable {
    static var waitingMost: Int { 1024 }
    static var runningMost: Int { 64 }

    private let items = AsyncStream<Item>.makeStream(bufferingPolicy: .bufferingNewest(waitingMost))

    func add(_ item: Item) { items.continuation.yield(item) }

    /// Returns when its task is cancelled.
    func run(_ work: @escaping @Sendable (Item) async -> Void) async {
        await withTaskGroup(of: Void.self) { group in
            var started = 0
            for await item in items.stream {
                if started == Self.runningMost { await group.next() } else { started += 1 }
                group.addTask { await work(item) }
            }
        }
    }
}
