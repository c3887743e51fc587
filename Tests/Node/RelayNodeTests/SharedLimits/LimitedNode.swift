import ClusterInterface
import ClusterSharing
import DNSRecords
import Delivery
import FilterValues
import MailValues
import QueueEngine
import SMTPProtocol
import Services
import Synchronization
import TestSupport
import Testing
import Threads

@testable import Pacing
@testable import SharedLimits

/// A node with a real dispatcher, and with limits for the one provider that it knows.
final class LimitedNode: Sendable {
    let name: String
    let id: NodeID
    let store: MemoryQueue
    let clock: ManualClock
    let events = EventCollector()
    let dispatcher: Dispatcher
    let cluster: SharedCluster

    private final class InlineLane: Lane {
        func run(_ job: @escaping @Sendable () -> Void) { job() }
    }

    init(
        _ number: UInt8, limits: PaceLimits?, clock: ManualClock = ManualClock(),
        store: MemoryQueue = MemoryQueue(), dialer: ScriptedDialer = ScriptedDialer()
    ) {
        (name, id) = ("n\(number)", NodeID(octets: repeatElement(number, count: NodeID.sizeOctets))!)
        (self.store, self.clock) = (store, clock)
        var settings = DeliverySettings(hostName: Domain("relay.test"), postmaster: Self.mailbox) { _ in true
        }
        settings.pace.limits[PaceSettings.defaultName] = limits
        let resolver = ZoneResolver { zone in
            zone.mx["to.example"] = [MXRecord(preference: 10, exchange: "mx.to.example")]
            zone.addresses["mx.to.example"] = [IPAddress("192.0.2.1")!]
        }
        let seams = DeliverySeams(
            store: store, resolver: resolver, dialer: dialer, events: events, clock: clock)
        dispatcher = Dispatcher(settings: settings, seams: seams, seed: UInt64(number))
        cluster = SharedCluster(alone: .init(id: id, name: name), store: store, lane: InlineLane()) {
            clock.now
        }
    }

    private static let mailbox = Mailbox(localPart: "ann", domain: Domain("to.example"))

    var seams: Coordinator.Seams {
        let context = ServiceContext(store: store, cluster: cluster, events: events) { self.clock.now }
        return Coordinator.Seams(
            context, name: name, dispatcher: dispatcher, cluster: cluster, clock: clock, lane: InlineLane())
    }

    /// The connections that this node may open under fixed shares.
    var share: Int? {
        let (pacer, key) = (dispatcher.pacer, PaceKey(.standard, provider: "to.example"))
        return pacer.lacksShare(key) ? 0 : pacer.limits(for: key, now: clock.now).connections
    }

    func acceptMail(_ count: Int = 1) {
        let content = [Array("Subject: x\r\n\r\nHi\r\n".utf8)]
        for _ in 0..<count {
            let envelope = Envelope(
                id: QueueID(at: clock.wallTime, entropyHigh: 0, entropyLow: .random(in: 0 ... .max)),
                acceptedAt: clock.wallTime, reversePath: .null,
                recipients: [Recipient(mailbox: Self.mailbox)],
                sizeOctets: content[0].count, origin: Envelope.Origin(listener: "mx"))
            store.plant(envelope, content: content[0])
            dispatcher.arrived(envelope, content: content)
        }
    }

    /// Runs the dispatcher while `body` runs.
    func delivering(_ body: () async throws -> Void) async throws {
        let isOver = Flag()
        let running = Task {
            await dispatcher.run()
            isOver.raise()
        }
        var failure: (any Error)?
        do { try await body() } catch { failure = error }
        dispatcher.stop(grace: .seconds(1))
        try await until("the dispatcher has stopped", moving: clock) { isOver.isRaised }
        await running.value
        if let failure { throw failure }
    }
}

private final class Flag: Sendable {
    private let value = Atomic(false)
    var isRaised: Bool { value.load(ordering: .acquiring) }
    func raise() { value.store(true, ordering: .releasing) }
}

/// Runs `work` while `body` runs. Then it cancels `work`, and waits for its end.
func running(_ work: @escaping @Sendable () async -> Void, while body: () async throws -> Void) async throws {
    try await withThrowingDiscardingTaskGroup { group in
        group.addTask { await work() }
        try await body()
        group.cancelAll()
    }
}

/// Waits for a condition. Meanwhile `clock` runs, if one is given.
func until(
    _ what: Comment, moving clock: ManualClock? = nil, sourceLocation: SourceLocation = #_sourceLocation,
    _ condition: @escaping @Sendable () -> Bool
) async throws {
    let isMet: Bool = await withCheckedContinuation { continuation in
        WorkerThread(name: "test") {
            let deadline = ContinuousClock.now + .seconds(120)
            while .now < deadline {
                if condition() { return continuation.resume(returning: true) }
                clock?.advance(by: .milliseconds(50))
                WorkerThread.nap(.milliseconds(20))
            }
            continuation.resume(returning: false)
        }.letGo()
    }
    try #require(isMet, what, sourceLocation: sourceLocation)
}
