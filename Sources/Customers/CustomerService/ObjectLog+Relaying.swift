import ClusterInterface
import MailValues
import Synchronization
import Timers

/// How changes reach a living member whose link to the writer is broken.
///
/// The writer asks another delegate, which tells the member to fetch the changes there. The result confirms no change,
/// because the writer has it only from that delegate.
extension ObjectLog {
    private static let relayTimeout = Duration.seconds(2)

    /// The members whose link may have just broken, and those whose link is known to be down. Empty unless this node writes.
    var membersToRelayTo: Set<NodeID> {
        isLeading ? Set(membersBehind).union(cluster.otherMembers.filter(\.isUnlinked).map(\.id)) : []
    }

    /// Asks a delegate that has more than `position`. Returns the member's position from before its fetch, if it has answered.
    func relay(to member: NodeID, after position: LogPosition) async -> LogPosition? {
        let known = state.withLock { $0.known }
        let start = max(position, known[member] ?? position)
        // Chosen at random, because one delegate's link to the member may be broken too.
        guard let delegate = known.filter({ $0.value > start && isDelegate($0.key) }).keys.randomElement()
        else { return nil }
        return try? await call(.relay, on: delegate, Request(member: member.hex), timeout: Self.relayTimeout)
            .0.head
    }

    func answerRelay(_ request: Request, from caller: NodeID) async throws -> Answer {
        guard isDelegate(caller) else { throw CallFailure("only a delegate may ask that") }
        if let member = request.member.flatMap({ NodeID(hex: $0) }) {
            return try await call(.relay, on: member, Request(), timeout: Self.relayTimeout).0
        }
        state.withLock { $0.source = caller }
        wakeup.request()
        return Answer(stored)
    }
}
