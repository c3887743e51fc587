import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe find`
struct FindCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "find",
        abstract: "Find accepted and refused messages in the history of all nodes, newest first.",
        discussion:
            "Texts match anywhere, in any case. Subjects and From fields are recorded only with admin.web.subjects. "
            + "After a restart, refused connections and recipients are only in the event log."
    )

    @Argument(
        help:
            "Text in the sender, a recipient, the subject, the Message-ID, the id, the client or the refusal."
    ) var text: String?
    @Option(help: .addresses("envelope sender or From field")) var from: String?
    @Option(help: .addresses("recipient")) var to: String?
    @Option(help: "Text in the subject.") var subject: String?
    @Option(help: "Only messages of the last 90m, 4h or 2d.") var youngerThan: Span?
    @Option(help: "Only messages before that.") var olderThan: Span?
    @Flag(help: "Only refusals.") var refused = false
    @Option(help: "List at most this many; 0 lists all.") var limit = 50
    @OptionGroup var owner: TenantOption
    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        var query = MessageQuery()
        (query.text, query.sender, query.recipient, query.subject, query.isRefused) = (
            text, from, to, subject, refused
        )
        (query.since, query.until) = (moment(youngerThan, screen), moment(olderThan, screen))
        query.tenant = owner.tenant
        var found = FoundMessages()
        let (progress, most) = (ProgressLine(on: screen), limit > 0 ? limit : .max)
        repeat {
            let page = try client.get(Routes.messages, query: query.pairs)
            found.messages += page.messages
            found.unanswered.merge(page.unanswered) { $1 }
            query.cursor = page.next
            if let time = page.searchedTo {
                progress.show("\(found.messages.count) found, searched back to \(time)")
            }
        } while query.cursor != nil && found.messages.count < most
        progress.clear()
        if query.cursor != nil || found.messages.count > most {
            screen.warn("chappe: there may be more messages; --limit 0 lists all")
        }
        if found.messages.isEmpty, subject != nil {
            screen.warn("chappe: note: a node records subjects only with a web page or admin.web.subjects")
        } else if found.messages.isEmpty, to != nil {
            screen.warn("chappe: note: --to searches only the first 24 KiB of each message's recipients")
        }
        found.messages = Array(found.messages.prefix(most))
        try screen.answer(
            form, found, rows: found.messages, brief: found.messages.compactMap(\.id),
            page: form.lines(table(found.messages, now: screen.now)))
        let outcome = screen.outcome(unanswered: found.unanswered)
        return found.messages.isEmpty && outcome == .ok ? .notFound : outcome
    }

    private func moment(_ age: Span?, _ screen: Screen) -> Moment? {
        age.map { Moment(screen.now - .seconds($0.seconds)) }
    }

    private func table(_ rows: [FoundMessages.Row], now: Timestamp) -> Table {
        var table = Table(
            ["ID", "NODE", "AGE", "STATE", "FROM", "TO", "SUBJECT", "REPLY"].map {
                ($0, $0 == "AGE" ? .right : .left)
            })
        for row in rows {
            let texts = [
                row.sender.map(Wording.sender) ?? "-", row.recipients.joined(separator: ","),
                row.subject ?? "-", row.reply ?? "",
            ]
            table.add(
                [row.id ?? "-", row.node, Wording.age(of: row.at, now: now), row.state]
                    + texts.map { form.output == .wide || $0.count <= 40 ? $0 : "\($0.prefix(39))…" })
        }
        return table
    }
}
