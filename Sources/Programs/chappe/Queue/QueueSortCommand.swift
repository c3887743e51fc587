import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe queue sort`
struct QueueSortCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "sort",
        abstract: "Delete the duplicates among the mail that a recovery holds, and release the rest.",
        discussion: """
            Use it after a restore, a repair or a take-over, on one member at a time. A duplicate was delivered \
            or bounced, or is queued on another member. A message stays held, and is listed, if it was deleted or \
            held since, or if its bounce may be lost. The exit code is then 1.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Argument(
        help: ArgumentHelp("Unpacked event files of all present and former members.", valueName: "file"))
    var files: [String]

    @Flag(name: .long, help: "Only show the result; change nothing.")
    var dryRun = false

    @Flag(name: [.customShort("y"), .long], help: "Do not ask for confirmation.")
    var yes = false

    struct Row: Encodable {
        enum Action: String, Encodable { case delete, release, keep }

        let id: String
        let action: Action
        let reason: String
    }

    private struct Report: Encodable {
        let schema = AdminAPI.schema
        let dryRun: Bool
        let messages: [Row]
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let progress = ProgressLine(on: screen)
        defer { progress.clear() }
        var held: [QueueEntry] = []
        var filter = QueueFilter()
        filter.state = .held
        try client.listQueue(filter) { if !$0.leadingRecoveryOwners.isEmpty { held.append($0) } }
        var rows = try plan(held, client, progress, on: screen)
        progress.clear()
        if !dryRun, rows.contains(where: { $0.action != .keep }) {
            if !yes { try screen.requireConfirmation(to: Self.summary(of: rows, isDone: false)) }
            for (index, entry) in held.enumerated() {
                progress.show("changed \(Wording.count(index)) of \(Wording.count(held.count, "message"))")
                if try !carryOut(rows[index], on: entry, client) {
                    rows[index] = Row(
                        id: entry.id, action: .keep, reason: "it has changed meanwhile; sort again")
                }
            }
            progress.clear()
        }
        let kept = rows.filter { $0.action == .keep }
        try screen.answer(
            form, Report(dryRun: dryRun, messages: rows), rows: rows, brief: kept.map(\.id), page: page(rows))
        return kept.isEmpty ? .ok : .partial
    }

    private func plan(
        _ held: [QueueEntry], _ client: AdminClient, _ progress: ProgressLine, on screen: Screen
    ) throws -> [Row] {
        var extract = EventExtract(ids: held.map(\.id))
        for path in files {
            guard case let skipped = try extract.read(path, progress: progress), skipped > 0 else { continue }
            progress.clear()
            screen.warn(
                Table.harmless("chappe: warning: \(path): skipped \(Wording.count(skipped, "damaged line"))"))
        }
        let repeated = extract.repeatedReleases
        return try held.enumerated().map { index, entry in
            progress.show("checked \(Wording.count(index)) of \(Wording.count(held.count, "message"))")
            let history = try history(of: entry.id, client)
            var message = RecoveredMessage(
                entry: entry, events: (extract.events[entry.id] ?? []) + (history?.events ?? []),
                elsewhere: history?.queuedElsewhere ?? [:], isRepeatedRelease: repeated.contains(entry.id))
            message.hasAllReports = try message.reports.subtracting(extract.finishedReports).allSatisfy {
                try self.history(of: $0, client).map {
                    $0.entry != nil || $0.events.contains(where: \.endsDelivery)
                } == true
            }
            return switch message.verdict {
            case .release: Row(id: entry.id, action: .release, reason: "sorted after a recovery")
            case .delete(let reason): Row(id: entry.id, action: .delete, reason: reason)
            case .keep(let reason): Row(id: entry.id, action: .keep, reason: reason)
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
        guard row.action != .keep else { return true }
        let action: QueueAction = row.action == .delete ? .delete : .release
        let owners = entry.leadingRecoveryOwners
        return try owners.prefix(action == .delete ? 1 : owners.count).allSatisfy { owner in
            var filter = QueueFilter()
            (filter.id, filter.heldBy) = (entry.id, owner)
            let request = QueueChangeRequest(filter: filter, reason: row.reason)
            return try client.longRunning.send(request, to: Routes.queueChange(action)).changed == 1
        }
    }

    private func page(_ rows: [Row]) -> [String] {
        guard !rows.isEmpty else { return ["no message is held by a recovery"] }
        var table = Table([("ID", .left), ("ACTION", .left), ("REASON", .left)])
        let shown = rows.filter { $0.action == .keep || form.output == .wide }
        for row in shown { table.add([row.id, row.action.rawValue, row.reason]) }
        let kept = rows.count { $0.action == .keep }
        let rest =
            "; \(Wording.count(kept)) still held: decide with `chappe queue release ID` or `chappe queue delete ID`"
        return (shown.isEmpty ? [] : form.lines(table))
            + [(dryRun ? "would " : "") + Self.summary(of: rows, isDone: !dryRun) + (kept > 0 ? rest : "")]
    }

    private static func summary(of rows: [Row], isDone: Bool) -> String {
        let (deleted, released) = (rows.count { $0.action == .delete }, rows.count { $0.action == .release })
        return "\(isDone ? "deleted" : "delete") \(Wording.count(deleted, "duplicate")) "
            + "and \(isDone ? "released" : "release") \(Wording.count(released, "message"))"
    }
}
