package import AdminProtocol
import ClusterInterface
package import CustomerObjects
import Delivery
import FilterValues
import HostSystem
package import Intake
package import MailValues
package import NodeConfiguration
package import QueueEngine
import Services
import Synchronization
import Telemetry
import Timers

/// The quarantine of the whole cluster, as one node offers it. It also runs while the filter is off.
package final class QuarantineService: Service {
    package typealias EntryWriter = @Sendable (ObjectChange, ChangeAuthor) async -> AdminProblem?

    struct State {
        var digest = DigestState()
        /// When messages were last deleted before their time.
        var lastFull: Timestamp?
        /// The tenants whose mail was deleted then.
        var payers: Set<String?> = []
        var repliesInProgress = 0
        var bar: IntakeBar?
        /// The last digest run of any member. Its published value is missing while that member restarts.
        var lastDigestRun: Timestamp?
    }

    static let defaultSender = "quarantine-digest"
    private static let tickInterval = Duration.seconds(5)

    let local: LocalQuarantine
    let cluster: any ClusterAccess
    var customers: CustomerDirectory { local.customers }
    let changeEntry: EntryWriter
    let links: RecipientLinks
    let state = Mutex(State())
    private let configured = Wakeup()
    /// Lets intake skip the lock for each recipient if the digest has its default sender.
    let hasReplyAddress = Atomic(false)

    /// - Parameter change: Changes a recipient's own allow and block entries.
    package init(
        _ local: LocalQuarantine,
        change: @escaping EntryWriter = { _, _ in AdminProblem(.refused, "this node has no customers") }
    ) {
        (self.local, cluster, changeEntry) = (local, local.context.cluster, change)
        links = RecipientLinks(local.context, clock: local.clock)
        let metrics = local.context.metrics
        answerCalls()
        metrics.gauge("chappe_quarantine_messages", "Messages in this node's quarantine.") {
            Double(local.dispatcher.quarantined.count)
        }
        metrics.gauge("chappe_quarantine_octets", "Size of the messages in this node's quarantine.") {
            Double(local.dispatcher.quarantined.values.reduce(0, +))
        }
    }

    package func attach(_ ownership: any MailOwnership) { local.ownership.withLock { $0 = ownership } }

    /// - Parameter hostname: The domain of the digest's default sender. Nil if the filter keeps no mail back.
    package func adopt(_ given: QuarantineConfiguration, hostname: Domain? = nil) {
        var settings = given
        settings.digest.from =
            given.digest.from ?? hostname.map { Mailbox(localPart: Self.defaultSender, domain: $0) }
        if settings.digest != local.settings.digest {
            state.withLock {
                $0.digest = DigestState(
                    enabledAt: settings.digest.from == nil
                        ? nil : local.clock())
            }
        }
        // If it is still full, the next sweep notices that.
        if !settings.hasLimits(of: local.settings) { state.withLock { $0.lastFull = nil } }
        local.settings = settings
        hasReplyAddress.store(given.digest.from != nil, ordering: .releasing)
        configured.request()
    }

    /// Intake uses the quarantine, so it is made later.
    package func attach(_ bar: IntakeBar) { state.withLock { $0.bar = bar } }

    /// Enforces the limits and sends digests, until the task is cancelled.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                if await configured.wait(until: { local.settings.digest.link != nil }) { await links.run() }
            }
            group.addTask(executorPreference: DiskExecutor.shared) {
                await repeating(every: Self.tickInterval, waitsFirst: true) { await self.sweep() }
            }
            group.addTask(executorPreference: DiskExecutor.shared) {
                await repeating(every: Self.tickInterval, waitsFirst: true) { await self.sendDigestsIfDue() }
            }
        }
    }

    package var problems: [NodeStatus.Problem] { digestProblems + roomProblems }

    /// Why the node must not queue mail now, such as after an eviction.
    var obstacle: String? { state.withLock { $0.bar }?.why }

    /// If the store cannot write, it reports that itself, and the next tick tries again.
    func sweep() async {
        guard local.dispatcher.isRebuilt, let payers = try? await local.sweep(), !payers.isEmpty else {
            return
        }
        state.withLock { ($0.lastFull, $0.payers) = (local.clock(), payers) }
    }
}
