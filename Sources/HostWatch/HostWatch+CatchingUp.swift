import ClusterSharing
import Delivery
import FilterValues
import MailValues
import Synchronization

/// A member that was down must not deliver the mail of a sender that was isolated meanwhile.
extension HostWatch {
    /// For the other members' rulings, and for applying them to the queue. After that, delivery starts anyway.
    package static let catchUpTimes = (rulings: Duration.seconds(2), queue: Duration.seconds(60))

    package var hasOtherMembers: Bool { seams.cluster.members.count > 1 }

    /// Call it once, before the first delivery.
    package func catchUp() async {
        let own = seams.cluster.ownMember.id
        let others = seams.cluster.members.filter { $0.isAlive && $0.id != own }.map(\.id)
        guard !others.isEmpty else { return }
        let (ends, feed) = AsyncStream.makeStream(of: Void.self)
        for member in others {
            Task { if (try? await rulings.fetch(from: member)) != nil { feed.finish() } }
        }
        let timer = Task {
            try await Task.sleep(for: Self.catchUpTimes.rulings)
            feed.finish()
        }
        for await _ in ends {}
        timer.cancel()
        guard let dispatcher = state.withLock({ $0.hasNewsSinceLoad ? $0.dispatcher : nil }) else { return }
        let end = ContinuousClock.now + Self.catchUpTimes.queue
        while !dispatcher.isRebuilt, .now < end, (try? await Task.sleep(for: .milliseconds(20))) != nil {}
        await settle()
    }
}
