import AdminClient
import AdminProtocol
import ArgumentParser
import BlockLists
import FilterService

/// `chappe lists …`
struct ListsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lists", abstract: "Show the filter's DNS lists and local lists, and search them.",
        subcommands: [ListsListCommand.self, ListsCheckCommand.self])
}

/// `chappe lists ls`
struct ListsListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "Show each list with its health and its use.",
        discussion: """
            An untested or failing DNS list adds no points. USE is the cluster's queries since 00:00 UTC, or the \
            size of a local list. UPDATED is the last health test or the last change of the file. `-o wide` adds \
            the terms of use.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let overview = try client.get(Routes.lists)
        let titles =
            ["NAME", "TYPE", "MODE", "STATE", "USE", "UPDATED", "PROBLEM"]
            + (form.output == .wide ? ["SOURCE", "TERMS"] : [])
        var table = Table(titles.map { ($0, .left) })
        for row in overview.lists {
            let updated = row.updatedAt.map {
                "\(Wording.age(of: $0, now: screen.now)) ago on \(row.member ?? "?")"
            }
            let cells: [String?] = [
                row.name, row.type, row.mode, row.state == .off ? nil : row.state.rawValue, Self.use(of: row),
                updated, row.problem, row.source, row.terms,
            ]
            table.add(cells.prefix(titles.count).map { $0 ?? "-" })
        }
        try screen.answer(
            form, overview, rows: overview.lists, brief: overview.lists.map(\.name),
            page: overview.lists.isEmpty ? ["no lists are in use; see `filter.mode`"] : form.lines(table))
        return .ok
    }

    private static func use(of row: ListRow) -> String? {
        if let entries = row.entries { return entries == 1 ? "1 entry" : "\(Wording.count(entries)) entries" }
        let limit = row.dailyLimit.map { " of \(Wording.count($0))" } ?? ""
        return row.queriesToday.map { "\(Wording.count($0))\(limit) queries" }
    }
}

/// `chappe lists check SUBJECT`
struct ListsCheckCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Look up a host, domain, mail address or file hash in all lists.",
        discussion: "Exits with 1 if a block list contains the subject, or if a list could not be checked.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Argument(help: "An IP address, a domain, a mail address, or the SHA-256 of a file.") var subject: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let overview = try client.get(Routes.checkLists, query: [("subject", subject)])
        var table = Table([("LIST", .left), ("RESULT", .left), ("FINDING", .left), ("DETAIL", .left)])
        for row in overview.lists {
            for match in row.matches ?? [] { table.add([row.name, "listed", match.finding, match.meaning]) }
            if row.matches?.isEmpty == true { table.add([row.name, "not listed", "-", "-"]) }
            if row.matches == nil { table.add([row.name, "not checked", "-", row.problem ?? "-"]) }
        }
        try screen.answer(
            form, overview, rows: overview.lists,
            brief: overview.lists.flatMap { $0.matches ?? [] }.map(\.finding),
            page: overview.lists.isEmpty ? ["no list of this type is in use"] : form.lines(table))
        return overview.lists.allSatisfy { $0.matches?.contains { $0.weight > 0 } == false } ? .ok : .partial
    }
}
