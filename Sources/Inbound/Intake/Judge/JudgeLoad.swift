/// Whether so many messages wait for a `MessageJudge` that the node refuses new connections.
///
/// A refusal at the greeting costs little, so the node keeps its rate. Open sessions go on, each with one message at a time.
package enum JudgeLoad: Sendable {
    case normal
    /// MX listeners refuse clients that may not relay.
    case high
    /// All listeners refuse all clients.
    case full

    package init(waiting: Int, limit: Int) {
        self = waiting < limit ? .normal : waiting < 2 * limit ? .high : .full
    }

    func refuses(stranger isStranger: Bool) -> Bool { self == .full || self == .high && isStranger }
}
