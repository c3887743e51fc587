package import AdminProtocol
import ClusterInterface
import ClusterSharing
import HostSystem
package import MailValues
package import Membership
package import NodeConfiguration
package import Services
import Synchronization
import Timers

/// What the shared configuration needs of its node.
package protocol ConfigurationHost: AnyObject, Sendable {
    var configuration: Configuration { get }
    /// Nil if the node has no file of its own.
    var ownFile: String? { get }
    /// False while the node fetches what the other members have.
    var isCaughtUp: Bool { get }
    /// Why the node cannot restart itself with this plan; nil if it can.
    func restartObstacle(for plan: NodePlan) -> String?
    /// Tries the servers and ports that are new in this configuration, and returns what has failed.
    func obstacles(to new: Configuration) async -> [String]

    /// Settings that need a restart are no errors here.
    func examine(
        _ choice: ConfigurationShelf.Choice, with changes: LocalChanges?
    ) -> (NodePlan?, ConfigurationReport)
    func adopt(_ plan: NodePlan, report: ConfigurationReport, by author: String)
    func restart()
    /// Visits the lines of the history from the newest message back, until `body` returns false.
    func history(_ body: (QueueID, UnsafeRawBufferPointer) -> Bool) throws
}

/// Fetches the configuration that the operator has ordered, and makes the node use it (decision 41).
package final class ConfigurationService: Service {
    typealias WatchedFile = (version: [Int]?, isChanged: Bool)

    struct State {
        var orders: [ConfigurationOrder.Scope: ConfigurationOrder] = [:]
        var choice: ConfigurationShelf.Choice
        /// The number of the newest order that was carried out, or has failed.
        var settled: UInt64 = 0
        /// Why the ordered version is not here yet.
        var delay: String?
        var history: [ConfigurationState.Change] = []
        var isHistoryLoaded = false
        /// Versions that were stored lately and have no order yet.
        var staged: [String] = []
        /// The version with this node's local changes, and the changed files. Nil without any.
        var local: (version: String, files: [String])?
        /// This machine's lists of recipients by their paths, as `status` last found them.
        var recipientFiles: [String: WatchedFile]?
        /// The changes that the last reload has not applied. After SIGHUP, nobody sees its answer.
        var skipped: [String] = []
        /// The other members that were up when this node checked the last proposal.
        var checked: (version: String, with: [NodeID])?
        weak var host: (any ConfigurationHost)?
    }

    /// The orders in the history, whose versions a rollback can return to.
    static let historyMost = 50
    private static let retryPause = Duration.seconds(1)

    let context: ServiceContext
    let shelf: ConfigurationShelf
    let state: Mutex<State>
    /// One use of the shelf at a time, so that pruning deletes no file that a check reads.
    let switching = Mutex(())
    /// Tasks wait here for `switching`, so that they block at most one thread.
    let turn = Slots(1)
    /// The bundle that members are copying.
    let offered = Mutex<(version: String, octets: [UInt8])?>(nil)
    let newOrders = Condition()
    private let wakeup = Wakeup()

    package init(_ context: ServiceContext, shelf: ConfigurationShelf, choice: ConfigurationShelf.Choice) {
        (self.context, self.shelf) = (context, shelf)
        state = Mutex(State(choice: choice))
        loadHistory()
        answerCalls()
    }

    package func attach(_ host: any ConfigurationHost) { state.withLock { $0.host = host } }

    var host: (any ConfigurationHost)? { state.withLock { $0.host } }
    package var choice: ConfigurationShelf.Choice { state.withLock { $0.choice } }

    /// No version is added, chosen or deleted while `body` runs.
    package func withoutChanges<Value: Sendable>(_ body: () throws -> Value) throws -> Value {
        try switching.withLock { _ in try body() }
    }

    /// Skips orders of other kinds.
    package func obey(_ orders: [Order]) {
        for new in orders.compactMap(ConfigurationOrder.init) {
            state.withLock {
                if new.order.number > $0.orders[new.scope]?.order.number ?? 0 { $0.orders[new.scope] = new }
            }
            newOrders.changed()
            wakeup.request()
        }
    }

    /// The node enters another cluster. It keeps its configuration until that cluster orders one.
    package func forgetOrders() { state.withLock { ($0.orders, $0.settled) = ([:], 0) } }

    /// The number of the order for all members; 0 without one.
    package var orderForAll: UInt64 { state.withLock { $0.orders[.all]?.order.number ?? 0 } }

    /// Whether the node has the ordered configuration. If that has failed here, an earlier shared one is enough.
    package var isUsable: Bool {
        let wanted = wanted
        return state.withLock { state in
            guard let wanted, wanted.version != state.choice.version else { return true }
            return state.settled >= wanted.order.number && !state.choice.version.isEmpty
        }
    }

    /// A later order for all members ends the order for a canary.
    var wanted: ConfigurationOrder? {
        let own = context.cluster.ownMember.id
        return state.withLock { [$0.orders[.all], $0.orders[.canary(own)]] }.compactMap { $0 }
            .max { $0.order.number < $1.order.number }
    }

    package func prepare() {
        // The node has bound its ports with this version.
        state.withLock { ($0.choice.fallback, $0.choice.starts) = (nil, nil) }
        if (try? shelf.choice())?.fallback != nil { try? shelf.write(choice) }
        try? keep(shelf.localChanges(), over: shelf.bundle(choice.version))
        // An order that has just failed is not tried again before the next start.
        if let wanted, wanted.version == choice.failure?.version {
            state.withLock { $0.settled = wanted.order.number }
            var forgiven = choice
            forgiven.failure = nil
            try? shelf.write(forgiven)
        }
    }

    package func run() async {
        await withTaskExecutorPreference(DiskExecutor.shared) {
            await wakeup.run(
                pause: .zero, timeout: { state.withLock { $0.delay == nil ? nil : Self.retryPause } }
            ) {
                record()
                guard let wanted, wanted.order.number > state.withLock({ $0.settled }) else { return }
                do {
                    try await carryOut(wanted)
                    state.withLock { $0.delay = nil }
                } catch { state.withLock { $0.delay = "\(error)" } }
            }
        }
    }

    private func carryOut(_ wanted: ConfigurationOrder) async throws {
        var next = ConfigurationShelf.Choice()
        (next.version, next.name) = (wanted.version, context.cluster.ownMember.name)
        let current = choice
        try await fetch(wanted.version)
        let mustRestart = try await turn.with { [self, next] in
            try switching.withLock { _ in
                try shelf.whileLocked { try change(from: current, to: next, for: wanted) }
            }
        }
        guard mustRestart else { return }
        let cause = host?.isCaughtUp == true ? await waitForEarlierMembers(wanted) : nil
        guard self.wanted == wanted, !Task.isCancelled else { return }
        if let cause { return postpone(wanted, because: cause) }
        try shelf.write(next.falling(backTo: current))
        host?.restart()
    }

    /// Returns true if the node must restart for it.
    private func change(
        from current: ConfigurationShelf.Choice, to next: ConfigurationShelf.Choice,
        for wanted: ConfigurationOrder
    ) throws -> Bool {
        guard let host else { return false }
        let bundle = try shelf.requireBundle(next.version)
        let changes = try localChanges(following: bundle)
        if next.version == current.version, try changes == shelf.localChanges() {
            try settle(wanted, next)
            return false
        }
        var (plan, report) = host.examine(next, with: changes)
        guard let plan, !report.hasErrors else {
            var kept = current
            kept.failure = .init(version: next.version, cause: report.firstError ?? "")
            try settle(wanted, kept)
            return false
        }
        guard report.needsRestart.isEmpty else {
            guard let obstacle = host.restartObstacle(for: plan) else { return true }
            try shelf.write(next.falling(backTo: current))
            postpone(wanted, because: obstacle)
            return false
        }
        try shelf.write(next)
        try keep(changes, over: bundle)
        report.isApplied = true
        host.adopt(plan, report: report, by: "order \(wanted.order.number) of \(wanted.order.by)")
        try settle(wanted, next)
        prune(using: [next.version, current.version])
        return false
    }

    /// The node keeps its configuration until the next order or start.
    private func postpone(_ wanted: ConfigurationOrder, because cause: String) {
        state.withLock {
            ($0.choice.failure, $0.settled) = (
                .init(version: wanted.version, cause: cause), wanted.order.number
            )
        }
    }

    private func settle(_ wanted: ConfigurationOrder, _ choice: ConfigurationShelf.Choice) throws {
        if try shelf.choice() != choice { try shelf.write(choice) }
        state.withLock { ($0.choice, $0.settled) = (choice, wanted.order.number) }
    }

    /// Until this succeeds, the stored history is not replaced, and no version is deleted.
    @discardableResult
    private func loadHistory() -> Bool {
        if state.withLock({ $0.isHistoryLoaded }) { return true }
        let stored: [ConfigurationState.Change]
        do { stored = try shelf.record("history", ifDamaged: []) ?? [] } catch { return false }
        state.withLock { state in
            let known = Set(state.history.map(\.number))
            state.history = (state.history + stored.filter { !known.contains($0.number) }).sorted {
                $0.number > $1.number
            }
            state.isHistoryLoaded = true
        }
        return true
    }

    /// Adds new orders to the history.
    private func record() {
        let (members, now, isLoaded) = (context.cluster.members, context.clock(), loadHistory())
        let history = state.withLock { state -> [ConfigurationState.Change]? in
            let new = state.orders.values.filter { each in
                each.scope != .proposal && !state.history.contains { $0.number == each.order.number }
            }.map { each in
                var change = ConfigurationState.Change(
                    number: each.order.number,
                    at: Moment(min(now, Timestamp(milliseconds: Int64(each.order.number % (1 << 47))))),
                    version: each.version, by: each.order.by, reason: each.order.reason)
                if case .canary(let node) = each.scope {
                    change.canary = members.first { $0.id == node }?.name ?? "\(node)"
                }
                return change
            }
            state.history = Array(
                (state.history + new).sorted { $0.number > $1.number }.prefix(Self.historyMost))
            return new.isEmpty ? nil : state.history
        }
        guard let history else { return }
        if isLoaded { try? shelf.write(history, as: "history") }
        if let newest = history.first, newest.canary != nil { ignoreFiles(ofTrial: newest.version) }
    }

    func pruneUnused() {
        if let stored = try? shelf.choice() { prune(using: [choice.version, stored.version]) }
    }

    private func prune(using used: Set<String>) {
        guard loadHistory() else { return }
        let kept = state.withLock { $0.history.map(\.version) + $0.orders.values.map(\.version) + $0.staged }
        shelf.prune(keeping: Set(kept), using: used)
    }

    package var problems: [NodeStatus.Problem] { versionProblems + fileProblems }

    private var versionProblems: [NodeStatus.Problem] {
        let (wanted, (choice, delay)) = (wanted, state.withLock { ($0.choice, $0.delay) })
        guard let wanted, wanted.version != choice.version || wanted.scope != .all else { return [] }
        let name = wanted.version.isEmpty ? "its own file" : "the configuration \(wanted.version.prefix(12))"
        if let failure = choice.failure, failure.version == wanted.version {
            return [
                .init(
                    .critical, "this node cannot use \(name): \(failure.cause)",
                    advice:
                        "remove the cause and restart the node, or run `chappe config rollback`"
                ).alerting(.configuration)
            ]
        }
        guard wanted.version != choice.version else {
            let advice = "run `chappe config apply` for all members, or `chappe config rollback`"
            return [.init(.ok, "this node is the canary for \(name)", advice: advice)]
        }
        return [
            .init(
                .degraded, "this node is changing to \(name)" + (delay.map { ": \($0)" } ?? ""),
                advice: delay.map { _ in "start a member that has it, or run `chappe config apply` again" })
        ]
    }
}

extension ConfigurationShelf.Choice {
    fileprivate func falling(backTo other: Self) -> Self {
        var choice = self
        choice.fallback = other.version
        return choice
    }
}
