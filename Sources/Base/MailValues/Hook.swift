package import Synchronization

/// A function that can be replaced while other threads call it.
///
/// Never keep a bare function in a `Mutex`: each `withLock` wraps it in two more thunks, until a call overflows the stack.
package final class Hook<Input, Output>: Sendable {
    @usableFromInline
    struct Box: Sendable { @usableFromInline let run: @Sendable (Input) -> Output }

    @usableFromInline let box: Mutex<Box>

    package init(_ run: @escaping @Sendable (Input) -> Output) { box = Mutex(Box(run: run)) }

    package func set(_ run: @escaping @Sendable (Input) -> Output) { box.withLock { $0 = Box(run: run) } }

    @inlinable
    package func callAsFunction(_ input: Input) -> Output { box.withLock { $0 }.run(input) }
}
