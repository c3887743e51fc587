import ClusterInterface
import DequeModule
import MailValues
import QueueEngine
import Synchronization

/// Feeds each `OwnerTerm`, and performs its actions. `CopyService` and the simulation choose when steps run.
///
/// The steps of one link must not overlap.
extension CopyingStore {
    /// A call has timed out, although the holder is running.
    struct SlowHolder: Error, CustomStringConvertible {
        var description: String { "the holder is running, but has not answered in time" }
    }

    /// How often an owner with a sick store repeats that it has stopped.
    private static let stopInterval = Duration.seconds(2)

    /// Reads a part of a link. A copy of the whole would make the next change copy its outbox.
    func link<Value: Sendable>(_ index: Int, _ read: (HolderLink) -> Value) -> Value {
        state.withLock { read($0.links[index]) }
    }

    /// Does the next piece of work for one holder. Returns whether more is waiting.
    func step(_ index: Int) async -> Bool {
        guard host?.isConfirmed == true else { return false }
        guard deliveryRefusal == nil || hasLastChanges(index) else {
            await fallSilent(index)
            return false
        }
        do {
            guard !isGone(index) else { throw CallFailure("it is no member") }
            try await handle(.step, index)
            return link(index) { $0.hasWork || $0.term.state != .open }
        } catch {
            await fail(index, isSlow: error is SlowHolder)
            return false
        }
    }

    func handle(_ event: OwnerTerm.Event, _ index: Int) async throws {
        for action in feed(event, index) { try await perform(action, index) }
    }

    @discardableResult
    func feed(_ event: OwnerTerm.Event, _ index: Int) -> [OwnerTerm.Action] {
        let now = context.uptime()
        return state.withLock { $0.links[index].term.handle(event, now: now) }
    }

    /// For an event that causes no action.
    func feedAll(_ event: OwnerTerm.Event) {
        for index in state.withLock(\.links.indices) { feed(event, index) }
    }

    private func perform(_ action: OwnerTerm.Action, _ index: Int) async throws {
        switch action {
        case .store(let record):
            try await context.store.commit([record.change(for: link(index, \.holder))])
            feed(.stored(record), index)
        case .open:
            let answer = try await call(CopyCall.open, index)
            if answer.state == .holding { try await handle(.opened(zone: answer.zone), index) }
        case .write: try await write(index)
        case .beginComparison: state.withLock { $0.beginComparison(index) }
        case .voidAtHolder: try await voidAtHolder(index)
        case .askForVerdict:
            guard let verdict = await vote(index) else { return }
            try await handle(.verdict(verdict, isHolderGone: isGone(index)), index)
        case .learnOfTakeOver(let term, let cursor):
            try await learnOfTakeOver(index, term, from: cursor, scheduledHost())
        case .holdMessages: try await settleAfterLostHolder(index, scheduledHost())
        case .end(let isVoid): try await endTerm(index, isVoid: isVoid)
        }
    }

    private func scheduledHost() throws -> any CopyHost {
        guard let host, host.isScheduled else { throw CallFailure("the queue is being read") }
        return host
    }

    private func isGone(_ index: Int) -> Bool { context.member(link(index, \.holder)) == nil }

    func fail(_ index: Int, isSlow: Bool) async {
        let now = context.uptime()
        var failure = OwnerTerm.Failure(
            holder: isGone(index) ? .gone : isSlow ? .slow : .silent, isTimed: terms.patience != nil,
            isAlone: context.cluster.voters.count <= 1)
        let (actions, waiters) = state.withLock { state in
            state.links[index].takesPacked = false
            failure.hasCopies = state.links[index].hasCopies
            failure.hasOtherHolder = state.links.indices.contains {
                $0 != index && state.links[$0].term.takesCopies(at: now)
            }
            return (
                state.links[index].term.handle(.failed(failure), now: now),
                state.postponeUrgentJobs(of: index)
            )
        }
        for waiter in waiters { waiter.done(isCopied: false) }
        // The next step repeats an action that has failed.
        for action in actions { guard (try? await perform(action, index)) != nil else { break } }
        await reportLapse(index)
    }

    /// Tells the observers what a holder that does not answer has missed.
    func reportLapse(_ index: Int) async {
        let observers = context.observers(besides: link(index, \.holder)).filter(\.isAlive).map(\.id)
        let now = context.uptime()
        guard !observers.isEmpty, let (lapse, reported) = state.withLock({ $0.lapse(of: index, now: now) })
        else { return }
        feed(.holderMayBeBehind, index)
        let answers = await context.cluster.call(
            CopyCall.lapse, onEach: observers, lapse.octets, timeout: CopyCall.timeout)
        if answers.values.contains(.success([])) { state.withLock { $0.links[index].reported = reported } }
    }

    /// Makes a call, and tells the term of its answer.
    @discardableResult
    func call(
        _ name: String, _ index: Int, patience more: Duration = .zero,
        _ fill: (inout CopyRequest) -> Void = { _ in }
    ) async throws -> CopyAnswer {
        let window = state.withLock { state in
            state.links[index].window?.unanswered += 1
            return state.links[index].window.map { (round: $0.round, conditions: $0.conditions) }
        }
        let (terms, hasObserver) = window?.conditions ?? conditions
        try await handle(.calling(patience: terms.patience), index)
        let sentAt = context.uptime()
        var request = request(index, (terms, hasObserver), round: window?.round ?? newRound(), now: sentAt)
        request.terms.patience = terms.patience.map { $0 + more }
        fill(&request)
        let octets = try await timedCall(name, request, index, sentAt: sentAt)
        guard let answer = CopyAnswer(octets: octets) else { throw CallFailure("its answer cannot be read") }
        let now = context.uptime()
        let actions = state.withLock { [request] in
            $0.links[index].take(answer, to: request, sentAt: sentAt, patience: terms.patience, now: now)
        }
        for action in actions { try await perform(action, index) }
        return answer
    }

    private func request(
        _ index: Int, _ conditions: (terms: TakeOverTerms, hasObserver: Bool), round: UInt64, now: Timestamp
    ) -> CopyRequest {
        var request = link(index) { $0.request(conditions.terms, now: now) }
        (request.hasObserver, request.life, request.round) = (conditions.hasObserver, life, round)
        return request
    }

    private func timedCall(
        _ name: String, _ request: CopyRequest, _ index: Int, sentAt: Timestamp
    ) async throws -> [UInt8] {
        let (holder, timeout) = link(index) { ($0.holder, $0.timeout(at: sentAt)) }
        defer { if context.uptime() - sentAt > CopyCall.clientWait { feed(.wasSlow, index) } }
        do { return try await context.cluster.call(name, on: holder, request.octets, timeout: timeout) } catch
        {
            throw error.isTimeout && context.member(holder)?.isAlive == true ? SlowHolder() : error
        }
    }

    // MARK: Stopping

    private func hasLastChanges(_ index: Int) -> Bool {
        let isReadable = context.store.isCertain
        return state.withLock {
            (isReadable ? !$0.links[index].later.isEmpty : $0.putEndsFirst(on: index))
                || !$0.links[index].urgent.isEmpty
        }
    }

    /// An owner that cannot deliver reports that to its holders. With a take-over by time it then makes no calls, so that they take over.
    private func fallSilent(_ index: Int) async {
        guard link(index, { $0.hasCopies && $0.term.isRunning }) else { return }
        guard !link(index, \.knowsOfStop) else { return await repeatStop(index) }
        guard link(index, \.term.state) == .open else { return }
        _ = try? await call(CopyCall.write, index) { $0.stops = true }
    }

    /// Without a take-over by time, the holder trusts a stop only for `Freshness.idleTime`.
    ///
    /// The answer is ignored. It could ask for a comparison, which this store cannot make.
    private func repeatStop(_ index: Int) async {
        let (conditions, now) = (conditions, context.uptime())
        guard conditions.terms.patience == nil, link(index, \.stopRepeatedAt) <= now - Self.stopInterval
        else { return }
        state.withLock { $0.links[index].stopRepeatedAt = now }
        var request = request(index, conditions, round: newRound(), now: now)
        request.stops = true
        _ = try? await timedCall(CopyCall.write, request, index, sentAt: now)
    }

    /// Sends what is waiting, and asks the holder to wait longer for this node.
    func park(_ index: Int, for time: Duration) async {
        // A holder that has just started says in its first answer that it is behind.
        if link(index, \.term.isRunning) { _ = try? await call(CopyCall.write, index) }
        while link(index, { $0.term.isRunning && $0.hasWork || $0.term.state == .voiding }), await step(index)
        {}
        guard link(index, \.term.isRunning) else { return await reportLapse(index) }
        _ = try? await call(CopyCall.write, index, patience: time) { $0.stops = link(index, \.lacksNoChange) }
    }
}
