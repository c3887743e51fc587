import AdminClient
import AdminProtocol
import ArgumentParser
import BounceService
import Bounces
import SmallFiles

/// `chappe suppress …`
struct SuppressCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "suppress", abstract: "Show and change the addresses that get no outgoing mail.",
        discussion: "All nodes share the list. It needs `bounces.suppress: true`; see runbooks/bounces.md.",
        subcommands: [List.self, Show.self, Add.self, Remove.self])

    struct List: ReportingCommand {
        enum Cause: String, ExpressibleByArgument, CaseIterable { case bounce, complaint, manual }

        static let configuration = CommandConfiguration(
            commandName: "ls",
            abstract: "List suppressed addresses. To export them, use --all with -q or -o jsonl.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var list: SuppressionListOption
        @Argument(help: .addresses("address")) var pattern = "*"
        @Option(help: "Only entries with this reason.") var reason: Cause?
        @Flag(help: "Show all entries instead of \(AdminAPI.pageLimitDefault).") var all = false

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            var found = SuppressionPage()
            let limit = all ? Int.max : AdminAPI.pageLimitDefault
            repeat {
                let query = [
                    ("match", pattern), ("cursor", found.next ?? "0"),
                    ("limit", "\(limit - found.rows.count)"),
                ]
                let page = try client.get(
                    Routes.suppressions,
                    query: query + list.query + (reason.map { [("reason", $0.rawValue)] } ?? []))
                found.rows += page.rows
                found.next = page.next
            } while found.next != nil && found.rows.count < limit
            found.rows.sort { $0.address < $1.address }
            try screen.answer(
                form, found, rows: found.rows, brief: found.rows.map(\.address),
                page: found.rows.isEmpty ? ["No entry was found."] : form.lines(table(found.rows)))
            if found.next != nil { screen.warn("chappe: there may be more entries; --all shows them") }
            return .ok
        }

        private func table(_ rows: [SuppressionRow]) -> Table {
            var table = Table(["ADDRESS", "REASON", "STOPS", "SINCE", "EXPIRES", "NOTE"].map { ($0, .left) })
            for row in rows {
                let days = [row.since, row.expires].map { String($0?.description.prefix(10) ?? "never") }
                table.add(
                    [row.address, row.reason.rawValue, (row.scope ?? .all).rawValue] + days + [row.note])
            }
            return table
        }
    }

    struct Show: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show why an address is suppressed. Exits with 1 if it is not.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var list: SuppressionListOption
        @Argument(help: "A mail address.") var address: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let row = try client.get(Routes.suppression, query: [("address", address)] + list.query)
            let lines = [
                "address  \(row.address)", "reason   \(row.reason.rawValue): \(row.note)",
                "stops    \(row.scope == .bulk ? "all but transactional mail" : "all mail")",
                "since    \(row.since)",
                "expires  \(row.expires?.description ?? "never")",
                row.reason == .manual
                    ? "by       \(Caller.displayName(of: row.origin))" : "message  \(row.origin)",
            ]
            try screen.answer(form, row, brief: [row.reason.rawValue], page: lines.map(Table.harmless))
            return .ok
        }
    }

    struct Add: ReportingCommand {
        static let configuration = CommandConfiguration(abstract: "Suppress addresses on all nodes.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var addresses: SuppressedAddresses
        @Option(help: "Reason, stored with each entry.") var reason: String
        @Option(name: .customLong("for"), help: "How long the entries apply: 2h, 7d. Default: until removed.")
        var lifetime: Span?

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let change = SuppressionChange(addresses: [], reason: reason, seconds: lifetime?.seconds)
            return try addresses.send(
                change, to: Routes.suppress, "Suppressed", form, with: client, on: screen)
        }
    }

    struct Remove: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Allow mail to addresses again, on all nodes.", aliases: ["rm"])

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var addresses: SuppressedAddresses
        @Option(help: "Reason, recorded in the event log.") var reason = "removed by an operator"

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let change = SuppressionChange(addresses: [], reason: reason)
            return try addresses.send(
                change, to: Routes.unsuppress, "Removed", form, with: client, on: screen)
        }
    }
}

struct SuppressionListOption: ParsableArguments {
    @Option(help: "Use the list of this tenant. Default: the provider's list.") var tenant: String?

    var query: [(String, String)] { tenant.map { [("tenant", $0)] } ?? [] }
}

struct SuppressedAddresses: ParsableArguments {
    @OptionGroup var list: SuppressionListOption
    @Argument(help: ArgumentHelp("Mail addresses.", valueName: "address")) var addresses: [String] = []
    @Option(help: "A file with one address per line, or a CSV file; - is standard input.") var file: String?

    func validate() throws {
        if addresses.isEmpty, file == nil { throw ValidationError("give an address, or --file") }
    }

    func send(
        _ change: SuppressionChange, to route: AdminRoute<SuppressionChange, SuppressionChangeAnswer>,
        _ verb: String, _ form: OutputOptions,
        with client: AdminClient, on screen: Screen
    ) throws -> Outcome {
        let (batches, isComplete) = try batches(on: screen)
        var (change, total) = (change, SuppressionChangeAnswer())
        change.tenant = list.tenant
        for batch in batches {
            change.addresses = batch
            let answer = try client.send(change, to: route)
            total.changed += answer.changed
            total.unchanged += answer.unchanged
            total.unconfirmed = Set(total.unconfirmed + answer.unconfirmed).sorted()
        }
        let absent = total.unchanged > 0 ? " Not on the list: \(Wording.count(total.unchanged))." : ""
        try screen.answer(form, total, page: ["\(verb): \(Wording.count(total.changed)).\(absent)"])
        for name in total.unconfirmed {
            screen.warn(
                "chappe: \(name) has not confirmed; it gets the change as soon as it is reachable and has `bounces.suppress` on"
            )
        }
        return isComplete && total.unconfirmed.isEmpty && total.unchanged == 0 ? .ok : .partial
    }

    private func batches(on screen: Screen) throws -> (batches: [[String]], isComplete: Bool) {
        let given = try addresses.map { text in
            guard let address = AddressFile.address(text) else {
                throw Complaint(
                    "\"\(Table.harmless(text))\" is not a mail address; for a file, use --file", .usage)
            }
            return address
        }
        let read = try file.map { try AddressFile(path: $0, on: screen) }
        var (batches, octets, seen) = ([[String]](), Int.max, Set<String>())
        for address in (given + (read?.addresses ?? [])).lazy.map(\.description)
        where seen.insert(address).inserted {
            if octets >= SuppressionChange.octetsMost {
                batches.append([])
                octets = 0
            }
            batches[batches.count - 1].append(address)
            octets += address.utf8.count + 3
        }
        return (batches, read?.badLines.isEmpty ?? true)
    }
}
