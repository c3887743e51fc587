import AdminProtocol
package import Agreement
package import ClusterInterface
package import CustomerObjects
package import MailValues
package import QueueEngine
import Synchronization
import Timers

/// Keeps the customer objects equal on all members (decision 40).
///
/// The writer numbers the changes and sends them to the others. A change is confirmed when a second member has synced
/// it. `Agreement` records the writer and those members, so another delegate can take over.
/// Nothing here has a timer: `CustomerService` and the simulation choose when each step runs.
package final class ObjectLog: Sendable {
    struct State {
        var delegation: Delegation?
        /// The term in which this node writes.
        var leading: LogPosition.Term?
        /// Of that term. Nil if the writer was named by the order, and not appointed.
        var standbys: Standbys?
        /// The register's value, so that it is parsed once.
        var appointment: (octets: [UInt8], value: Appointment?) = ([], nil)
        var isLeaving = false
        /// The node no longer sends changes to the members.
        var isStopping = false
        /// This start has found an empty data directory, which the store does not say yet.
        var isFirstStart = false
        var roundSeen: UInt64 = 0
        /// The highest number that a second member has in this term.
        var confirmed: UInt64 = 0
        /// The last position that each member has reported to the writer.
        var known: [NodeID: LogPosition] = [:]
        /// The members that have told the writer that their store cannot write.
        var sick: Set<NodeID> = []
        /// A member that has changes for this one, and cannot send them itself.
        var source: NodeID?
        /// The objects that a member is copying, as they were when it began.
        var copies: [NodeID: (head: LogPosition, records: [ObjectRecord])] = [:]
        /// Why the writer cannot begin.
        var obstacle: AdminProblem?
        /// The time of the store's last restore, in milliseconds.
        var restore: Int64?
        var isUnconfirmed: @Sendable () -> Bool = { false }
    }

    static let timeout = Duration.seconds(10)

    let cluster: any ClusterAccess
    let agreement: Agreement
    let directory: CustomerDirectory
    let clock: @Sendable () -> Timestamp
    let state = Mutex(State())
    /// Is requested when there may be something to do.
    let wakeup = Wakeup()
    /// The same for `lead`, whose calls must not delay the changes.
    let leadWakeup = Wakeup()
    let leadTurn = Slots(1)
    let progress = Condition()
    private let disk: Mutex<LogStore>
    private let turn = Slots(1)

    /// Reads the stored objects into the directory, on the caller's thread.
    package init(
        _ directory: CustomerDirectory, store: any QueueStore, cluster: any ClusterAccess,
        agreement: Agreement, clock: @escaping @Sendable () -> Timestamp
    ) {
        (self.directory, self.cluster, self.agreement, self.clock) = (directory, cluster, agreement, clock)
        disk = Mutex(LogStore(store, directory))
        answerCalls()
    }

    var stored: LogStore { disk.withLock { $0 } }
    package var head: LogPosition { disk.withLock { $0.state.head } }
    /// A restore has undone objects, and they are neither back nor discarded.
    package var awaitsImport: Bool { disk.withLock { $0.awaitsImport } }
    /// A witness has none.
    package var delegation: Delegation? {
        cluster.ownMember.isWitness ? nil : state.withLock { $0.delegation }
    }
    /// Whether this node accepts changes.
    package var isLeading: Bool {
        state.withLock { $0.leading != nil && ($0.standbys == nil || $0.standbys?.agreed != nil) }
    }

    /// - Parameter isUnconfirmed: The members have not confirmed yet that the store is not an old copy.
    package func distrust(restoredAt: Timestamp?, while isUnconfirmed: @escaping @Sendable () -> Bool) {
        state.withLock { ($0.restore, $0.isUnconfirmed) = (restoredAt?.milliseconds, isUnconfirmed) }
    }

    /// Whether the store may lack changes that this member has confirmed.
    func mayBeOld(_ store: LogStore) -> Bool {
        let (restore, isUnconfirmed) = state.withLock { ($0.restore, $0.isUnconfirmed) }
        return store.state.mendedRestore != restore || isUnconfirmed()
    }

    /// Call it when the store has an entry of the current term.
    func trust(_ store: inout LogStore) async throws {
        let restore = state.withLock { $0.restore }
        if store.state.mendedRestore != restore { try await store.change { $0.mendedRestore = restore } }
    }

    /// An older delegation is ignored. With nil the node is in no cluster, and writes alone.
    package func follow(_ delegation: Delegation?) {
        state.withLock { state in
            guard delegation != state.delegation, delegation?.number ?? .max > state.delegation?.number ?? 0
            else { return }
            (state.delegation, state.leading, state.obstacle) = (delegation, nil, nil)
        }
        changed()
    }

    /// Runs one use of the store at a time. It also ends if the caller is cancelled.
    func inTurn<Value: Sendable>(
        _ body: @escaping @Sendable (inout LogStore) async throws -> Value
    ) async throws -> Value {
        try await Task {
            try await turn.with { [self] in
                var store = stored
                defer {
                    disk.withLock { [store] in $0 = store }
                    state.withLock { [store] in if $0.leading != store.state.promised { $0.leading = nil } }
                    changed()
                }
                return try await body(&store)
            }
        }.value
    }

    /// Reads the store between two changes.
    func reading<Value: Sendable>(_ body: @escaping @Sendable (LogStore) -> Value) async -> Value? {
        try? await turn.with { body(self.stored) }
    }

    /// Waits a moment for changes that the writer has sent.
    package func wait(for position: LogPosition) async {
        await progress.wait(atMost: .seconds(1)) { [self] in head >= position }
    }

    package func changed() {
        progress.changed()
        wakeup.request()

    }
}
