import ClusterSharing
import Delivery
import FilterValues
import MailValues
import Services
import Synchronization
import Timers

/// A member that was down must not deliver the mail of a sender that was isolated meanwhile.
extension HostWatch {
    /// For the other members' rulings, and for applying them to the queue. After that, delivery starts anyway.
    package static let catchUpTimes = (rulings: Duration.seconds(2), queue: Duration.seconds(60))

    private static let retryPause = Duration.milliseconds(20)

    package var hasOtherMembers: Bool { context.cluster.members.count > 1 }

    /// Call it before the first delivery after a start, a join or a freeze.
    package func catchUp(waiting limit: Duration = catchUpTimes.rulings) async {
        guard hasOtherMembers else { return }
        _ = await Timeout.answer(within: limit) { await self.fetchRulings() }
        guard let dispatcher = state.withLock({ $0.hasNewsSinceLoad ? $0.dispatcher : nil }) else { return }
        let end = ContinuousClock.now + Self.catchUpTimes.queue
        while !dispatcher.isRebuilt, .now < end, (try? await Task.sleep(for: Self.retryPause)) != nil {}
        await settle()
    }

    /// Returns when one member has answered. Just after the start no member counts as alive, so the first calls fail.
    private func fetchRulings() async {
        await withTaskGroup(of: Void.self) { [rulings] group in
            for member in context.cluster.members where member.id != context.cluster.ownMember.id {
                group.addTask {
                    while (try? await rulings.fetch(from: member.id)) == nil,
                        (try? await Task.sleep(for: Self.retryPause)) != nil
                    {}
                }
            }
            await group.next()
            group.cancelAll()
        }
    }
}
