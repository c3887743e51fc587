import Synchronization

/// Lets one task wait for the first of several events. Any thread may open it, and it stays open.
package final class Latch: Sendable {
    /// `open` removes the waiter under the lock, so it is resumed only once. A checked continuation would cost an allocation.
    private let state = Mutex<(isOpen: Bool, waiter: UnsafeContinuation<Void, Never>?)>((false, nil))
    private let action: (@Sendable () -> Void)?

    /// - Parameter action: Runs once, on the thread that opens the latch.
    package init(onOpen action: (@Sendable () -> Void)? = nil) { self.action = action }

    package var isOpen: Bool { state.withLock { $0.isOpen } }

    package func open() {
        let before = state.withLock { exchange(&$0, with: (true, nil)) }
        if !before.isOpen { action?() }
        before.waiter?.resume()
    }

    /// Cancelling the task opens the latch.
    package func wait() async {
        await withTaskCancellationHandler {
            await withUnsafeContinuation { continuation in
                let isOpen = state.withLock { state in
                    precondition(state.waiter == nil, "two tasks wait for one latch")
                    if !state.isOpen { state.waiter = continuation }
                    return state.isOpen
                }
                if isOpen { continuation.resume() }
            }
        } onCancel: {
            open()
        }
    }
}
