import MailValues
import QueueCopies

/// Follows the mail after a replacement, which evicts a member without the questions of `force-leave`.
struct LostMemberMail {
    /// The wait ends if the number of messages without a copy has not fallen for this long.
    static let stallLongest = Duration.seconds(15)

    let screen: Screen
    /// Nil if the node does not answer.
    let readReport: () -> CopyReport?

    /// A script may stop the next member as soon as the command returns. By then, all mail should have a copy again.
    func waitForCopies() {
        let report = lastReport()
        if let gap = Self.gap(in: report) {
            screen.warn(
                Table.harmless(
                    "chappe: \(gap); see `chappe copies` and `chappe status` before you stop another member"))
        }
        let holders = report?.members.filter { $1.doubtful ?? 0 > 0 }.keys.sorted() ?? []
        guard !holders.isEmpty else { return }
        screen.warn(
            Table.harmless("chappe: since a member was lost, \(ForceLeaveCommand.advice(heldAt: holders))"))
    }

    private func lastReport() -> CopyReport? {
        let progress = ProgressLine(on: screen)
        defer { progress.clear() }
        // For each member, because a report can lack a busy one.
        var fewest: [String: Int] = [:]
        var end: Timestamp?
        while true {  // ends: the counts cannot fall below 0
            let report = readReport()
            guard let gap = Self.gap(in: report), let now = screen.pause(.milliseconds(200)) else {
                return report
            }
            for (name, member) in report?.members ?? [:] where member.singleMessages < fewest[name] ?? .max {
                (fewest[name], end) = (member.singleMessages, nil)
            }
            if let end, now >= end { return report }
            end = end ?? now + Self.stallLongest
            progress.show("waiting: \(gap)")
        }
    }

    /// Nil if all mail is known to have a copy.
    private static func gap(in report: CopyReport?) -> String? {
        guard let report else { return "this node does not report its copies" }
        if case let count = report.members.values.map(\.singleMessages).reduce(0, +), count > 0 {
            return "\(count.counted("message has", "messages have")) no second copy yet"
        }
        let silent = report.unanswered.keys.sorted().joined(separator: ", ")
        return silent.isEmpty ? nil : "no report about the copies came from \(silent)"
    }
}

extension CopyReport.Member {
    /// The messages that should be on two running members, and are only on this one.
    fileprivate var singleMessages: Int { (isOn ? uncopied : 0) + (orphaned ?? 0) }
}
