import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe queue sort`
struct QueueSortCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "sort",
        abstract: "Delete the duplicates among the mail that a recovery holds, and release the rest.",
        discussion: """
            Use it after a restore, a repair or a take-over. A duplicate was delivered or bounced, or is queued \
            on another member. A message is unclear if the files lack its events, if it was deleted, held, split or \
            partly erased since, if its bounce may be lost, or if it left the quarantine twice. It is postponed if \
            another member must sort it first. Unclear and postponed mail stays held and is listed, and the exit \
            code is then 1. A release removes only the holds of a recovery.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Argument(
        help: ArgumentHelp(
            "Unpacked event files of all present and former members; - for standard input.", valueName: "file"
        ))
    var files: [String]

    @Flag(name: .long, help: "Only show the result; change nothing.")
    var dryRun = false

    @Flag(name: [.customShort("y"), .long], help: "Do not ask for confirmation.")
    var yes = false

    struct Row: Encodable {
        enum Action: String, Encodable { case delete, release, keep, postpone }

        static let due = "not delivered yet"

        let id: String
        let action: Action
        let reason: String

        var staysHeld: Bool { action == .keep || action == .postpone }
        var needsAttention: Bool { action != .delete && reason != Self.due }

        static func changed(_ id: String) -> Row {
            Row(id: id, action: .postpone, reason: "it has changed meanwhile")
        }
    }

    private struct Report: Encodable {
        let schema = AdminAPI.schema
        let dryRun: Bool
        let messages: [Row]
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let progress = ProgressLine(on: screen)
        defer { progress.clear() }
        var held = try heldMail(client)
        let extract = try readFiles(about: held, progress, on: screen)
        var rows = try plan(held, extract, client, progress)
        if !dryRun, !rows.allSatisfy(\.staysHeld) {
            if !yes {
                try screen.requireConfirmation(to: Self.summary(of: rows, isDone: false))
                // The answer can take hours.
                let confirmed = Dictionary(rows.map { ($0.id, $0.action) }) { first, _ in first }
                held = try heldMail(client).filter { confirmed[$0.id] != nil }
                rows = try plan(held, extract, client, progress).map {
                    $0.staysHeld || $0.action == confirmed[$0.id] ? $0 : .changed($0.id)
                }
            }
            for (index, entry) in held.enumerated() {
                progress.show("changed \(Wording.count(index)) of \(Wording.count(held.count, "message"))")
                if try !carryOut(rows[index], on: entry, client) { rows[index] = .changed(entry.id) }
            }
            progress.clear()
        }
        let kept = rows.filter(\.staysHeld)
        try screen.answer(
            form, Report(dryRun: dryRun, messages: rows), rows: rows, brief: kept.map(\.id), page: page(rows))
        return kept.isEmpty ? .ok : .partial
    }

    private func heldMail(_ client: AdminClient) throws -> [QueueEntry] {
        var (held, filter) = ([QueueEntry](), QueueFilter())
        filter.state = .held
        try client.listQueue(filter) { if !$0.leadingRecoveryOwners.isEmpty { held.append($0) } }
        return held
    }

    /// Shows the period of each file, because only the operator can tell whether its end is missing.
    private func readFiles(
        about held: [QueueEntry], _ progress: ProgressLine, on screen: Screen
    ) throws -> EventExtract {
        var extract = EventExtract(ids: held.map(\.id))
        for path in files {
            let summary = try extract.read(path, progress: progress)
            let period =
                summary.period.map { "events from \($0.lowerBound) to \($0.upperBound)" } ?? "no events"
            let damaged =
                summary.damaged > 0 ? "; \(Wording.count(summary.damaged, "damaged line"))" : ""
            progress.clear()
            screen.warn(Table.harmless("\(path): \(period)\(damaged)"))
        }
        return extract
    }

    private func plan(
        _ held: [QueueEntry], _ extract: EventExtract, _ client: AdminClient, _ progress: ProgressLine
    ) throws -> [Row] {
        defer { progress.clear() }
        let repeated = extract.repeatedReleases
        var member: String?
        return try held.enumerated().map { index, entry in
            progress.show("checked \(Wording.count(index)) of \(Wording.count(held.count, "message"))")
            let history = try history(of: entry.id, client)
            if member == nil, history?.queuedElsewhere != nil {
                member = try client.get(Routes.members).members.first(where: \.isSelf)?.name
            }
            var message = RecoveredMessage(
                entry: entry, member: member ?? "",
                events: (extract.events[entry.id] ?? []) + (history?.events ?? []),
                elsewhere: history?.queuedElsewhere ?? [:], isInFiles: extract.covered.contains(entry.id),
                isRepeatedRelease: repeated.contains(entry.id))
            message.hasAllReports = try message.reports.subtracting(extract.finishedReports).allSatisfy {
                try self.history(of: $0, client).map {
                    $0.entry != nil || $0.events.contains(where: \.endsDelivery)
                } == true
            }
            return switch message.verdict {
            case .release(let warning): Row(id: entry.id, action: .release, reason: warning ?? Row.due)
            case .delete(let reason): Row(id: entry.id, action: .delete, reason: reason)
            case .keep(let reason): Row(id: entry.id, action: .keep, reason: reason)
            case .postpone(let reason): Row(id: entry.id, action: .postpone, reason: reason)
            }
        }
    }

    /// Nil if no member has a record of the message.
    private func history(of id: String, _ client: AdminClient) throws -> Explanation? {
        let found: Explanation
        do throws(any Error) { found = try client.get(Routes.explain, id) } catch {
            guard Complaint(any: error).outcome == .notFound else { throw error }
            return nil
        }
        guard let (name, reason) = found.unanswered?.first else { return found }
        throw Complaint(
            "nothing was changed: \(name) did not answer (\(reason)), and may have the same mail; start it, or evict it"
        )
    }

    /// Returns false if the message is no longer held as it was.
    private func carryOut(_ row: Row, on entry: QueueEntry, _ client: AdminClient) throws -> Bool {
        guard !row.staysHeld else { return true }
        let action: QueueAction = row.action == .delete ? .delete : .release
        let owners = entry.leadingRecoveryOwners
        return try owners.prefix(action == .delete ? 1 : owners.count).allSatisfy { owner in
            var filter = QueueFilter()
            (filter.id, filter.heldBy) = (entry.id, owner)
            let request = QueueChangeRequest(
                filter: filter, reason: RecoveredMessage.reasonPrefix + row.reason)
            return try client.longRunning.send(request, to: Routes.queueChange(action)).changed == 1
        }
    }

    private func page(_ rows: [Row]) -> [String] {
        guard !rows.isEmpty else { return ["no message is held by a recovery"] }
        var table = Table([("ID", .left), ("ACTION", .left), ("REASON", .left)])
        let shown = rows.filter { $0.needsAttention || form.output == .wide }
        for row in shown { table.add([row.id, row.action.rawValue, row.reason]) }
        var lines = shown.isEmpty ? [] : form.lines(table)
        lines.append((dryRun ? "would " : "") + Self.summary(of: rows, isDone: !dryRun))
        if case let count = rows.count(where: { $0.action == .postpone }), count > 0 {
            lines.append(
                "postponed \(Wording.count(count, "message")): do not release or delete this mail; "
                    + "sort and decide on the other members, and then sort here again")
        }
        if rows.contains(where: { $0.action == .keep }) {
            lines.append(
                "decide about unclear mail with `chappe queue release ID` or `chappe queue delete ID`")
        }
        return lines
    }

    private static func summary(of rows: [Row], isDone: Bool) -> String {
        func count(_ action: Row.Action, _ noun: String) -> String {
            Wording.count(rows.count { $0.action == action }, noun)
        }
        let (delete, release, keep) = isDone ? ("deleted", "released", "kept") : ("delete", "release", "keep")
        return "\(delete) \(count(.delete, "duplicate")), \(release) \(count(.release, "message")) "
            + "and \(keep) \(count(.keep, "unclear message"))"
    }
}
