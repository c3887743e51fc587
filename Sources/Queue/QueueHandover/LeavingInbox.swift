package import HandoverProtocol
package import MailValues
package import QueueEngine
import Synchronization

/// The shell's input queue. Any thread may add to it.
///
/// It is also the lane for the store's completions, which only add an input.
final class LeavingInbox: Lane {
    enum Input: Sendable {
        case event(HandoverMachine.Event)
        case frame([UInt8], from: NodeID)
        /// Whether the node's state allows it to accept offers.
        case open(Bool)
        case written(LeavingWrite, Result<Void, StoreError>)
        /// The unmarked messages that the final scan found. Nil if the scan failed.
        case finalScanDone([LeavingNode.Message]?, obstacle: String?)
        case located(LeavingNode.StrandedPass, takenOver: Set<QueueID>?)
    }

    private struct State {
        var inputs: [Input] = []
        var frameOctets = 0
    }

    /// Total size of waiting frames. Further frames are dropped and counted.
    private static let frameOctetsMost = 64 << 20

    private let state = Mutex(State())
    private let signal: AsyncStream<Void>.Continuation
    /// Yields when there is input. `close` ends it.
    let signals: AsyncStream<Void>

    init() {
        (signals, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    }

    func put(_ input: Input) {
        let isFirst = state.withLock { state in
            if case .frame(let octets, _) = input {
                guard state.frameOctets + octets.count <= Self.frameOctetsMost else { return false }
                state.frameOctets += octets.count
            }
            state.inputs.append(input)
            return state.inputs.count == 1
        }
        if isFirst { signal.yield() }
    }

    func takeAll() -> [Input] {
        state.withLock { state in
            defer {
                state.inputs = []
                state.frameOctets = 0
            }
            return state.inputs
        }
    }

    func close() { signal.finish() }

    func run(_ job: @escaping @Sendable () -> Void) { job() }
}

/// A pending write, with the data needed when it completes.
package enum LeavingWrite: Sendable {
    case epoch
    case left
    /// Removes the note of a failed `left`, which may have reached the disk.
    case notLeft
    case mark(Marking)
    case unmark([QueueID], [Envelope])
    case remove([QueueID])
    case adoptions([HandoverReceiver.Adoption])
    case chunk(QueueID, number: UInt32)
    case receiptBatch(HandoverFrame.Subject, number: UInt64)
    case forgotten

    package struct Marking: Sendable {
        var receiver: NodeID
        /// All messages that were to be marked.
        var ids: [QueueID]
        var busy: [QueueID] = []
        var gone: [QueueID] = []
        /// The original envelopes of the messages that were removed from the schedule.
        var former: [Envelope] = []
        var fit: [QueueID] = []
    }
}
