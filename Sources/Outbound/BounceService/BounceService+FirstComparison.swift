import ClusterInterface
import ClusterSharing
import MailValues
import Services
import Synchronization

/// A node that lacks much of the list defers the mail that the list applies to, until its first comparison has ended.
extension BounceService {
    struct FirstComparison {
        /// A restarted node that has missed no more changes than this defers no mail.
        static let missedMost = 1000

        /// This node's id at its start. A join changes the id.
        var startedAs: NodeID?
        var endedAs: NodeID?
        /// The changes that this node has fetched since its start.
        var fetchedCount = 0

        func defersMail(of node: NodeID) -> Bool {
            guard let startedAs, endedAs != node else { return false }
            return startedAs != node || fetchedCount > Self.missedMost
        }
    }

    static let fetchingReply = Reply(
        451, EnhancedStatus(4, 3, 2), "The suppression list is not complete yet, try again later")

    package func prepare() {
        let own = context.cluster.ownMember.id
        state.withLock { $0.firstComparison.startedAs = own }
    }

    var isFetching: Bool {
        let own = context.cluster.ownMember.id
        return state.withLock { $0.firstComparison.defersMail(of: own) } && context.cluster.members.count > 1
    }

    /// Runs once after a start or a join.
    ///
    /// - Parameter patience: If nothing arrives for this long, the node uses the list that it has.
    func compareFirst(patience: Duration = .seconds(30)) async {
        let own = context.cluster.ownMember.id
        guard state.withLock({ $0.firstComparison.endedAs }) != own else { return }
        defer { state.withLock { $0.firstComparison.endedAs = own } }
        guard context.cluster.members.count > 1 else { return }
        await NodeCatchUp.retry(within: nil) { _ in
            list.isLoaded || !suppresses || state.withLock { $0.loadFailure != nil }
        }
        var deadline = ContinuousClock.now + patience
        await NodeCatchUp.retry(within: nil) { _ in
            let members = context.cluster.livingOthers.shuffled()
            var (mayGetList, hasFetched) = (members.isEmpty, false)
            for member in members where suppresses && .now < deadline {
                let before = state.withLock { $0.firstComparison.fetchedCount }
                do {
                    try await fetch(from: member)
                    // A member of release 0.3.0 also answers while its own list is incomplete.
                    if await comparesParts(member) { return true }
                    hasFetched = true
                } catch {
                    if error as? CallFailure != .noList { mayGetList = true }
                }
                if state.withLock({ $0.firstComparison.fetchedCount }) > before { deadline = .now + patience }
            }
            return hasFetched || !mayGetList || .now >= deadline
        }
    }
}

extension CallFailure {
    /// The text is on the wire. A member that sends it is not worth waiting for.
    static let noList = CallFailure("its suppression list is off or incomplete")
}
