import ClusterSharing
import MailValues
import QueueEngine
import Synchronization

/// How many events may wait for one webhook. Beyond it, the oldest are dropped.
///
/// A lowered setting must not drop stored events. So a webhook keeps the earlier limit while its backlog is long.
final class BacklogLimit: Sendable {
    /// The note has the highest limit that is in force.
    private static let key = Array("outbox-limit".utf8)
    /// The fixed limit of version 0.3.0.
    private static let unstored = 1_000_000

    private let configured: Int
    private let earlier: Int
    private let outbox: Outbox
    private let store: any QueueStore
    private let state: Mutex<(stored: Int?, keepingEarlier: Set<String>)>

    /// Reads on the caller's thread.
    init(_ configured: Int, of outbox: Outbox, in store: any QueueStore) {
        let (stored, counts) = (
            (try? store.note(Self.key))?.words.first.map(Int.init(clamping:)), outbox.counts
        )
        (self.configured, self.outbox, self.store) = (configured, outbox, store)
        earlier = stored ?? Self.unstored
        state = Mutex((stored, earlier > configured ? Set(counts.keys) : []))
    }

    /// A backlog is long from half of the limit, so that there is as much time left as it took to grow.
    var longFrom: Int { (configured + 1) / 2 }

    func keepsEarlier(_ webhook: String) -> Bool { state.withLock { $0.keepingEarlier.contains(webhook) } }

    func eventsMost(for webhook: String) -> Int { keepsEarlier(webhook) ? earlier : configured }

    /// Applies the setting to the webhooks whose backlog has become short.
    func update() {
        guard state.withLock({ $0.stored != configured }) else { return }
        let counts = outbox.counts
        let changed: Int? = state.withLock { state in
            guard state.stored != nil || !counts.isEmpty else { return nil }
            state.keepingEarlier = state.keepingEarlier.filter { counts[$0, default: 0] >= longFrom }
            let highest = state.keepingEarlier.isEmpty ? configured : earlier
            return exchange(&state.stored, with: highest) == highest ? nil : highest
        }
        guard let changed else { return }
        store.commitWithoutWaiting([.note(key: Self.key, value: UInt64(changed).bigEndianOctets)])
    }
}
