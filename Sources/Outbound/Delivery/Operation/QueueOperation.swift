package import MailValues
package import QueueEngine

/// A change to queued messages, by an operator or because of a campaign.
package enum QueueOperation: String, Sendable, CaseIterable {
    /// No attempt until released.
    case hold
    /// Removes one hold: a campaign or a restricted host removes its own, an operator the first.
    case release
    /// Due now, and its site is looked at again.
    case retry
    /// Given up: the sender hears of it.
    case bounce
    /// Nobody hears of it. It is gone, or dropped if the order names a member.
    case delete
}

/// An operation with its author and reason, which are both recorded.
package struct OperationOrder: Sendable {
    /// Stands for the member in a decision that an earlier release has recorded without a name.
    package static let unnamedMember = "unknown"

    package var operation: QueueOperation
    /// `operator:0`, `verdict:…`.
    package var by: String
    package var reason: String
    /// Count, and change nothing.
    package var isDryRun: Bool
    /// With a release: a verdict that holds a message, and these, hold it no more. Nil: it is the verdict's own release.
    package var overruled: Set<Fingerprint>?
    /// The member that asked, unless this node's own operator did. What it deletes can be recovered.
    package var member: String?
    /// Whether it adds and releases only the hold of `by`, beside those of others.
    package var hasOwnHold: Bool
    /// Whether a deletion leaves the archive's copies queued.
    package var keepsArchiveCopies: Bool

    package init(
        _ operation: QueueOperation, by: String, reason: String, isDryRun: Bool = false,
        overruling overruled: Set<Fingerprint>? = nil, member: String? = nil, hasOwnHold: Bool = false,
        keepsArchiveCopies: Bool = false
    ) {
        (self.member, self.hasOwnHold, self.keepsArchiveCopies) = (member, hasOwnHold, keepsArchiveCopies)
        self.overruled = overruled
        self.operation = operation
        self.by = by
        self.reason = reason
        self.isDryRun = isDryRun
    }
}

/// The result of an operation.
package struct OperationReport: Sendable, Equatable {
    /// Messages that were meant.
    package var matched = 0
    /// Messages changed.
    package var changed = 0
    /// Messages left alone because an attempt was in hand.
    package var busy = 0
    /// Messages to which it does not apply: held already, not held, or held and therefore not to be tried.
    package var inapplicable = 0
    /// Changed messages that lost one hold and still have another.
    package var stillHeld = 0
    /// Matched messages that are offered to another node. They do not count as `inapplicable`.
    package var offered = 0
    /// The changed ones, or with a dry run those that would be, at most `idLimit`.
    package var ids: [QueueID] = []

    package static let idLimit = 100

    package init() {}

    mutating func count(_ id: QueueID) {
        changed += 1
        if ids.count < Self.idLimit { ids.append(id) }
    }
}

package enum OperationError: Error, Sendable, Equatable {
    /// The queue is still being read after a start; in seconds it is done.
    case notYetRead
    case store(StoreError)
}

extension OperationError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .notYetRead: "the queue is still being read; try again in a moment"
        case .store(let error): error.description
        }
    }
}

/// A message of the queue with its place in the schedule.
package struct QueueItem: Sendable {
    package enum State: Sendable, Equatable {
        /// Due.
        case waiting
        case inFlight
        /// Waits for a moment: it was tried, or its destination is known to take nothing now.
        case deferred
        case held
    }
    package var envelope: Envelope
    package var state: State
    /// When the first of its entries goes on; nil where none waits for a moment.
    package var nextAttempt: Timestamp?
    /// What last kept the destination of a waiting entry from taking mail, this message's or another's.
    package var obstacle: (reply: Reply, host: String?)?
}

/// The messages that an operation applies to.
package enum QueueSelection: Sendable {
    case all
    case ids([QueueID])
}
