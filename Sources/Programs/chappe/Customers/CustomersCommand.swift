import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerEvents
import CustomerObjects

/// `chappe customers …`
struct CustomersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "customers",
        abstract: "Import and export all customer objects, and show their changes and usage.",
        subcommands: [
            Status.self, Log.self, Usage.self, Export.self, CustomersImportCommand.self, DiscardReplaced.self,
        ])

    struct Status: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the delegation, and how far each member is.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let status = try client.get(Routes.customerStatus)
            var table = Table([("", .left), ("", .left)])
            table.add([
                "writer",
                status.writer
                    ?? (status.members.count + status.unanswered.count > 1
                        ? "none: run `chappe delegate`" : "this node"),
            ])
            if let obstacle = status.obstacle { table.add(["problem", obstacle]) }
            if status.writer != nil {
                let later = status.allMembers == true ? ["and each member that joins"] : []
                table.add(["delegates", (status.delegates + later).joined(separator: ", ")])
                table.add(["kinds", status.kinds?.map(\.rawValue).joined(separator: ", ") ?? "all"])
                table.add(["until", status.until?.description ?? "no end"])
            }
            for path in ObjectKind.allCases.map(\.outline.path) {
                table.add([path, Wording.count(status.counts[path] ?? 0)])
            }
            for (name, number) in status.members.sorted(by: { $0.key < $1.key }) {
                table.add([name, "has change \(number)"])
            }
            try screen.answer(form, status, page: table.lines(withHeaders: false))
            return screen.outcome(unanswered: status.unanswered)
        }
    }

    struct Log: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the last changes, with their authors, reasons and old values.")
        private static let fieldsLongest = 80

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Option(name: .long, help: "Number of changes, up to 1000.") var limit = 50
        @Option(name: .long, help: "Only changes with a lower number.") var before: UInt64?

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let list = try client.get(
                Routes.objectChanges,
                query: [("limit", "\(limit)")] + (before.map { [("before", "\($0)")] } ?? []))
            var table = Table([
                ("NUMBER", .right), ("TIME", .left), ("BY", .left), ("CHANGE", .left), ("REASON", .left),
                ("FIELDS", .left),
            ])
            for row in list.changes {
                let more = row.count > 1 ? " and \(row.count - 1) more" : ""
                table.add([
                    "\(row.number)", "\(row.at)", Caller.displayName(of: row.by),
                    (row.objects.first ?? "") + more, row.reason, fields(of: row),
                ])
            }
            try screen.answer(
                form, list, rows: list.changes, brief: list.changes.map { "\($0.number)" },
                page: form.lines(table))
            return .ok
        }

        private func fields(of row: ChangeList.Row) -> String {
            let text = (row.fields ?? []).map { change in
                let name = row.count > 1 ? "\(change.object) \(change.field)" : change.field
                return change.old ?? change.new == nil
                    ? "\(name): secret" : "\(name): \(change.old ?? "-") -> \(change.new ?? "-")"
            }.joined(separator: "; ")
            return form.output == .wide || text.count <= Self.fieldsLongest
                ? text : text.prefix(Self.fieldsLongest) + "…"
        }
    }

    struct Usage: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Count the mail of each tenant by day (UTC).")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Option(name: .long, help: "Only this tenant.") var tenant: String?
        @Option(name: .long, help: "First day, such as 2026-01-01. Default: the first of this month.")
        var from: String?
        @Option(name: .long, help: "Last day. Default: today.") var to: String?
        @Flag(name: .long, help: "Print CSV.") var csv = false

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let query = [("tenant", tenant), ("from", from), ("to", to)].compactMap { name, value in
                value.map { (name, $0) }
            }
            let report = try client.get(Routes.usage, query: query)
            var table = Table(
                [("DAY", .left), ("TENANT", .left)] + report.columns.map { ($0.uppercased(), .right) })
            for row in report.rows {
                table.add([row.day, row.tenant] + report.columns.map { Wording.count(row.counts[$0] ?? 0) })
            }
            if csv {
                screen.put(Array(report.csv.utf8))
            } else {
                try screen.answer(form, report, rows: report.rows, page: form.lines(table))
            }
            return .ok
        }
    }

    struct Export: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print all objects, one JSON object per line.")

        @OptionGroup var node: NodeOptions
        @Option(name: .long, help: "Only this tenant.") var tenant: String?
        @Flag(
            name: .long, help: "Include password verifiers, private keys and secrets, as a backup needs them."
        )
        var secrets = false
        @Flag(name: .long, help: "Print the objects that this node had before a new writer replaced them.")
        var replaced = false
        @Option(help: "`all` adds the objects of the configuration, always without their secrets.")
        var origin = OriginChoice.stored

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let query =
                [("tenant", tenant ?? ""), ("secrets", "\(secrets)"), ("origin", origin.rawValue)]
                + (replaced ? [("replaced", "true")] : [])
            let (progress, ignored) = (ProgressLine(on: screen), ["version", "changedAt", "changedBy"])
            defer { progress.clear() }
            var (count, hasSecrets) = (0, false)
            for kind in ObjectKind.allCases {
                try ObjectAccess.pages(of: kind, query, client) { items in
                    let lines = try items.map { item in
                        let fields = item.fields.filter { !ignored.contains($0.key) }.merging([
                            "kind": .text(kind.rawValue)
                        ]) { $1 }
                        return try Screen.json(ObjectBody(fields), pretty: false) + "\n"
                    }
                    screen.put(Array(lines.joined().utf8))
                    count += items.count
                    hasSecrets =
                        hasSecrets || !items.isEmpty && kind.outline.fields.contains { $0.access == .secret }
                    if !screen.isTerminal { progress.show("\(Wording.count(count, "object")) exported") }
                }
            }
            if hasSecrets, !secrets {
                progress.clear()
                screen.warn(
                    "chappe: note: passwords, keys and secrets are left out; a backup needs --secrets")
            }
            return .ok
        }
    }

    struct DiscardReplaced: NodeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete the objects that `export --replaced` prints on this node.")

        @OptionGroup var node: NodeOptions
        @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let answer = try client.send(NoBody(), to: Routes.discardReplaced, query: [("reason", reason)])
            screen.say("\(Wording.count(answer.count, "replaced object")) deleted")
            return .ok
        }
    }
}
