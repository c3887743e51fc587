/// Stores something about an event in the event's own commit, so that a crash keeps both or neither.
package protocol LedgerWatcher: AnyObject, Sendable {
    typealias Addition = (changes: [QueueChange], whenStored: @Sendable () -> Void)

    /// Is called for each ledger line of a commit, on any thread. It must not wait.
    ///
    /// The changes must be notes with new keys, so that a `ProvisionalCommit` can take them back.
    func addition(for line: [UInt8]) -> Addition?
}

/// A struct, because an array wraps each bare function in a further allocation.
private struct Step: Sendable {
    let run: @Sendable () -> Void
}

extension [any LedgerWatcher] {
    /// A commit with the additions of all watchers.
    package func extending(
        _ changes: [QueueChange], _ completion: @escaping StoreCompletion
    ) -> ([QueueChange], StoreCompletion) {
        var (extended, whenStored) = (changes, [Step]())
        for case .ledger(let line) in changes {
            for watcher in self {
                guard let more = watcher.addition(for: line.line) else { continue }
                // A watcher that stores nothing follows the history, which also shows a refused message.
                if let provisional = line.provisional, !more.changes.isEmpty {
                    provisional.hold(more)
                } else {
                    whenStored.append(Step(run: more.whenStored))
                }
                extended += more.changes
            }
        }
        guard !whenStored.isEmpty else { return (extended, completion) }
        return (
            extended,
            { [whenStored] result in
                if case .success = result { for step in whenStored { step.run() } }
                completion(result)
            }
        )
    }
}
