package import AdminProtocol
import ClusterInterface
package import MailValues
package import Services
import SourceAddresses
import Synchronization
import Telemetry
import Timers

/// Moves each floating source address to a member that is up.
///
/// The members tell each other which addresses they want. A node sends from an address only while it has its lease.
package final class FloatingAddresses: Service {
    /// What the service needs of its node.
    package struct Seams: Sendable {
        /// It must go on while the process is frozen.
        let uptime: @Sendable () -> Timestamp
        /// False while the node is drained, leaves, or may not deliver.
        let isWilling: @Sendable () -> Bool
        /// Makes delivery follow `held`.
        let changed: @Sendable () -> Void
        /// Tells the members how much was sent from these addresses, for their warm-up and limits.
        package var shareUse: @Sendable (Set<IPAddress>) -> Void = { _ in }
        /// Outside a cluster, a node uses only its own addresses.
        package var isMember: @Sendable () -> Bool = { true }
        /// Whether an interface of this machine has the address.
        package var hasAddress: @Sendable (IPAddress) -> Bool = { _ in false }
        var run: @Sendable ([String]) async -> String? = FloatingAddresses.run

        package init(
            uptime: @escaping @Sendable () -> Timestamp, isWilling: @escaping @Sendable () -> Bool,
            changed: @escaping @Sendable () -> Void
        ) { (self.uptime, self.isWilling, self.changed) = (uptime, isWilling, changed) }
    }

    struct State {
        var homes: [IPAddress: Domain] = [:]
        /// Those behind NAT. A removed address stays here, because its command has yet to run.
        var locals: [IPAddress: IPAddress] = [:]
        var command: String?
        var hostname = Domain("")
        /// They keep two members that cannot reach each other from taking an address in turns.
        var wishes = FloatingWishes(lifetime: .milliseconds(2500))
        /// What this node has promised in the way of version 0.3.0.
        var promises = FloatingWishes(lifetime: FloatingAddresses.promiseTime)
        /// The answers of the last round.
        var answers: [NodeID: FloatingAnswer] = [:]
        var wanted: Set<IPAddress> = []
        /// The wanted addresses that this node may claim.
        var free: Set<IPAddress> = []
        /// Why the node does not have an address that it wants.
        var obstacles: [IPAddress: LeaseState.Obstacle] = [:]
        /// When the node began to wait for each of them.
        var missingSince: [IPAddress: Timestamp] = [:]
        var leases: [IPAddress: Timestamp] = [:]
        var confirmedCount = 0
        /// Nil until the command has run for the address in this process, and if a failed one has left it behind.
        var isBound: [IPAddress: Bool] = [:]
        var boundAt: [IPAddress: Timestamp] = [:]
        var held: Set<IPAddress> = []
        /// After a failed command, the node leaves the address to the others until then.
        var pausedUntil: [IPAddress: Timestamp] = [:]
        var failures: [IPAddress: String] = [:]
        var sharedAt = Timestamp(milliseconds: .min)
    }

    static let promiseTime = Duration.seconds(6)
    static let call = "sources/floating"
    private static let pause = Duration.milliseconds(500)
    /// The next node does not know of the messages that a dead one has sent in this time.
    private static let sharingInterval = Duration.seconds(2)
    /// An ordinary move takes less time.
    private static let moveTimeLongest = Duration.seconds(15)

    let context: ServiceContext
    let leases: any Leases
    let seams: Seams
    let state = Mutex(State())
    /// † The process before may have given promises that last until then.
    let quietUntil: Timestamp
    private let wakeup = Wakeup()

    package init(_ context: ServiceContext, leases: any Leases, _ seams: Seams) {
        (self.context, self.leases, self.seams) = (context, leases, seams)
        quietUntil = seams.uptime() + Self.promiseTime
        context.metrics.gauge(
            "chappe_floating_leases", "Floating addresses whose lease this node has confirmed."
        ) {
            [weak self] in Double(self?.state.withLock { $0.confirmedCount } ?? 0)
        }
        context.cluster.allowWitnesses(toCall: Self.call)
        context.cluster.answer(Self.call) { [weak self] request, caller in
            let wanted = String(decoding: request, as: UTF8.self).split(separator: " ").compactMap {
                IPAddress($0)
            }
            return self?.answer(wanted, of: caller.id).octets ?? []
        }
    }

    package var held: Set<IPAddress> { state.withLock { $0.held } }

    package func mayUse(_ address: IPAddress) -> Bool {
        state.withLock { state in
            state.homes[address] == nil || state.leases[address].map { $0 > seams.uptime() } == true
        }
    }

    /// The floating addresses that this node does not use now.
    package var elsewhere: Set<IPAddress> { state.withLock { Set($0.homes.keys).subtracting($0.held) } }

    package func adopt(_ settings: SourceSettings, hostname: Domain) {
        state.withLock { state in
            (state.homes, state.command, state.hostname) = (settings.floating, settings.bindCommand, hostname)
            state.pausedUntil = [:]
            for address in state.homes.keys {
                state.locals[address] = settings.addresses[address]?.source.local
            }
        }
        wakeup.request()
    }

    package func run() async {
        // A slow command, claim or member must neither end the other leases nor hide their end.
        let (renewing, claiming, binding) = (Wakeup(), Wakeup(), Wakeup())
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                await renewing.run(pause: .zero) {
                    await renew()
                    claiming.request()
                    binding.request()
                }
            }
            group.addTask { [self] in await claiming.run(pause: .zero, claim) }
            group.addTask { [self] in await binding.run(pause: .zero, runCommands) }
            await wakeup.run(pause: Self.pause) {
                expire()
                renewing.request()
                binding.request()
                if state.withLock({ !$0.homes.isEmpty || $0.isBound.values.contains(true) }) {
                    wakeup.request()
                }
            }
        }
        state.withLock { ($0.leases, $0.pausedUntil) = ([:], [:]) }
        expire()
        await Task { await runCommands() }.value
    }

    /// Ends the use of the addresses whose lease is over. After a freeze, call it before the next attempt.
    package func expire() {
        let now = seams.uptime()
        let (before, hasChanged, isDue) = state.withLock { state in
            state.leases = state.leases.filter { $0.value > now }
            let held = Set(state.leases.keys.filter { state.isBound[$0] == true })
            let before = exchange(&state.held, with: held)
            let isDue = before != held || state.sharedAt + Self.sharingInterval <= now
            if isDue { state.sharedAt = now }
            return (before, before != held, isDue)
        }
        if hasChanged { seams.changed() }
        if isDue, !before.isEmpty { seams.shareUse(before) }
    }

    package var problems: [NodeStatus.Problem] {
        let state = state.withLock { $0 }
        var problems: [NodeStatus.Problem] = []
        if let failure = state.failures.filter({ state.homes[$0.key] != nil }).values.min() {
            let advice = "its output is in the node's log; `chappe reload` tries again at once"
            problems.append(
                .init(.degraded, "the bind command \(failure)", advice: advice).alerting(
                    .sourceAddress, about: ["bind"]))
        }
        if let missing = missingAddresses(state) { problems.append(missing) }
        if case let guests = state.held.filter({ state.homes[$0] != state.hostname }), !guests.isEmpty {
            problems.append(
                .init(.ok, "sends from the floating addresses of other nodes: \(Self.list(guests))"))
        }
        return problems
    }

    private func missingAddresses(_ state: State) -> NodeStatus.Problem? {
        let now = seams.uptime()
        let missing = state.missingSince.filter { address, since in
            state.homes[address] == state.hostname
                && since + (state.obstacles[address] == nil ? Self.moveTimeLongest : .zero) <= now
        }.keys
        guard !missing.isEmpty else { return nil }
        let obstacle =
            missing.compactMap { state.obstacles[$0] }.first
            ?? .init(
                "too few members agree to this node",
                advice:
                    "check with `chappe doctor` that all members reach each other and have the same configuration"
            )
        return NodeStatus.Problem(
            .degraded,
            "does not send from the floating \(missing.count == 1 ? "address" : "addresses") \(Self.list(missing)), "
                + "which another member may use: \(obstacle.reason)",
            advice: obstacle.advice + "; to send meanwhile, give this node an address without `floating`"
        ).alerting(.sourceAddress, about: ["floating"])
    }

    private static func list(_ addresses: some Sequence<IPAddress>) -> String {
        addresses.map(\.description).sorted().joined(separator: ", ")
    }
}
