import AdminClient
import AdminProtocol
import ArgumentParser
import Quarantine

/// `chappe dropped …`
struct DroppedCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dropped", abstract: "List and recover mail that a command for all nodes has deleted.",
        discussion: """
            `campaign drop` and `host release --drop` do not destroy mail, nor does a deletion or a bounce that \
            another node asks for. Each node keeps that mail for \(DroppedMail.keptDays) days.
            """,
        subcommands: [List.self, Recover.self, Purge.self])

    /// For the commands that drop mail.
    static let advice =
        "They can be recovered for \(DroppedMail.keptDays) days: see `chappe dropped ls`"

    struct Selection: ParsableArguments {
        @Argument(help: "Ids or id prefixes.") var ids: [String] = []
        @Option(help: .addresses("envelope sender"))
        var from: String?
        @Option(help: .addresses("recipient")) var to: String?
        @Option(help: "Select by the name of the member that asked for the drop.") var askedBy: String?
        @Option(help: "Select by text in the author or the reason of the drop.") var matching: String?
        @OptionGroup var owner: TenantOption

        func validate() throws {
            if (ids + [from, to, askedBy, matching].compactMap { $0 }).contains("") {
                throw ValidationError("an id or a filter option is empty")
            }
        }

        func value(for client: AdminClient) throws -> DroppedSelection {
            // A running node of 0.3.0 would ignore the tenant and select all mail. It refuses this request.
            if owner.tenant != nil {
                _ = try client.get(
                    Routes.queue, query: owner.query + [("cursor", String(repeating: "7", count: 26))])
            }
            var selection = DroppedSelection()
            (selection.ids, selection.sender, selection.recipient) = (ids, from, to)
            (selection.member, selection.reason, selection.tenant) = (askedBy, matching, owner.tenant)
            return selection
        }
    }

    struct Change: ParsableArguments {
        @OptionGroup var form: OutputOptions
        @OptionGroup var selection: Selection
        @Flag(help: "Select all dropped messages.") var all = false
        @Option(help: "Reason, recorded in the event log.") var reason: String?

        func perform(
            _ route: AdminRoute<DroppedRequest, DroppedChange>, _ past: String, _ client: AdminClient,
            on screen: Screen
        ) throws -> Outcome {
            var chosen = try selection.value(for: client)
            chosen.all = all
            guard !chosen.isEmpty else {
                throw Complaint("no message is selected: give ids, a filter, or --all", .usage)
            }
            let answer = try client.longRunning.send(
                DroppedRequest(chosen, reason: reason ?? "\(past) by an operator"), to: route)
            let count = answer.changed.values.reduce(0, &+)
            try screen.answer(
                form, answer, brief: ["\(count)"], page: ["\(Wording.count(count, "message")) \(past)"])
            let outcome = screen.outcome(unanswered: answer.unanswered, then: "; run the command again later")
            return count == 0 && outcome == .ok ? .notFound : outcome
        }
    }

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List the dropped messages of all nodes, newest first.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var selection: Selection
        @Option(help: "List at most this many messages; 0 lists all.") var limit = 100

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let most = limit > 0 ? limit : .max
            var all = DroppedPage()
            let chosen = try selection.value(for: client)
            repeat {  // ends: each page has lower ids than the one before
                let page = try client.send(
                    DroppedRequest(chosen, cursor: all.next), to: Routes.dropped)
                all.entries += page.entries
                all.unanswered.merge(page.unanswered) { $1 }
                all.next = page.next
            } while all.next != nil && all.entries.count < most
            if all.entries.count > most {
                all.entries.removeLast(all.entries.count - most)
                all.next = all.entries.last?.id
            }
            try screen.answer(
                form, all, rows: all.entries, brief: all.entries.map { Table.harmless($0.id) },
                page: form.lines(table(all.entries, on: screen)))
            if all.next != nil { screen.warn("chappe: there may be more messages; --limit 0 lists all") }
            return screen.outcome(unanswered: all.unanswered, then: "; its messages are left out")
        }

        private func table(_ entries: [DroppedPage.Entry], on screen: Screen) -> Table {
            var table = Table(
                ["ID", "NODE", "EXPIRES", "FROM", "TO", "ASKED BY", "REASON"].map { ($0, .left) })
            for entry in entries {
                let others = entry.recipientCount > 1 ? " +\(entry.recipientCount - 1)" : ""
                table.add([
                    entry.id, entry.node, Wording.wait(until: entry.expires, now: screen.now),
                    Wording.sender(entry.sender), (entry.recipients.first ?? "-") + others, entry.member,
                    entry.reason,
                ])
            }
            return table
        }
    }

    struct Recover: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Put dropped messages back, on all nodes. Earlier holds still apply.",
            discussion:
                """
                A message from the quarantine goes back there. A hold of an operator or the filter stays. \
                The command skips mail that another member has taken over, because that would arrive twice. \
                To recover it anyway, give its ids, or name an evicted member with `--asked-by`.
                """)

        @OptionGroup var node: NodeOptions
        @OptionGroup var change: Change

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let outcome = try change.perform(Routes.recoverDropped, "recovered", client, on: screen)
            guard outcome != .partial || !change.selection.ids.isEmpty else { return outcome }
            let rest = try? client.send(
                DroppedRequest(change.selection.value(for: client)), to: Routes.dropped)
            if rest?.entries.isEmpty == false {
                let cause =
                    change.selection.ids.isEmpty
                    ? "it was erased or taken over; `chappe dropped ls` shows the ids that recover it"
                    : "the member with its copy may have taken it over; see `chappe status`, and try again"
                screen.warn("chappe: some of the selected mail stays dropped, because \(cause)")
            }
            return outcome
        }
    }

    struct Purge: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove dropped messages from this node's disk. This cannot be undone.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var change: Change

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try change.perform(Routes.purgeDropped, "purged", client, on: screen)
        }
    }
}
