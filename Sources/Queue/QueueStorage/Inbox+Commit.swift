import MailValues
import QueueEngine

extension Inbox {
    /// Changes that become durable together.
    ///
    /// The caller's thread examines and encodes them, because there is only one writer.
    struct Commit: Sendable {
        typealias Payload = (changes: [QueueChange], envelopes: [[UInt8]])

        private(set) var changes: [QueueChange]
        /// The stored form of each accepted envelope.
        private(set) var envelopes: [[UInt8]] = []
        /// About what it adds to a batch.
        private(set) var octets = 0
        /// The new message, if the commit has only that and its history. Its order to other commits does not matter.
        private(set) var arrival: QueueID?
        /// The finished message, if the commit records nothing else.
        private(set) var removed: QueueID?
        /// It only adds mail. A bounce comes with the progress that causes it, and has reserved space.
        private(set) var isIntake = false
        var rewrites: [Rewrite] = []
        var lane: any Lane
        var completion: StoreCompletion
        /// Until then it may wait for other commits. Nil if it may not.
        var dueAt: Duration?
        private(set) var allowance: RemovalAllowance?

        init(changes: [QueueChange], epoch: UInt64, lane: any Lane, completion: @escaping StoreCompletion) {
            (self.changes, self.lane, self.completion) = (changes, lane, completion)
            var has = (removal: false, update: false, note: false, copy: false)
            for index in changes.indices {
                switch changes[index] {
                case .accept(let message):
                    add(message, isFirst: index == 0, epoch: epoch)
                case .remove(let id, _, _): (removed, has.removal, octets) = (id, true, octets + 256)
                case .progress(_, let list): (has.update, octets) = (true, octets + 128 * list.count)
                case .amend: (has.update, octets) = (true, octets + 256)
                case .ledger(let line): octets += line.line.count
                case .note(_, let value): (has.note, octets) = (true, octets + 64 + (value?.count ?? 0))
                case .copyRecord(_, let value): octets += 64 + (value?.count ?? 0)
                case .copyContent(_, _, let pieces, let packed):
                    (has.copy, octets) = (true, pieces.reduce(octets + 64 + packed.count) { $0 + $1.count })
                case .removeCopyContent: (has.copy, octets) = (true, octets + 64)
                }
            }
            isIntake = !envelopes.isEmpty && !has.removal && !has.update
            if !isIntake || envelopes.count > 1 || has.note || has.copy { arrival = nil }
            if !envelopes.isEmpty || has.update || has.copy { removed = nil }
        }

        private mutating func add(_ message: NewMessage, isFirst: Bool, epoch: UInt64) {
            arrival = message.envelope.id
            envelopes.append(WireWriter.octets(of: message.envelope, epoch: epoch))
            octets += message.content.reduce(256 + 128 * message.envelope.recipients.count) { $0 + $1.count }
            guard isFirst, message.patience > .zero else { return }
            dueAt = Inbox.now + message.patience
            if message.slack > .zero { allowance = RemovalAllowance(message) }
        }

        mutating func takePayload() -> Payload {
            (exchange(&changes, with: []), exchange(&envelopes, with: []))
        }

        func accepts(_ id: QueueID) -> Bool {
            changes.contains {
                if case .accept(let message) = $0 { message.envelope.id == id } else { false }
            }
        }
    }

    /// How long a removal may wait while the cores have other work.
    struct RemovalAllowance {
        /// A connection waits for its removals. So if delivery is further behind intake than this, they get no extra time.
        static let lagLongest = Duration.seconds(1)

        private let patience: Duration
        private let oldest: Timestamp

        init(_ latest: NewMessage) {
            (patience, oldest) = (latest.slack, latest.envelope.id.time - Self.lagLongest)
        }

        func patience(for id: QueueID) -> Duration { id.time < oldest ? .zero : patience }
    }
}
