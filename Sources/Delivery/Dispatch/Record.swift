import MailValues
import QueueEngine

/// An outcome on its way to the disk, and what follows once it is there.
struct Record: Sendable {
    var slot: Slot
    var id: QueueID
    var fingerprints: [Fingerprint]
    var changes: [QueueChange]
    /// For the event file; the ledger has the same lines among `changes`.
    var lines: [[UInt8]]
    /// When the entry goes on; nil: it is done.
    var nextAttempt: Timestamp?
    var failures: Int
    /// The other entries whose outcome this is, too.
    var siblings: [Sibling] = []
    /// What removes the message, if this entry is the last; nil: `changes` do.
    var removal: QueueChange?
    var worker: Int?
    /// Some recipient is done: unrecorded, that would be done twice.
    var isFinal: Bool
    var tellsOfDelay = false
    var report: NewMessage?
    var tally: Tally
    /// What is recorded where the store takes no report.
    var withoutReport: RecordInput?
    /// Who waits for the outcome to be dealt with.
    var done: (@Sendable () -> Void)?

    struct Sibling: Sendable {
        var slot: Slot
        var nextAttempt: Timestamp?
        var failures: Int
    }

    /// What one entry brings to a record.
    struct Part: Sendable {
        var work: Work
        var results: [RecipientResult]
        var place: AttemptPlace
    }

    struct Tally: Sendable {
        var delivered = 0
        var deferred = 0
        var bounced = 0
        var expired = 0
        var doubleBounces = 0
    }
}

/// What a record was made of, to make it again.
final class RecordInput: Sendable {
    let envelope: Envelope
    let first: Record.Part
    let more: [Record.Part]

    init(envelope: Envelope, first: Record.Part, more: [Record.Part]) {
        self.envelope = envelope
        self.first = first
        self.more = more
    }
}
