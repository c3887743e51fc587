import AdminClient
import AdminProtocol
import ArgumentParser
import HostProfiles
import HostWatch
import MailValues
import Reputation

/// One of our own hosts or accounts on the command line, or one sender behind it.
struct InsideSenderOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "An IP address, `account NAME`, or a sender behind one of them: `anna@example.org via 192.0.2.7`.",
            valueName: "sender"))
    var words: [String]

    func sender(_ client: AdminClient) throws -> InsideSender {
        if let part = try Self.part(words, client) { return part }
        guard
            let sender = InsideSender(
                try BlockSubjectOptions.subject(words.joined(separator: " "), client).description)
        else {
            throw Complaint("give one IP address or `account NAME`, not a network", .usage)
        }
        return sender
    }

    /// Nil if the words name no sender behind a client. A mail address is enough if one sender uses it.
    static func part(_ words: [String], _ client: AdminClient) throws -> InsideSender? {
        let text = words.joined(separator: " ")
        if let sender = InsideSender(text) { return sender.isClient ? nil : sender }
        let names = text.split(separator: "@")
        guard names.count == 2, let first = text.split(separator: " ").first, first.contains("@") else {
            return nil
        }
        let address = SenderPart.address(localPart: String(names[0]), domain: String(names[1]))
        // A node with version 0.3.0 lists all senders.
        let listed = try client.get(Routes.hosts, query: [("address", address)]).hosts.compactMap { row in
            InsideSender(row.sender).flatMap { row.author != nil || $0.part?.address == address ? $0 : nil }
        }
        let found = Set(listed.map(\.whole)).sorted { $0.description < $1.description }
        guard found.count != 1 else { return found[0] }
        let advice =
            found.isEmpty
            ? "is not in `chappe host top`; write `ADDRESS via HOST` in lower case, or `account NAME` for a login"
            : "has several entries; give one of: \(found.map(\.description).joined(separator: ", "))"
        throw Complaint("\(Table.harmless(text)) \(advice)", .usage)
    }
}

/// `chappe host top`
struct HostTopCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "top",
        abstract: "Show what our own hosts and accounts sent in the last hour, restricted ones first.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Option(help: "List at most this many.") var limit = 30

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list = try client.get(Routes.hosts, query: [("limit", "\(limit)")])
        if list.mode != "on" {
            screen.warn(
                "chappe: nobody is restricted automatically; that needs `filter.mode` and `filter.hosts.mode` to be on"
            )
        }
        try screen.answer(
            form, list, rows: list.hosts, brief: list.hosts.map { Table.harmless($0.sender) },
            page: form.lines(Self.table(list.hosts)))
        return .ok
    }

    static func table(_ rows: [HostRow]) -> Table {
        let counts = ["MESSAGES", "RECIPIENTS", "LIMIT", "NEW", "UNKNOWN", "SPAM"]
        var table = Table(
            [("SENDER", .left), ("STATE", .left)] + counts.map { ($0, .right) } + [("REASON", .left)])
        for row in rows {
            let hour = row.lastHour
            var numbers = [
                hour.messages, hour.recipients, row.recipientLimit, hour.newRecipients,
                hour.unknownRecipients, hour.spam,
            ].map { Wording.count($0) }
            if InsideSender(row.sender)?.isClient == false { numbers[2] = "-" }
            if row.liftedUntil != nil { numbers[2] = "lifted" }
            table.add(
                [row.sender, row.restriction == .none ? "-" : row.stateText] + numbers + [
                    row.reasons.joined(separator: "; ")
                ])
        }
        return table
    }
}

/// `chappe host show`
struct HostShowCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Report what one of our own hosts or accounts sent, and what was stopped where.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var who: InsideSenderOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let report = try client.get(Routes.hostReport, query: [("sender", who.sender(client).description)])
        try screen.answer(
            form, report, brief: [report.host.restriction.rawValue], page: report.lines.map(Table.harmless))
        return report.unanswered.isEmpty ? .ok : .partial
    }
}

/// `chappe host isolate`
struct HostIsolateCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "isolate",
        abstract:
            "Hold the queued mail of one of our own hosts or accounts, and defer its new mail, on all nodes.",
        discussion: "It can still write to the postmaster. `chappe host release` ends the isolation.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var who: InsideSenderOptions
    @Option(help: "Reason, recorded in the event log.") var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let sender = try who.sender(client)
        let answer = try client.send(HostChange(sender, reason: reason), to: Routes.isolateHost)
        return try answer.tell("\(sender) is isolated", "held", form, on: screen)
    }
}

/// `chappe host lift`
struct HostLiftCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "lift",
        abstract: "Lift the limits of one of our own hosts or accounts, for example before a newsletter.",
        discussion: "Viruses, spam traps and mail that the filter stops still count.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var who: InsideSenderOptions
    @Option(name: .customLong("for"), help: "How long: 4h, 2d. 0 ends a lift.") var lifetime = Span(
        seconds: 86_400)
    @Option(help: "Reason, recorded in the event log.") var reason = "announced by an operator"

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let sender = try who.sender(client)
        let answer = try client.send(
            HostChange(sender, reason: reason, seconds: lifetime.seconds), to: Routes.liftHost)
        if case .account(let name) = sender, lifetime.seconds > 0 {
            client.warnIfUnknown(account: name, "its limits were lifted", on: screen)
        }
        let line =
            lifetime.seconds == 0
            ? "the limits of \(sender) apply again" : "the limits of \(sender) are lifted for \(lifetime)"
        try screen.answer(form, answer, page: [Table.harmless(line)])
        if lifetime.seconds > 0,
            let row = try? client.get(Routes.hostProfile, query: [("sender", sender.description)]),
            row.restriction >= .hold || row.restrictedParts != nil
        {
            screen.warn(
                Table.harmless(
                    "chappe: mail that is held still waits; to send it: `chappe host release \(sender)`"))
        }
        return .ok
    }
}

extension HostChangeAnswer {
    func tell(_ what: String, _ verb: String, _ form: OutputOptions, on screen: Screen) throws -> Outcome {
        var lines = ["\(what); \(Wording.count(messages.values.reduce(0, &+), "queued message")) \(verb)"]
        if verb == "deleted", messages.values.contains(where: { $0 > 0 }) {
            lines.append(DroppedCommand.advice)
        }
        if stillHeld > 0 {
            lines.append(
                "\(stillHeld) of them have another hold, such as the filter's; see `chappe queue ls --state held`"
            )
        }
        try screen.answer(form, self, page: lines.map(Table.harmless))
        return screen.outcome(unanswered: unanswered, then: "; it follows when it is back")
    }
}
