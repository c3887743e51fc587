import MailValues

/// Frames that wait for a link to connect, in order.
///
/// The caller counts the frames that do not fit.
struct WaitingFrames {
    private var frames: [NodeID: [(frame: Mailbox.Outgoing, until: Uptime)]] = [:]
    private(set) var octets = 0
    private let framesMost: Int
    private let octetsMost: Int

    /// - Parameters:
    ///   - framesMost: for one member; not more than the library takes for it at once.
    ///   - octetsMost: for all of them.
    init(framesMost: Int, octetsMost: Int) {
        self.framesMost = framesMost
        self.octetsMost = octetsMost
    }

    /// When the first frame expires.
    var nextTick: Uptime? { frames.values.compactMap { $0.first?.until }.min() }

    /// Returns false if the queue is full.
    mutating func add(_ frame: Mailbox.Outgoing, until: Uptime) -> Bool {
        guard frames[frame.node]?.count ?? 0 < framesMost, octets + frame.octets.count <= octetsMost else {
            return false
        }
        octets += frame.octets.count
        frames[frame.node, default: []].append((frame, until))
        return true
    }

    /// All that wait for one member.
    mutating func take(for node: NodeID) -> [Mailbox.Outgoing] {
        let taken = (frames.removeValue(forKey: node) ?? []).map(\.frame)
        octets -= taken.reduce(0) { $0 + $1.octets.count }
        return taken
    }

    /// Drops the frames that have waited too long, and returns their number.
    mutating func expire(now: Uptime) -> Int {
        var count = 0
        for (node, waiting) in frames {
            let expired = waiting.prefix { $0.until <= now }
            guard !expired.isEmpty else { continue }
            count += expired.count
            octets -= expired.reduce(0) { $0 + $1.frame.octets.count }
            frames[node] = expired.count < waiting.count ? Array(waiting[expired.endIndex...]) : nil
        }
        return count
    }
}
