internal import CLibevent
import Glibc

/// One libevent event: waits for a file descriptor or for a time, and calls a function.
///
/// It is used and released only on its loop's thread. The function may release it.
final class Watch {
    struct Conditions: OptionSet {
        let rawValue: Int16

        /// libevent reports an error on the socket as both readable and writable.
        static let readable = Conditions(rawValue: Int16(EV_READ))
        static let writable = Conditions(rawValue: Int16(EV_WRITE))
        /// Edge-triggered: a condition is not reported again only because it still holds.
        static let onlyChanges = Conditions(rawValue: Int16(EV_ET))
    }

    private let lane: EventLoopLane
    private let action: (Conditions) -> Void
    private var raw: UnsafeMutablePointer<event>?

    init(on lane: EventLoopLane, action: @escaping (Conditions) -> Void) {
        self.lane = lane
        self.action = action
    }

    deinit { cancel() }

    /// Replaces the earlier wait, and lasts until `cancel`. Returns false if the kernel has no memory for it.
    func wait(for conditions: Conditions, of descriptor: CInt) -> Bool {
        event_add(renew(descriptor, conditions.rawValue | Int16(EV_PERSIST)), nil) == 0
    }

    /// Replaces the earlier wait, and fires once. libevent's coarse clock can make it one kernel tick early.
    func wait(milliseconds: Int64) {
        let (seconds, rest) = Int(max(0, milliseconds)).quotientAndRemainder(dividingBy: 1_000)
        var delay = timeval(tv_sec: seconds, tv_usec: rest * 1_000)
        guard event_add(renew(-1, 0), &delay) == 0 else { fatalError("out of memory") }
    }

    /// Call it before the descriptor is closed. An event that is ready but not yet handled is dropped too.
    func cancel() {
        if let raw { event_free(raw) }
        raw = nil
    }

    private func renew(_ descriptor: CInt, _ flags: Int16) -> UnsafeMutablePointer<event> {
        cancel()
        let callback: event_callback_fn = { _, flags, owner in
            let watch = Unmanaged<Watch>.fromOpaque(owner!).takeUnretainedValue()
            watch.lane.endWaiting()
            withExtendedLifetime(watch) { watch.action(Conditions(rawValue: flags)) }
        }
        raw = event_new(lane.base, descriptor, flags, callback, Unmanaged.passUnretained(self).toOpaque())
        guard let raw else { fatalError("out of memory") }
        return raw
    }
}
