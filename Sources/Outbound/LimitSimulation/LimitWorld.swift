import MailValues
import Pacing

/// Nodes that send to one provider with limits, on a virtual clock, while they are killed, frozen and cut off.
///
/// The nodes run the real `Pacer`, `ShareBook` and `GrantMachine`. The provider checks its limits after every step.
package final class LimitWorld {
    package enum Coordinator: String, Sendable, CaseIterable { case none, etcd }

    package struct Outcome: Sendable {
        /// The first limit that was exceeded.
        package var violation: String?
        /// Steps in which etcd, if there is one, answered and some running node had mail.
        package var stepCount = 0
        /// Of those, the steps in which a running node was connected.
        package var usedCount = 0
        package var messageCount = 0
    }

    static let key = PaceKey(.standard, provider: "big")
    static let step = Duration.milliseconds(100)
    static let length = Duration.seconds(90)
    static let linger = Duration.seconds(30)
    private static let start = Timestamp(seconds: 1_800_000_000)

    let coordinator: Coordinator
    let limits: PaceLimits
    let etcd = SimulatedEtcd()
    var random: SplitMix
    private(set) var now = start
    /// The admitted members, as the operator has set them.
    private(set) var admitted: Set<NodeID> = []
    private(set) var senders: [Sender] = []
    private var sent: [Timestamp] = []
    private var outcome = Outcome()

    /// Every other seed has the limit of two connections.
    package init(_ coordinator: Coordinator, nodeCount: Int, seed: UInt64) {
        self.coordinator = coordinator
        random = SplitMix(seed: seed)
        limits = PaceLimits(
            connections: [2, 3, 2, 7][Int(seed % 4)],
            rates: [Rate([40, 9, 5][Int(seed % 3)], milliseconds: 2000)])
        senders = (0..<nodeCount).map { _ in Sender(newID(), in: self) }
        admitted = Set(senders.map(\.id))
        for sender in senders { sender.start(isNew: false) }
    }

    package func run() -> Outcome {
        var faultAt = now + .seconds(3)
        while now < Self.start + Self.length, outcome.violation == nil {
            now = now + Self.step
            if now >= faultAt {
                injectFault()
                faultAt = now + span(2...30)
            }
            etcd.advance(to: now)
            for sender in senders.shuffled(using: &random) { sender.step() }
            check()
        }
        return outcome
    }

    func chance(_ share: Double) -> Bool { Double.random(in: 0..<1, using: &random) < share }

    func span(_ seconds: ClosedRange<Double>) -> Duration {
        .milliseconds(Int(Double.random(in: seconds, using: &random) * 1000))
    }

    func noteMessage() {
        outcome.messageCount += 1
        sent = sent.filter { now - $0 < .milliseconds(limits.rates[0].milliseconds) } + [now]
        if sent.count > limits.rates[0].count {
            violate("\(sent.count) messages, but the limit is \(limits.rates[0])")
        }
    }

    private func injectFault() {
        guard let victim = senders.randomElement(using: &random) else { return }
        switch (Int.random(in: 0..<6, using: &random), coordinator) {
        // A restart forgets the counts of a short period, so it must take longer than that.
        case (0, _): victim.kill(until: now + span(2.2...15))
        // No protocol can close the connections of a process that stays frozen beyond its lease.
        case (1, _): victim.frozenUntil = max(victim.frozenUntil, now + span(1...4))
        case (2, _): victim.cutUntil = now + span(1...45)
        case (3, _): victim.hasMail.toggle()
        case (_, .etcd): etcd.fail(until: now + span(0.5...25))
        case (4, .none):
            senders.append(Sender(newID(), in: self))
            admitted.insert(senders[senders.count - 1].id)
            senders[senders.count - 1].start(isNew: true)
        case (_, .none):
            guard senders.count > 1 else { return }
            admitted.remove(victim.id)
            senders.removeAll { $0 === victim }
        }
    }

    private func check() {
        let open = senders.reduce(0) { $0 + $1.connectionCount }
        if open > limits.connections ?? .max {
            violate("\(open) connections, but the limit is \(limits.connections ?? 0)")
        }
        guard etcd.isUp, senders.contains(where: { $0.isRunning && $0.hasMail }) else { return }
        outcome.stepCount += 1
        if senders.contains(where: { $0.isRunning && $0.connectionCount > 0 }) { outcome.usedCount += 1 }
    }

    private func violate(_ text: String) {
        outcome.violation = outcome.violation ?? "after \((now - Self.start).wholeMilliseconds) ms: \(text)"
    }

    private func newID() -> NodeID { NodeID(octets: (0..<NodeID.sizeOctets).map { _ in random.next() })! }
}
