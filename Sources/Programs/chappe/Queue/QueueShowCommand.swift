import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe queue show ID`: one message and each of its recipients.
struct QueueShowCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show one queued message with all its recipients.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "Full queue id of the message.") var id: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let answer = try client.get(Routes.queueEntry, MessageID.checked(id))
        let now = screen.now
        try screen.answer(
            form, answer, brief: [answer.entry.state.rawValue],
            page: Self.facts(answer.entry, now: now).lines(withHeaders: false) + [""]
                + form.lines(Self.recipients(answer.entry, now: now)))
        return .ok
    }

    static func facts(_ entry: QueueEntry, now: Timestamp) -> Table {
        var table = Table([("", .left), ("", .left)])
        table.add(["id", entry.id])
        table.add(["state", entry.stateText])
        for hold in (entry.hold.map { [$0] } ?? []) + (entry.otherHolds ?? []) {
            table.add([
                "held",
                "by \(Caller.displayName(of: hold.by)), \(Wording.age(of: hold.since, now: now)) ago: \(hold.reason)",
            ])
        }
        if entry.hold == nil, let offered = entry.holdText { table.add(["held", offered]) }
        table.add(["accepted", "\(entry.acceptedAt) (\(Wording.age(of: entry.acceptedAt, now: now)) ago)"])
        table.add(["from", Wording.sender(entry.sender)])
        table.add(["size", Wording.octets(entry.sizeOctets)])
        let client = entry.client.map { ", client \($0)" } ?? ""
        let account = entry.account.map { ", account \($0)" } ?? ""
        table.add(["listener", entry.listener + client + account])
        if let obstacle = entry.obstacleText { table.add(["waits for", obstacle]) }
        if let mailing = entry.mailing { table.add(["mailing", mailing]) }
        if let kind = entry.mailingKind { table.add(["kind", kind]) }
        if entry.priority != 0 { table.add(["priority", "\(entry.priority)"]) }
        if let notBefore = entry.notBefore { table.add(["not before", "\(notBefore)"]) }
        if let deadline = entry.deadline {
            table.add(["expires", "\(Wording.wait(until: deadline, now: now)) (\(deadline))"])
        }
        return table
    }

    static func recipients(_ entry: QueueEntry, now: Timestamp) -> Table {
        var table = Table([
            ("TO", .left), ("STATE", .left), ("TRIES", .right), ("LAST", .right), ("NEXT", .left),
            ("HOST", .left),
            ("REPLY", .left),
        ])
        for recipient in entry.recipients {
            table.add([
                recipient.address, recipient.state.rawValue, "\(recipient.attempts)",
                recipient.lastAttempt.map { Wording.age(of: $0, now: now) } ?? "-",
                recipient.state == .waiting && entry.holdText == nil
                    ? Wording.wait(until: recipient.nextAttempt ?? entry.nextAttempt, now: now) : "-",
                recipient.lastHost ?? "-", recipient.lastReply ?? "-",
            ])
        }
        return table
    }
}

/// Validates a queue id before it is used in a request path.
enum MessageID {
    static func checked(_ text: String) throws -> String {
        guard let id = QueueID(text) else {
            throw Complaint(
                "\"\(Table.harmless(text))\" is not a queue id (26 letters and digits): see `chappe queue ls`",
                .usage)
        }
        return id.description
    }
}
