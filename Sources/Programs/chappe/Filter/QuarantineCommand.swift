import AdminClient
import AdminProtocol
import ArgumentParser
import Quarantine

/// `chappe quarantine …`
struct QuarantineCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quarantine", abstract: "List, release and delete quarantined mail on all nodes.",
        subcommands: [List.self, Show.self, Raw.self, Release.self, Delete.self])

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "List quarantined messages, newest first.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var selection: QuarantineSelection
        @Option(name: .long, help: "List at most this many messages; 0 lists all.") var limit = 100

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let (page, isComplete) = try selection.find(limit: limit > 0 ? limit : .max, client, on: screen)
            try QuarantineCommand.show(page, form, on: screen)
            if page.next != nil { screen.warn("chappe: there may be more messages; --limit 0 lists all") }
            return isComplete ? .ok : .partial
        }
    }

    struct Show: ReportingCommand {
        static let configuration = CommandConfiguration(abstract: "Show why a message is in quarantine.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "Id of the message, or its beginning.") var id: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let entry = try client.get(Routes.quarantineEntry, id)
            let rows: KeyValuePairs<String, String> = [
                "id": entry.id, "node": entry.node, "received": "\(entry.receivedAt)",
                "expires": "\(entry.expires)",
                "client": entry.client ?? "-", "from": Wording.sender(entry.sender),
                "to": entry.recipients.map { to in
                    (entry.aliases?[to]?.first).map { "\(to) (through \($0))" } ?? to
                }.joined(separator: ", "), "author": entry.author,
                "subject": entry.subject,
                "size": Wording.octets(entry.sizeOctets), "score": entry.scoreText, "reason": entry.reason,
                "findings": entry.findings.joined(separator: ", "), "details": "chappe explain \(entry.id)",
                "release":
                    "chappe quarantine release \(entry.id)\(entry.isAdministratorOnly ? " --allow-dangerous" : "")",
            ]
            var table = Table([("", .left), ("", .left)])
            for (name, value) in rows { table.add([name, value]) }
            if let owner = entry.heldBy {
                table.add(["held by", "\(owner): it may have been released or deleted already"])
                table.add(["", "a release moves it to the queue, where this hold stays"])
            }
            try screen.answer(
                form, entry, brief: [Table.harmless(entry.id)], page: table.lines(withHeaders: false))
            return .ok
        }
    }

    struct Raw: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a message as a release would send it.",
            discussion: "Only root may run this command. Each use is recorded in the event log.")

        @OptionGroup var node: NodeOptions
        @Argument(help: "Id of the message, or its beginning.") var id: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let octets = try client.octets(Routes.quarantineRaw, id)
            guard screen.isTerminal else {
                screen.put(octets)
                return .ok
            }
            for line in String(decoding: octets, as: UTF8.self).split(
                omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            {
                screen.say(Table.harmless(String(line).replacing("\t", with: "    ")))
            }
            return .ok
        }
    }

    struct Release: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Deliver quarantined messages unchanged.",
            discussion: "With --to, a message stays in quarantine for its other recipients.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var change: QuarantineChangeOptions
        @Flag(name: .long, help: "Also release viruses and other mail that recipients may not release.")
        var allowDangerous = false

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try change.perform(.release, allowDangerous: allowDangerous, client, on: screen)
        }
    }

    struct Delete: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete quarantined messages without notifying their senders.",
            discussion: "With --to, a message stays in quarantine for its other recipients.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var change: QuarantineChangeOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            try change.perform(.delete, client, on: screen)
        }
    }

    static func show(_ page: QuarantinePage, _ form: OutputOptions, on screen: Screen) throws {
        let titles = ["ID", "NODE", "AGE", "SCORE", "FROM", "TO", "SUBJECT", "REASON"]
        var table = Table(titles.map { ($0, $0 == "AGE" || $0 == "SCORE" ? .right : .left) })
        for entry in page.entries {
            let cells = [
                entry.id, entry.node, Wording.age(of: entry.receivedAt, now: screen.now), entry.scoreText,
                Wording.sender(entry.sender), entry.recipients.joined(separator: ","), entry.subject,
            ]
            table.add(
                cells.map { form.output == .wide || $0.count <= 36 ? $0 : "\($0.prefix(35))…" } + [
                    (entry.heldBy.map { "held by \($0); " } ?? "") + entry.reason
                ])
        }
        try screen.answer(
            form, page, rows: page.entries, brief: page.entries.map { Table.harmless($0.id) },
            page: form.lines(table))
    }
}

extension QuarantineEntry {
    fileprivate var scoreText: String { "\((score * 10).rounded() / 10)" }
}
