import QueueEngine
import Synchronization
import Timers

/// What a member stores while it cannot get a decision.
extension Agreement {
    /// Changes a register that only this node writes. Returns the newest table with that change, which is not decided.
    ///
    /// † Tables and this change are stored in turn. `change` sees each earlier table, and the proposer of a later one sees the change.
    func changeOwn(
        _ name: String, _ change: @escaping @Sendable (inout RegisterTable) -> Void
    ) async throws(Undecided) -> RegisterTable {
        do {
            return try await recordTurn.with { [self] in
                guard var record = ownRecord, var table = latest else { throw Undecided.notReady }
                table.adopt(record.ownRegisters)
                let old = table[name]
                change(&table)
                guard table[name] != old else { return table }
                record.ownRegisters[name] = table[name]
                try await store.commit([.note(key: Self.recordKey, value: record.octets)])
                state.withLock { $0.record = record }
                return table
            }
        } catch { throw .notReady }
    }
}
