import Synchronization

/// The dispatch state and the workers' handles behind one lock.
///
/// With separate locks, a worker could be resumed before its continuation is stored, or its number could be
/// reused before an action for it is bound.
struct LockedDispatchState: ~Copyable, Sendable {
    /// Not private, because Swift 6.3 then crashes when another file stores this mutex inline.
    struct Contents: ~Copyable, Sendable {
        var state: DispatchState
        var handles = WorkerHandles()
        var effects = Effects()
    }

    private let contents: Mutex<Contents>

    init(settings: DeliverySettings, seed: UInt64) {
        contents = Mutex(Contents(state: DispatchState(settings: settings, seed: seed)))
    }

    /// Reads the state, or runs a step that has no actions.
    @inline(__always)
    func withLock<Result>(_ body: (inout DispatchState) -> Result) -> Result {
        contents.withLock { body(&$0.state) }
    }

    /// As `withLock`, with access to the handles.
    @inline(__always)
    func withHandles<Result>(_ body: (inout DispatchState, inout WorkerHandles) -> Result) -> Result {
        contents.withLock { body(&$0.state, &$0.handles) }
    }

    /// Runs one step and appends its actions to `calls`. The caller must perform them.
    @inline(__always)
    func step<Result>(
        calls: inout [WorkerHandles.Call],
        _ body: (inout DispatchState, inout WorkerHandles, inout Effects) -> Result
    ) -> Result {
        contents.withLock { contents in
            defer { if !contents.effects.actions.isEmpty { Self.bindActions(of: &contents, into: &calls) } }
            return body(&contents.state, &contents.handles, &contents.effects)
        }
    }

    private static func bindActions(of contents: inout Contents, into calls: inout [WorkerHandles.Call]) {
        for index in contents.effects.actions.indices {
            if let call = contents.handles.bind(contents.effects.actions[index]) { calls.append(call) }
        }
        contents.effects.removeAll()
    }
}
