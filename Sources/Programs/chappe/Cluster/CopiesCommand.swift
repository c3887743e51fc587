import AdminClient
import AdminProtocol
import ArgumentParser
import QueueCopies

/// `chappe copies`
struct CopiesCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "copies", abstract: "Show how much of each member's mail has a second copy.",
        discussion: "`chappe doctor` also compares the ids of all messages. See runbooks/copies.md.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let report = try client.get(Routes.copies)
        var table = Table([
            ("NODE", .left), ("ZONE", .left), ("COPIED", .right), ("NO COPY", .right), ("FOR OTHERS", .right),
            ("NOTE", .left),
        ])
        for (name, each) in report.members.sorted(by: { $0.key < $1.key }) {
            table.add(
                [name, each.zone ?? "-"] + [each.copied, each.uncopied, each.held].map { Wording.count($0) }
                    + [each.isOn ? "" : "makes no copies before `chappe store upgrade`"])
        }
        try screen.answer(form, report, page: form.lines(table))
        return screen.outcome(unanswered: report.unanswered)
    }
}

/// `chappe lost NODE`
struct LostCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "lost", abstract: "List the mail of a lost member that had no second copy.",
        discussion: "The list is the last one that the member has sent. It omits mail with `copies: local`.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "The name of the member.") var member: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list = try client.get(Routes.lostMail, query: [("node", member)])
        var table = Table([("ID", .left), ("SENDER", .left), ("RECIPIENTS", .left)])
        for each in list.messages {
            let more = each.recipients > each.to.count ? " and \(each.recipients - each.to.count) more" : ""
            table.add([each.id, Wording.sender(each.sender), each.to.joined(separator: ", ") + more])
        }
        let summary =
            [
                "At \(list.at), \(Wording.count(list.count, "message")) of \(Table.harmless(member)) had no copy."
            ]
            + list.copiesAt.sorted { $0.key < $1.key }.map {
                "\(Wording.count($1)) more had their copy at \(Table.harmless($0)), which is down or has been replaced. "
                    + "They are safe if that member comes back, or has passed them on."
            } + [
                "Not counted: mail with `copies: local`, and mail that it accepted while it reached no member."
            ]
        try screen.answer(
            form, list, rows: list.messages, brief: list.messages.map(\.id),
            page: summary + (list.messages.isEmpty ? [] : form.lines(table)))
        return .ok
    }
}

/// `chappe restart`
struct RestartCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Restart the node without refusing a client.",
        discussion:
            "Running sessions finish, and new clients wait. `systemctl restart chappe` and SIGUSR2 do the same."
    )

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let before = try client.get(Routes.status).startedAt
        _ = try client.send(NoBody(), to: Routes.restart)
        let (progress, end) = (ProgressLine(on: screen), ContinuousClock.now + .seconds(600))
        defer { progress.clear() }
        while .now < end, screen.pause(.milliseconds(100)) != nil {
            progress.show("restarting")
            guard let status = try? client.get(Routes.status), status.startedAt != before,
                !status.listeners.isEmpty || status.isDraining
            else { continue }
            try screen.answer(form, status, page: ["the node has restarted"])
            return .ok
        }
        throw Complaint("the node is not back yet; see its log", .unreachable)
    }
}
