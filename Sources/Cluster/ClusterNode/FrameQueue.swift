import GossipTransport
import MailValues
import Synchronization

/// Frames that wait for the driver, in one queue per member.
///
/// Each queue has its own limit, and the member that has used the least time is served first. So a flood from
/// one member cannot fill the memory, and delays the others by only one frame.
final class FrameQueue: Sendable {
    /// Limits per member. Further frames are dropped and counted.
    static let framesMost = 1024
    static let octetsMost = 4 << 20

    private struct Backlog: Sendable {
        var frames: [LinkFrame] = []
        /// The number of `frames` that were read.
        var taken = 0
        var octets = 0
        /// The time spent on this member's frames, counted from `level`.
        var spent: Duration = .zero

        var isEmpty: Bool { taken == frames.count }

        mutating func next() -> LinkFrame {
            let frame = frames[taken]
            taken += 1
            octets -= frame.octets.count
            if isEmpty {
                frames.removeAll(keepingCapacity: frames.count < 64)
                taken = 0
            } else if taken >= 256 {
                frames.removeFirst(taken)
                taken = 0
            }
            return frame
        }
    }

    private struct State: Sendable {
        var backlogs: [NodeID: Backlog] = [:]
        var dropped: UInt64 = 0
        /// Whether the driver was notified of waiting frames.
        var isSignalled = false
        /// The time spent by the member served last. An idle member resumes here, so that it cannot save up
        /// time.
        var level: Duration = .zero
    }

    private let state = Mutex(State())

    /// Adds a frame. Returns true if the driver must be notified.
    func put(_ frame: LinkFrame) -> Bool {
        state.withLock { state in
            // Taken out, so that appending does not copy the frames.
            var backlog = state.backlogs.removeValue(forKey: frame.peer) ?? Backlog()
            defer { state.backlogs[frame.peer] = backlog }
            guard backlog.frames.count - backlog.taken < Self.framesMost,
                backlog.octets + frame.octets.count <= Self.octetsMost
            else {
                state.dropped += 1
                return false
            }
            if backlog.isEmpty { backlog.spent = max(backlog.spent, state.level) }
            backlog.frames.append(frame)
            backlog.octets += frame.octets.count
            defer { state.isSignalled = true }
            return !state.isSignalled
        }
    }

    /// The next frame of the member that has used the least time, if any.
    func take() -> LinkFrame? {
        state.withLock { state in
            let waiting = state.backlogs.lazy.filter { !$0.value.isEmpty }
            guard let peer = waiting.min(by: { ($0.value.spent, $0.key) < ($1.value.spent, $1.key) })?.key
            else {
                state.isSignalled = false
                return nil
            }
            state.level = max(state.level, state.backlogs[peer]?.spent ?? .zero)
            return state.backlogs[peer]?.next()
        }
    }

    /// Records the time spent on a member's frame.
    func charge(_ peer: NodeID, _ cost: Duration) {
        state.withLock { $0.backlogs[peer]?.spent += cost }
    }

    /// The number of frames that exceeded a limit.
    var dropped: UInt64 { state.withLock { $0.dropped } }

    func forget(_ peer: NodeID) { state.withLock { $0.backlogs[peer] = nil } }
}
