import MailValues

/// Looks for faults that a read from this node's etcd does not show.
///
/// Raft works as long as one side of each pair can connect. So a closed port can go unnoticed until another member stops.
struct EtcdProbe {
    private static let interval = Duration.seconds(5)
    /// While all is well. etcd closes idle connections to a peer port, so each probe costs TLS handshakes.
    private static let intervalCalm = Duration.seconds(40)
    /// Fewer failures in a row are normal while etcd restarts.
    private static let failuresLeast = 3

    private var endedAt: Timestamp?
    private var failureCounts: [String: Int] = [:]
    /// Ports that keep failing, by node id.
    private(set) var unreachable: [String: UInt16] = [:]
    private(set) var alarm: String?

    var hasFault: Bool { !failureCounts.isEmpty || alarm != nil }

    /// - Parameter ownURL: Nil if this node's etcd does not answer.
    mutating func run(
        _ calls: EtcdAPI, ownURL: String?, voters: [String: EtcdCard], now: Timestamp, isStopping: () -> Bool
    ) {
        let isCalm = ownURL != nil && !hasFault && voters.values.allSatisfy(\.isWorkingVoter)
        if let endedAt, now - endedAt < (isCalm ? Self.intervalCalm : Self.interval) { return }
        let begun = ContinuousClock.now
        let failed = voters.compactMapValues { card -> UInt16? in
            guard let address = IPAddress(card.address) else { return nil }
            // TLS comes first, because etcd logs each connection without it.
            return [(card.port, card.clientURL), (card.port &+ 1, card.peerURL)].first { port, url in
                !isStopping() && !calls.reaches(url) && !EtcdPorts.isOpen(port, on: address)
            }?.0
        }
        failureCounts = Dictionary(
            uniqueKeysWithValues: failed.keys.map { ($0, failureCounts[$0, default: 0] + 1) })
        unreachable = failed.filter { failureCounts[$0.key, default: 0] >= Self.failuresLeast }
        (alarm, endedAt) = (ownURL.flatMap(calls.alarm), now + begun.duration(to: .now))
    }
}
