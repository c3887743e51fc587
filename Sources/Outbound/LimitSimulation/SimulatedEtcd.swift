import MailValues
import Pacing

/// Keys with revisions and leases, as far as `GrantMachine` uses them.
final class SimulatedEtcd {
    private var records: [String: (record: GrantRecord, lease: Int64)] = [:]
    private var leases: [Int64: (life: Duration, end: Timestamp)] = [:]
    private var delayed: [(request: GrantMachine.Request, until: Timestamp)] = []
    private var revision: Int64 = 1
    private var leaseLast: Int64 = 0
    private var now = Timestamp(milliseconds: 0)
    private var downUntil: Timestamp?

    var isUp: Bool { downUntil == nil }

    /// No majority until then.
    func fail(until: Timestamp) { downUntil = until }

    func delay(_ request: GrantMachine.Request, until: Timestamp) { delayed.append((request, until)) }

    func advance(to now: Timestamp) {
        self.now = now
        if let downUntil {
            guard downUntil <= now else { return }
            self.downUntil = nil
            // A new leader renews all leases.
            leases = leases.mapValues { ($0.life, now + $0.life) }
        }
        for (id, lease) in leases where lease.end <= now { revoke(id) }
        for late in delayed where late.until <= now { _ = answer(late.request) }
        delayed.removeAll { $0.until <= now }
    }

    func answer(_ request: GrantMachine.Request) -> GrantMachine.Answer {
        switch request {
        case .createLease(let seconds):
            leaseLast += 1
            leases[leaseLast] = (.seconds(seconds), now + .seconds(seconds))
            return .lease(leaseLast)
        case .renewLease(let id):
            guard let life = leases[id]?.life else { return .noLease }
            leases[id] = (life, now + life)
            return .lease(id)
        case .revokeLease(let id):
            revoke(id)
            return .noLease
        case .read(let folders): return .records(folders.map(records), revision: revision)
        case .write(let writes): return write(writes)
        }
    }

    private func records(under prefix: String) -> [GrantRecord] {
        records.values.map(\.record).filter { $0.name.utf8.starts(with: prefix.utf8) }
    }

    private func write(_ writes: [GrantWrite]) -> GrantMachine.Answer {
        guard writes.allSatisfy({ $0.value == nil || $0.lease == 0 || leases[$0.lease] != nil }) else {
            return .failed
        }
        let results = writes.map { write in
            records(under: write.guarded).allSatisfy { $0.revision <= write.revision }
        }
        revision += 1
        for (write, holds) in zip(writes, results) where holds {
            records[write.name] = write.value.map {
                (GrantRecord(name: write.name, value: $0, revision: revision), write.lease)
            }
        }
        return .written(results)
    }

    private func revoke(_ id: Int64) {
        leases[id] = nil
        records = records.filter { $1.lease != id }
    }
}
