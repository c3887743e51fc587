import ClusterInterface
import Cryptography
import Services
import Synchronization

/// A member that was away must not send from an address that the operator has suspended meanwhile.
extension SourceWatch: MailRestriction {
    static let ordersCall = "sources/orders"
    /// For the first answer of a member, and for the orders. After that, delivery starts anyway.
    private static let catchUpTimes = (answer: Duration.seconds(2), orders: Duration.seconds(10))
    private static let catchUpPause = Duration.milliseconds(50)

    var ordersDigest: [UInt8] {
        let texts = context.cluster.entries(in: .sourceAddresses).map(\.text).sorted()
        return SHA256.digest(of: Array(texts.joined(separator: "\n").utf8))
    }

    package func catchUp() async { await catchUp(waiting: Self.catchUpTimes) }

    /// Gossip brings the orders. This waits until the members that answer have the same ones.
    func catchUp(waiting times: (answer: Duration, orders: Duration)) async {
        guard state.withLock({ !$0.settings.isEmpty }) else { return }
        let start = ContinuousClock.now
        var limit = times.answer
        while .now < start + limit, !Task.isCancelled {
            let digests = await context.cluster.call(
                Self.ordersCall, onEach: context.cluster.livingOthers, [], timeout: .seconds(1)
            ).values.compactMap { try? $0.get() }
            if Set(digests) == [ordersDigest] { break }
            if !digests.isEmpty { limit = times.orders }
            try? await Task.sleep(for: Self.catchUpPause)
        }
        if state.withLock({ $0.isPrepared }) { refresh() }
    }
}
