import ClusterSharing
import Delivery
import FilterValues
import Services
import Synchronization

/// A member that was down must not deliver the mail of a sender that was isolated meanwhile.
extension HostWatch {
    /// For the other members' rulings, and for applying them to the queue. After that, delivery starts anyway.
    private static let catchUpTimes = (rulings: Duration.seconds(2), queue: Duration.seconds(60))

    package var hasOtherMembers: Bool { context.cluster.members.count > 1 }

    package func catchUp() async { await catchUp(waiting: Self.catchUpTimes.rulings) }

    func catchUp(waiting limit: Duration) async {
        guard hasOtherMembers else { return }
        missedRulings.interrupt()
        await missedRulings.waitForAnswer(atMost: limit)
        guard let dispatcher = state.withLock({ $0.hasNewsSinceLoad ? $0.dispatcher : nil }) else { return }
        let end = ContinuousClock.now + Self.catchUpTimes.queue
        while !dispatcher.isRebuilt, .now < end, (try? await Task.sleep(for: .milliseconds(20))) != nil {}
        await settle()
    }
}
