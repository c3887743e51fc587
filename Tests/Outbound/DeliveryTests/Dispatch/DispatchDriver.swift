import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol
import SourceAddresses
import Testing

@testable import Delivery

/// Replaces the dispatcher, the network and the store around a `DispatchState`.
///
/// It tracks connections from the actions, separately from the machine's counters, and logs each action.
final class DispatchDriver {
    struct Connection {
        enum Phase: Equatable { case opening, waiting, sending(Work), closing }

        let host: String
        let provider: String?
        let source: SourceAddress
        var share: SiteConcurrency.Share
        var phase = Phase.opening
    }

    static let start = Timestamp(seconds: 1_800_000_000)
    private static let failure = HostFailure(
        reply: Reply(451, EnhancedStatus(4, 4, 1), "No answer"), host: nil, isLocalReply: true)

    var state: DispatchState
    var log: [String] = []
    var mayDeliver = true
    var wallAhead = Duration.zero
    /// Called when a worker starts, and when it gets an entry.
    var observe: (Connection) -> Void = { _ in }
    private(set) var now = DispatchDriver.start
    private(set) var connections: [Int: Connection] = [:]
    private(set) var lookUps: [DomainIndex] = []
    private(set) var commits: [Record] = []
    private(set) var settlerCount = 0

    init(settings: DeliverySettings, seed: UInt64) {
        state = DispatchState(settings: settings, seed: seed)
    }

    // MARK: Mail and lookups

    func mail(
        _ number: Int, to domains: [String], pool: Int, account: String? = nil, tenant: String? = nil,
        octets: Int = 100
    ) {
        var envelope = envelope(number, to: domains, pool: pool, octets: octets)
        envelope.origin.account = account
        if let tenant { envelope.recipients[0].approach = .init(sender: .tenant(tenant), receiver: nil) }
        step {
            state.arrived(
                envelope, content: [], at: nil, mayDeliver: mayDeliver, now: now, ahead: wallAhead, &$0)
        }
    }

    func restore(_ number: Int, to domain: String, due: Timestamp) {
        var envelope = envelope(number, to: [domain], pool: 0)
        envelope.recipients[0].progress.attempts = 1
        envelope.recipients[0].progress.nextAttempt = due
        state.restored(envelope, now: now, ahead: wallAhead)
    }

    func found(_ domain: DomainIndex, host: String, provider: String?) {
        let destination = Destination(
            ranks: [[NextHop(name: host, port: 25, addresses: [address("192.0.2.25")])]], tls: .may,
            isFromDNS: true,
            provider: provider, key: SiteKey(ranks: [[host]], manner: ""))
        resolved(domain, .found(destination, timeToLive: .seconds(3600)))
    }

    func lookUpFailed(_ domain: DomainIndex, isPermanent: Bool) {
        let unknown = Reply(550, EnhancedStatus(5, 1, 2), "No such domain")
        resolved(domain, isPermanent ? .never(unknown) : .notNow(Self.failure.reply))
    }

    // MARK: Connections

    func opened(_ worker: Int) {
        connections[worker]?.share = .reachable
        step { state.opened(worker, at: nil, now: now, &$0) }
        askForWork(worker)
    }

    func failed(_ worker: Int) {
        disconnect(worker) { state.openingFailed(worker, Self.failure, isRefusalByAll: false, now: now, &$0) }
    }

    func answered(_ worker: Int, isDelivered: Bool) {
        guard case .sending(let work) = connections[worker]?.phase else {
            Issue.record("worker \(worker) is not sending")
            return
        }
        commits.append(record(work, worker: worker, isFinal: isDelivered))
        state.recordingBegan(worker)
        step { state.answered(worker, now: now, &$0) }
        step { state.endTransfer(of: worker, now: now, &$0) }
        askForWork(worker)
    }

    /// If the worker has an entry, the entry was not sent.
    func closed(_ worker: Int) {
        if case .sending(let work) = connections[worker]?.phase {
            connections[worker]?.phase = .closing
            step { state.putBack(work, now: now, &$0) }
            step { state.endTransfer(of: worker, now: now, &$0) }
        }
        disconnect(worker) { state.closed(worker, now: now, &$0) }
    }

    private func disconnect(_ worker: Int, _ report: (inout Effects) -> Void) {
        let paceKey = state.workers[worker].paceKey
        connections[worker] = nil
        step(report)
        if let paceKey { state.disconnected(paceKey, now: now) }
    }

    // MARK: The store, time and settings

    func committed(at index: Int) {
        let record = commits.remove(at: index)
        step { _ = state.recorded(record, now: now, &$0) }
    }

    /// Runs one `settle` job to its end.
    func settle() {
        while let group = state.nextPendingOutcomes() {
            let domains = group.map(\.work.domain.name).joined(separator: " and ")
            log.append("record failure of \(group[0].work.id.low) for \(domains)")
            for outcome in group {
                let isFinal = if case .never = outcome.cause { true } else { false }
                commits.append(record(outcome.work, worker: nil, isFinal: isFinal))
            }
        }
        settlerCount -= 1
    }

    func wait(_ duration: Duration) {
        now = now + duration
        var isMore = true
        while isMore { step { isMore = state.tick(now: now, ahead: wallAhead, mayDeliver: mayDeliver, &$0) } }
    }

    func move(pool: Int, to address: IPAddress) {
        reload { $0.pools.pools[String(pool)] = SourcePools.Pool([address: 1]) }
    }

    func reload(_ change: (inout DeliverySettings) -> Void) {
        var settings = state.settings
        change(&settings)
        var rerouted: Set<DomainIndex> = []
        step { rerouted = state.adopt(settings, now: now, &$0) }
        var next: Int? = 0
        while let start = next { next = state.retryDeferred(of: rerouted, from: start) }
    }

    func stop(grace: Duration) { step { state.stop(abortAt: now + grace, now: now, &$0) } }

    // MARK: Actions

    func step(_ body: (inout Effects) -> Void) {
        var effects = Effects()
        body(&effects)
        for action in effects.actions { perform(action) }
    }

    private func perform(_ action: DispatchAction) {
        switch action {
        case .start(.resolve(let index, let domain)):
            lookUps.append(index)
            log.append("look up \(domain.name)")
        case .start(.serve(let worker)): connect(worker)
        case .start(.settle):
            settlerCount += 1
            log.append("start settling")
        case .start(.cancel): log.append("start cancelling")
        case .deliver(let work, let worker):
            #expect(connections[worker]?.phase == .waiting)
            send(work, worker)
        case .close(let worker):
            #expect(connections[worker]?.phase == .waiting)
            quit(worker)
        case .cancelOpening(let worker):
            #expect(connections[worker]?.phase == .opening)
            log.append("cancel worker \(worker)")
        case .abort(let worker): log.append("abort worker \(worker)")
        }
    }

    private func connect(_ worker: Int) {
        #expect(connections[worker] == nil)
        let site = state.sites[state.workers[worker].site]
        let connection = Connection(
            host: site.destination.ranks[0][0].name, provider: site.destination.provider, source: site.source,
            share: state.workers[worker].share)
        connections[worker] = connection
        let source = if case .fixed(let address) = site.source { " from \(address)" } else { "" }
        log.append("worker \(worker) connects to \(connection.host)\(source)")
        observe(connection)
    }

    private func askForWork(_ worker: Int) {
        switch state.next(for: worker, mayDeliver: mayDeliver, willWait: true, now: now) {
        case .work(let work): send(work, worker)
        case .wait: connections[worker]?.phase = .waiting
        case .end: quit(worker)
        }
    }

    private func send(_ work: Work, _ worker: Int) {
        connections[worker]?.phase = .sending(work)
        log.append("worker \(worker) sends \(work.id.low)")
        if let connection = connections[worker] { observe(connection) }
    }

    private func quit(_ worker: Int) {
        connections[worker]?.phase = .closing
        log.append("worker \(worker) quits")
    }

    func resolved(_ domain: DomainIndex, _ answer: DestinationAnswer) {
        #expect(lookUps.contains(domain))
        lookUps.removeAll { $0 == domain }
        let number = state.settingsNumber
        step { state.resolved(domain, answer, under: number, now: now, &$0) }
    }

    func envelope(_ number: Int, to domains: [String], pool: Int, octets: Int = 100) -> Envelope {
        var envelope = Envelope(
            id: QueueID(at: Self.start, entropyHigh: 0, entropyLow: UInt64(number)),
            acceptedAt: now + wallAhead, reversePath: .mailbox(mailbox("sender@from.example")),
            recipients: domains.map { Recipient(mailbox: mailbox("user@\($0)")) }, sizeOctets: octets,
            origin: Envelope.Origin(listener: "mx"))
        envelope.pool = pool == 0 ? nil : String(pool)
        return envelope
    }

    private func record(_ work: Work, worker: Int?, isFinal: Bool) -> Record {
        Record(
            slot: work.slot, id: work.id, fingerprints: [], changes: [], lines: [],
            nextAttempt: isFinal ? nil : now + .seconds(300), failures: work.failures + 1, worker: worker,
            isFinal: isFinal, tally: Record.Tally())
    }
}
