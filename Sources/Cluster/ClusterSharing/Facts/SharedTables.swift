import ClusterInterface
package import MailValues
package import QueueEngine
package import ReplicatedFacts
import Synchronization
import Timers

/// The values of all members. Each node stores only its own, and publishes them again after a restart.
package final class SharedTables: Sendable {
    /// Publishes facts, then trims the `limited` kinds to what a member of an older version accepts.
    package typealias Publisher = @Sendable (_ updates: [FactUpdate], _ limited: [FactKind]) -> Void

    /// Each table sends at most `batchMost` values per interval, so a flood cannot delay failure detection.
    static let batchMost = 128
    private static let batchInterval: Duration = .milliseconds(50)
    private static let prefix = Array("shared/".utf8)

    private struct State {
        var own: [SharedTable: OwnValues] = [:]
        /// A copy of the other members' facts, and bounded like them.
        var others: [NodeID: [SharedTable: [[UInt8]: OwnValues.Value]]] = [:]
        var watchers: [SharedTable: [Wakeup]] = [:]
        var publisher: Publisher?
        var limited: [FactKind] = []
        var isSending = false
        var isStoring = false
        var flushes: [CheckedContinuation<Void, Never>] = []
    }

    /// Why stored values are missing. The node can run without them.
    package let loadFailure: StoreError?
    private let store: any QueueStore
    private let lane: any Lane
    private let clock: @Sendable () -> Timestamp
    private let state: Mutex<State>

    init(store: any QueueStore, lane: any Lane, clock: @escaping @Sendable () -> Timestamp) {
        self.store = store
        self.lane = lane
        self.clock = clock
        var loaded = State()
        var failure: StoreError?
        for table in SharedTable.allCases {
            var stored: [[UInt8]: OwnValues.Value] = [:]
            let prefix = Self.prefix + [table.rawValue]
            do throws(StoreError) {
                try store.notes(under: prefix) { key, record in
                    stored[Array(key.dropFirst(prefix.count))] = OwnValues.Value(record: record)
                    return true
                }
            } catch { failure = error }
            loaded.own[table] = OwnValues(capacity: table.capacity, stored: stored, now: clock())
        }
        loadFailure = failure
        state = Mutex(loaded)
    }

    func publish(_ octets: [UInt8], key: [UInt8], in table: SharedTable, lifetime: Duration) {
        guard key.count <= SharedValue.keyOctetsLongest, octets.count <= table.valueOctetsLongest else {
            return
        }
        let now = clock()
        state.withLock {
            $0.own[table]?.set(octets, key: key, expires: now + lifetime, now: now)
            if $0.publisher == nil { $0.own[table]?.markAll(asSent: true) }
        }
        startSending()
        startStoring()
    }

    /// If `key` is nil, the values of all keys.
    func values(key: [UInt8]?, in table: SharedTable, ownID: NodeID) -> [SharedValue] {
        let now = clock()
        var found: [SharedValue] = []
        func collect(_ values: [[UInt8]: OwnValues.Value], of origin: NodeID) {
            for key in key.map({ [$0] }) ?? Array(values.keys) {
                guard let value = values[key], value.expires > now else { continue }
                found.append(SharedValue(origin: origin, key: key, octets: value.octets))
            }
        }
        state.withLock { state in
            collect(state.own[table]?.values ?? [:], of: ownID)
            for (origin, tables) in state.others { collect(tables[table] ?? [:], of: origin) }
        }
        return found
    }

    // MARK: Other members

    /// Call it for each new incarnation, which starts without facts, and with nil when the membership ends.
    package func restart(publisher: Publisher?) {
        state.withLock {
            $0.publisher = publisher
            $0.others = [:]
        }
        sendAll()
    }

    /// An older member that gets more facts than it accepts would miss all later facts of this node.
    func setHasOlderMembers(_ hasOlder: Bool) {
        let limited = hasOlder ? SharedTable.first.map(\.kind) : []
        let (before, publisher) = state.withLock { (exchange(&$0.limited, with: limited), $0.publisher) }
        guard before != limited else { return }
        if hasOlder { publisher?([], limited) } else { sendAll() }
    }

    package func apply(_ changes: [FactChange], ownID: NodeID) {
        let now = clock()
        state.withLock { state in
            for change in changes {
                switch change {
                case .said(let origin, let record, let age):
                    guard origin != ownID, let table = SharedTable(record.key.kind) else { continue }
                    let lifetime = min(record.lifetime ?? .max, FactRecord.lifetimeLongest)
                    state.others[origin, default: [:]][table, default: [:]][record.key.subject] =
                        OwnValues.Value(
                            octets: record.value ?? [], expires: now + .milliseconds(lifetime - age))
                    for watcher in state.watchers[table] ?? [] { watcher.request() }
                case .withdrawn(let origin, let key):
                    guard let table = SharedTable(key.kind) else { continue }
                    state.others[origin]?[table]?[key.subject] = nil
                    for watcher in state.watchers[table] ?? [] { watcher.request() }
                case .forgotten(let origin): state.others[origin] = nil
                }
            }
        }
    }

    func wake(_ watcher: Wakeup, for table: SharedTable) {
        state.withLock { $0.watchers[table, default: []].append(watcher) }
    }

    private func sendAll() {
        state.withLock { for table in SharedTable.allCases { $0.own[table]?.markAll(asSent: false) } }
        startSending()
    }

    private func startSending() {
        guard state.withLock({ $0.publisher != nil && !exchange(&$0.isSending, with: true) }) else { return }
        Task { while sendBatch() { try? await Task.sleep(for: Self.batchInterval) } }
    }

    /// Returns false if there was nothing to send.
    private func sendBatch() -> Bool {
        let now = clock()
        return state.withLock { state in
            let updates = (state.limited.isEmpty ? SharedTable.allCases : SharedTable.first).flatMap {
                state.own[$0]?.takeUnsent(as: $0.kind, countMost: Self.batchMost, now: now) ?? []
            }
            state.isSending = !updates.isEmpty && state.publisher != nil
            if state.isSending { state.publisher?(updates, state.limited) }
            return state.isSending
        }
    }

    // MARK: The store

    /// Returns when the store has answered for everything that was published before.
    package func flush() async {
        await withCheckedContinuation { continuation in
            state.withLock { $0.flushes.append(continuation) }
            startStoring()
        }
    }

    private func startStoring() {
        if !state.withLock({ exchange(&$0.isStoring, with: true) }) { storeBatch() }
    }

    /// One write at a time. If it fails, the values last until the next restart; `status` reports the store.
    private func storeBatch() {
        var changes: [QueueChange] = []
        let flushes = state.withLock { state in
            for table in SharedTable.allCases {
                for (key, record) in state.own[table]?.takeUnstored() ?? [] {
                    changes.append(.note(key: Self.prefix + [table.rawValue] + key, value: record))
                }
            }
            state.isStoring = !changes.isEmpty
            return exchange(&state.flushes, with: [])
        }
        let finish: @Sendable () -> Void = { for flush in flushes { flush.resume() } }
        guard !changes.isEmpty else { return finish() }
        store.commit(changes, lane: lane) { _ in
            finish()
            self.storeBatch()
        }
    }
}
