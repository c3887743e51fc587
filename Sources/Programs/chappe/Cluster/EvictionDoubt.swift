import AdminProtocol
import MailValues

/// Finds reasons not to evict a member: it is still running, or this node is the one that is cut off.
enum EvictionDoubt {
    /// A member that is silent for a shorter time may only be starting again.
    private static let silenceLeast: Duration = .seconds(60)

    /// Returns the reason, or nil if there is none.
    static func of(_ row: MemberRow, among all: [MemberRow], now: Timestamp) -> String? {
        if row.state == .left { return nil }
        if isHeard(row) {
            return "it is up (\(row.letters)), and `chappe leave --node \(row.name)` keeps its mail"
        }
        let expected = all.filter { $0.state != .left }
        let silent = expected.filter { !$0.isSelf && !isHeard($0) }
        if 2 * silent.count > expected.count {
            return
                "this node gets no answer from \(silent.count) of the \(expected.count - 1) other members, so it is "
                + "probably cut off itself. Run `chappe members` on another node"
        }
        if let since = row.silentSince, now - since.timestamp < silenceLeast {
            let silence = Wording.age(of: since, now: now)
            return "it has been silent for only \(silence), and may be starting again"
        }
        if row.silentSince != nil, let age = row.load?.ageSeconds, .seconds(age) < silenceLeast {
            return
                "its last report is only \(Wording.span(seconds: age)) old, so other members may still reach it"
        }
        return nil
    }

    private static func isHeard(_ row: MemberRow) -> Bool {
        switch row.state {
        case .alive, .suspect, .draining, .leaving, .sick: true
        // A member with a restored store still reports its load; an unknown one does not.
        case .quarantined: row.load != nil
        case .joining, .parked, .dead, .left: false
        }
    }
}
