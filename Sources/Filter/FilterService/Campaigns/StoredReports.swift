import Campaigns
import HostSystem
import MailValues
import QueueEngine
import ReplicatedFacts
import Synchronization
import Timers

/// Keeps this node's reports of campaigns in its store, and repeats them after a start.
///
/// The members forget the reports of a node that restarts, and would then deliver the held mail.
final class StoredReports: Sendable {
    /// A key ends with the fingerprint. Its value is a `CampaignFact`, whose time `last` is that of the report.
    private static let prefix = Array("campaign/".utf8)
    /// A crash loses the reports of this time. After `roundsPerCleaning` of them, ended reports are deleted.
    private static let round = Duration.seconds(1)
    private static let roundsPerCleaning = 60

    private struct State {
        var stored: Set<Fingerprint> = []
        var unstored: [Fingerprint: CampaignFact] = [:]
    }

    private let store: any QueueStore
    private let register: any CampaignRegister
    private let state = Mutex(State())
    private let reports = Wakeup()

    init(store: any QueueStore, register: any CampaignRegister) {
        self.store = store
        self.register = register
    }

    func keep(_ fact: CampaignFact, about fingerprint: Fingerprint) {
        state.withLock { $0.unstored[fingerprint] = fact }
        reports.request()
    }

    /// Repeats the stored reports that are younger than `lifetime`.
    func restore(lifetime: Duration, now: Timestamp) async {
        await withTaskExecutorPreference(DiskExecutor.shared) {
            _ = store.readRecords(under: Self.prefix) { key, value in
                guard let fingerprint = Fingerprint(octets: key.suffix(1 + Fingerprint.digestOctets)),
                    let fact = CampaignFact(octets: value)
                else { throw RecordError.malformed }
                state.withLock { _ = $0.stored.insert(fingerprint) }
                reports.request()
                let left = lifetime - (now - min(fact.last, now))
                if left > .zero { register.observe(fact, about: fingerprint, lifetime: left) }
            }
        }
    }

    /// Stores new reports and deletes ended ones, until the task is cancelled.
    func run() async {
        var number = 0
        await repeating(every: Self.round, waitsFirst: true, endsWithRound: true) {
            _ = await reports.wait { state.withLock { !$0.stored.isEmpty || !$0.unstored.isEmpty } }
            number += 1
            await write(cleaning: Task.isCancelled || number.isMultiple(of: Self.roundsPerCleaning))
        }
    }

    private func write(cleaning: Bool) async {
        let (stored, new) = state.withLock { ($0.stored, $0.unstored) }
        let ended = cleaning ? stored.union(new.keys).filter { !register.isInForce($0) } : []
        let changes: [QueueChange] =
            new.filter { !ended.contains($0.key) }.map { note($0.key, $0.value.octets) }
            + ended.map { note($0, nil) }
        // After a failure, the next round tries again.
        guard !changes.isEmpty, (try? await store.commit(changes)) != nil else { return }
        state.withLock { state in
            state.stored = stored.union(new.keys).subtracting(ended)
            state.unstored = state.unstored.filter { new[$0.key] != $0.value }
        }
    }

    private func note(_ fingerprint: Fingerprint, _ value: [UInt8]?) -> QueueChange {
        .note(key: Self.prefix + fingerprint.octets, value: value)
    }
}
