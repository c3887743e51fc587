import MailValues
import Membership

/// Shows whether a queue holds mail, or has held some since it was last looked at.
package struct QueueActivity: Sendable, Equatable {
    package var queuedMessages = 0
    /// Delivery transactions since the process started.
    package var transactions = 0

    package init(queuedMessages: Int = 0, transactions: Int = 0) {
        self.queuedMessages = queuedMessages
        self.transactions = transactions
    }
}

/// Advances this node's progress count in the store, and stores the progress marks of the other members.
///
/// The count rises while there is mail, not only after a delivery: a node may be killed right after it delivers. So the
/// members can detect every copy that holds mail and was made more than `interval` before the node stopped. A cluster
/// without mail writes nothing.
struct ProgressRecorder {
    static let interval: Duration = .seconds(1)

    private let store: ClusterStore
    private var count: UInt64
    private var storedMarks: [NodeID: ProgressMark]
    private var lastActivity = QueueActivity()

    init(_ stored: ProgressBook, store: ClusterStore) {
        self.store = store
        count = stored.storedCount
        storedMarks = stored.newest
    }

    /// Returns the new count once it is synced; nil if there is none to send to the members.
    ///
    /// - Parameter activity: Nil while the node must not deliver.
    mutating func record(_ activity: QueueActivity?, marks: [NodeID: ProgressMark]) async -> UInt64? {
        let hasMail = activity.map { $0.queuedMessages > 0 || $0 != lastActivity } ?? false
        let newMarks = marks.values.filter { storedMarks[$0.node] != $0 }
        guard hasMail || !newMarks.isEmpty else { return nil }
        let next = hasMail ? count + 1 : count
        guard await store.persist(progress: next, marks: newMarks) == nil else { return nil }
        count = next
        storedMarks = marks
        lastActivity = activity ?? lastActivity
        return hasMail ? next : nil
    }
}
