import Bounces
import MailValues
import Pacing
import QueueEngine
import SMTPProtocol
import SourceAddresses
import TransportSecurity

/// The connection state that belongs to a worker's task.
struct SiteSession {
    /// A connection that was idle for this long may have been dropped.
    static let freshLongest = Duration.seconds(1)

    let worker: Int
    let destination: Destination
    let plan: DialPlan
    /// Nil unless the connection uses an address of a pool.
    let poolAddress: IPAddress?
    let executor: (any TaskExecutor)?
    /// The executor, if it is an event loop. Under load, the records of deliveries are completed there.
    let lane: (any Lane)?
    /// Set if the `Pacer` counts the connection.
    let paceKey: PaceKey?
    var dialCount = 0
    /// The next address to dial.
    var position = 0
    var connection: (any ClientConnection)?
    /// How long a host may keep a connection that this session has left.
    private(set) var remainsAtHost = Duration.zero
    var hostText = ""
    var addressText = ""
    var tlsText: String?
    /// The `HostPolicy.label` of the policy that the connection meets.
    var tlsPolicy: String?
    /// For TLS reports, and how many of them each domain has counted.
    var handshakes: [TLSSessionResult] = []
    var countedHandshakes: [Domain: Int] = [:]
    var encryption = OutcomeReading.Encryption.off
    var messageCount = 0
    var openedAt = Timestamp(milliseconds: 0)

    /// If a kept connection fails before the content, a new one is tried at once.
    func isKept(now: @autoclosure () -> Timestamp) -> Bool {
        messageCount > 0 || now() - openedAt >= Self.freshLongest
    }

    /// Resets the connection if it is still open.
    mutating func leave() {
        guard let left = connection.take() else { return }
        left.abort()
        remainsAtHost = max(remainsAtHost, left.remainsAtHost)
    }

    func place(isReused: Bool) -> AttemptPlace {
        AttemptPlace(
            host: hostText, address: addressText, tls: tlsText, tlsPolicy: tlsPolicy, isReused: isReused,
            source: poolAddress)
    }

    /// - Parameter tlsFailure: The handshake error, if the connection is a fallback to plaintext.
    mutating func take(_ connection: any ClientConnection, tlsFailure: String?) {
        self.connection = connection
        hostText = connection.target.hostName
        addressText = connection.target.address.description
        tlsText = connection.tls?.version
        encryption = connection.tls == nil ? tlsFailure.map { .failed(detail: $0) } ?? .off : .on
        messageCount = 0
    }
}

extension Dispatcher {
    private static let riskCheckInterval = Duration.milliseconds(20)

    /// One connection from its opening to its end.
    func serve(_ worker: Int, at executorIndex: Int?) async {
        let (destination, plan, source, paceKey) = state.withLock { state in
            let site = state.sites[state.workers[worker].site]
            let plan = DialPlan(
                site.destination, from: site.source, settings: state.settings, using: &state.random)
            return (site.destination, plan, site.source, state.workers[worker].paceKey)
        }
        let executor = executorIndex.map { executors[$0] }
        var session = SiteSession(
            worker: worker, destination: destination, plan: plan, poolAddress: source.address,
            executor: executor, lane: executor as? any Lane, paceKey: paceKey)
        // Only after QUIT, because the host counts the connection until then.
        defer {
            session.leave()
            if let paceKey {
                let (remaining, now) = (session.remainsAtHost, seams.clock.now)
                state.withLock { $0.disconnected(paceKey, remainsAtHost: remaining, now: now) }
            }
        }
        if let failure = await open(&session) {
            countHandshakes(ofFailed: &session)
            let now = seams.clock.now
            changeWithHandles { state, handles, effects in
                handles.release(worker)
                if let source = source.address, !failure.failure.isLocalReply,
                    state.settings.replies.isBlock(failure.failure.reply, of: source)
                {
                    state.blocked(worker, failure.failure.reply, causedBy: nil, &effects)
                    seams.sourceRefused?()
                }
                if !failure.failure.isLocalReply { state.refusedConnection(of: worker, &effects) }
                state.openingFailed(
                    worker, failure.failure, isRefusalByAll: failure.isRefusalByAll, isFinal: failure.isFinal,
                    now: now, &effects)
            }
            return
        }
        guard let connection = session.connection else {
            preconditionFailure("an opened session has its connection")
        }
        var now = seams.clock.now
        let address = session.addressText
        changeWithHandles { state, handles, effects in
            handles[worker] = WorkerHandles.Handles(connection: connection)
            state.opened(worker, at: executorIndex, now: now, &effects)
            state.connected(worker, to: address, &effects)
        }
        let messageLimit = messageLimit(of: connection, paceKey)
        while let work = await nextWork(for: worker) {
            defer { if work.isLarge { endTransfer(of: worker) } }
            while seams.risksRepeat?(work.id) == true, !Task.isCancelled {
                await seams.clock.sleep(until: seams.clock.now + Self.riskCheckInterval)
            }
            guard session.connection?.isUsable == true else {
                putBack(work)
                break
            }
            await deliver(work, &session)
            guard session.connection?.isUsable == true else { break }
            if messageLimit > 0 && session.messageCount >= messageLimit { break }
        }
        now = seams.clock.now
        changeWithHandles { state, handles, effects in
            handles.release(worker)
            state.closed(worker, now: now, &effects)
        }
        if let connection = session.connection, connection.isUsable { await connection.quit() }
    }

    /// The lowest of our limits and the host's MAILMAX (RFC 9422 §4.1); 0 means none.
    func messageLimit(of connection: any ClientConnection, _ paceKey: PaceKey?) -> Int {
        let now = seams.clock.now
        let (limit, paced) = state.withLock { state in
            let paced =
                if let paceKey { state.pacer.limits(for: paceKey, now: now).messagesPerConnection ?? 0 } else
                { 0 }
            return (state.settings.limits.messagesPerConnection, paced)
        }
        return [limit, paced, connection.capabilities.mailMaximum ?? 0].filter { $0 > 0 }.min() ?? 0
    }

    private func nextWork(for worker: Int) async -> Work? {
        let now = seams.clock.now
        let mayDeliver = mayDeliver
        // Usually an entry is ready, and no continuation is needed.
        switch state.withLock({ $0.next(for: worker, mayDeliver: mayDeliver, willWait: false, now: now) }) {
        case .work(let work): return work
        case .end: return nil
        case .wait: break
        }
        return await withUnsafeContinuation { continuation in
            let next = state.withHandles { state, handles in
                let next = state.next(for: worker, mayDeliver: mayDeliver, willWait: true, now: now)
                if case .wait = next { handles[worker].continuation = continuation }
                return next
            }
            switch next {
            case .work(let work): continuation.resume(returning: work)
            case .end: continuation.resume(returning: nil)
            case .wait: break
            }
        }
    }

    private func endTransfer(of worker: Int) {
        let now = seams.clock.now
        change { state, effects in state.endTransfer(of: worker, now: now, &effects) }
    }

    /// The entry goes to another connection.
    private func putBack(_ work: Work) {
        let now = seams.clock.now
        change { state, effects in state.putBack(work, now: now, &effects) }
    }
}
