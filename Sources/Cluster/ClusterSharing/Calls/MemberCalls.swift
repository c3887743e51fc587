import ClusterInterface
import MailValues
import Membership
import Synchronization
import Timers

/// The calls in progress, in both directions.
///
/// A request is never repeated, so a handler runs at most once. After a timeout it may or may not have run.
final class MemberCalls: Sendable {
    /// Per member and direction. The link's send queue has room for all of them beside a handover.
    static let concurrentMost = 16
    /// Room for urgent calls whose caller has timed out.
    private static let urgentSpare = 2
    /// If a call's timeout is at most this, it goes before the other waiting calls. The renewal of a lease is such a call.
    static let shortTimeout = Duration.seconds(1)
    /// A longer request goes to the shared pool, even if its handler is quick.
    static let quickOctetsLongest = 4096
    private static let failureLongest = 400

    private typealias Outcome = Result<[UInt8], CallFailure>

    /// Urgent calls and the others are counted apart, so that neither kind uses up the room of the other.
    private struct Share: Hashable {
        let member: NodeID
        let isUrgent: Bool

        init(_ member: NodeID, _ name: String) {
            (self.member, isUrgent) = (member, name == CallLimits.urgentName)
        }

        var room: Int { isUrgent ? CallLimits.urgentMost + urgentSpare : concurrentMost }
    }

    private struct State {
        var handlers: [String: (run: ClusterAccess.Handler, isQuick: Bool)] = [:]
        var waiting: [NodeID: [UInt64: AsyncStream<Outcome>.Continuation]] = [:]
        var places: [Share: Slots] = [:]
        var running: [Share: Int] = [:]
    }

    private let state = Mutex(State())
    /// If all places are in use, a call waits for half of its timeout, but no longer than this. Background work, such as
    /// the comparison of tables, can use them all for a moment.
    private let roomWaitLongest: Duration

    init(roomWaitLongest: Duration = .seconds(2)) { self.roomWaitLongest = roomWaitLongest }

    func answer(_ name: String, isQuick: Bool = false, with handler: @escaping ClusterAccess.Handler) {
        state.withLock { $0.handlers[name] = (handler, isQuick) }
    }

    func call(
        _ name: String, on member: NodeID, _ body: [UInt8], timeout: Duration, send: (CallFrame) -> Bool
    ) async throws(CallFailure) -> [UInt8] {
        try Self.checkSize(of: body, "request")
        // Random, so that an answer to this node's previous process matches no call.
        var request = CallFrame(.request, number: .random(in: 1 ... .max), body: body)
        let (outcomes, inbox) = AsyncStream.makeStream(of: Outcome.self, bufferingPolicy: .bufferingOldest(1))
        state.withLock { $0.waiting[member, default: [:]][request.number] = inbox }
        defer { state.withLock { $0.waiting[member]?[request.number] = nil } }
        let start = ContinuousClock.now
        let place = await takePlace(in: Share(member, name), timeout: timeout)
        defer { place?.open() }
        guard state.withLock({ $0.waiting[member]?[request.number] != nil }) else { throw .unreachable }
        guard place != nil else { throw Task.isCancelled ? .cancelled : .busy }
        let rest = max(.zero, timeout - start.duration(to: .now))
        (request.name, request.timeoutMilliseconds) = (name, UInt32(clamping: rest.wholeMilliseconds))
        guard send(request) else { throw .busy }
        if let outcome = await Timeout.run(within: rest, { await outcomes.first { _ in true } }) {
            return try outcome.get()
        }
        guard !Task.isCancelled else { throw .cancelled }
        throw CallFailure("no answer within \(timeout.wholeMilliseconds) ms", isTimeout: true)
    }

    /// An urgent call does not wait, because its caller already limits the number of such calls.
    private func takePlace(in share: Share, timeout: Duration) async -> Latch? {
        let places = state.withLock { state in
            let places = state.places[share] ?? Slots(share.room)
            state.places[share] = places
            return places
        }
        let wait = share.isUrgent ? .zero : min(timeout / 2, roomWaitLongest)
        return await places.take(within: wait, goesFirst: timeout <= Self.shortTimeout)
    }

    /// Ends the calls to these members, which would only time out. Those that wait for a place are not sent.
    func endCalls(to isMeant: (NodeID) -> Bool) {
        let ended = state.withLock { state in
            state.waiting.keys.filter(isMeant).compactMap { state.waiting.removeValue(forKey: $0) }
        }
        for calls in ended {
            for call in calls.values { call.yield(.failure(.unreachable)) }
        }
    }

    /// Waits only for a quick handler. `reply` gets the result of a request.
    func receive(
        _ frame: CallFrame, from member: MemberIdentity, reply: @escaping @Sendable (CallFrame) -> Void
    ) {
        let outcome: Outcome
        switch frame.kind {
        case .request: return start(frame, from: member, reply: reply)
        case .answer: outcome = .success(frame.body)
        case .failure:
            let text = String(decoding: frame.body.prefix(Self.failureLongest), as: UTF8.self)
            outcome = .failure(CallFailure(text.printable(limit: Self.failureLongest)))
        }
        state.withLock { $0.waiting[member.id]?[frame.number] }?.yield(outcome)
    }

    private func start(
        _ request: CallFrame, from member: MemberIdentity, reply: @escaping @Sendable (CallFrame) -> Void
    ) {
        guard let handler = state.withLock({ $0.handlers[request.name] }) else {
            return reply(request.failed(.unsupported))
        }
        let share = Share(member.id, request.name)
        let hasRoom = state.withLock { state in
            guard state.running[share, default: 0] < share.room else { return false }
            state.running[share, default: 0] += 1
            return true
        }
        guard hasRoom else { return reply(request.failed(.busy)) }
        let respond: @Sendable () async -> Void = { [self] in
            let result: CallFrame
            do throws(CallFailure) {
                let answer = try await handler.run(request.body, member)
                try Self.checkSize(of: answer, "answer")
                result = CallFrame(.answer, number: request.number, body: answer)
            } catch { result = request.failed(error) }
            state.withLock { $0.running[share]? -= 1 }
            reply(result)
        }
        if handler.isQuick, request.body.count <= Self.quickOctetsLongest {
            Task.immediate(operation: respond)
        } else {
            Task(operation: respond)
        }
    }

    private static func checkSize(of body: [UInt8], _ what: String) throws(CallFailure) {
        guard body.count > CallLimits.octetsLongest else { return }
        throw CallFailure("the \(what) is larger than \(CallLimits.octetsLongest) bytes")
    }
}

extension CallFrame {
    func failed(_ failure: CallFailure) -> CallFrame {
        CallFrame(.failure, number: number, body: Array(failure.description.utf8))
    }
}

extension CallFailure {
    static let unknown = CallFailure("the node is not a member of this cluster")
    static let unreachable = CallFailure("the node is down or unreachable")
    static let older = CallFailure(
        "the node runs an older version that cannot answer this request; upgrade it")
    static let unsupported = CallFailure("the node does not have this feature, or has it switched off")
    static let witness = CallFailure("a witness only votes; use another member")
    static let cancelled = CallFailure("the request was cancelled")
    static let busy = CallFailure("too many requests are in progress; try again")
}
