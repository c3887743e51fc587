package import QueueEngine

/// Dropped mail counts for the octets of a share, but not for its messages.
extension Dispatcher {
    package func use(of share: QueueShare) -> QueueShare.Use {
        state.withLock { state in
            var use = state.scheduler.shares[share]
            use.octets += state.droppedShares.octets[share] ?? 0
            return use
        }
    }

    /// Those that have queued or dropped mail.
    package var queueShares: [(share: QueueShare, use: QueueShare.Use)] {
        let (queued, droppedOctets) = state.withLock { ($0.scheduler.shares, $0.droppedShares.octets) }
        var uses: [QueueShare: QueueShare.Use] = [:]
        for row in queued.all { uses[row.share] = row.use }
        for (share, octets) in droppedOctets { uses[share, default: QueueShare.Use()].octets += octets }
        return uses.map { (share: $0.key, use: $0.value) }
    }
}
