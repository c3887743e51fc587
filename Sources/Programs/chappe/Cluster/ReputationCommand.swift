import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe reputation …`
struct ReputationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reputation",
        abstract: "Show the reputation of networks, sender domains and accounts.",
        subcommands: [ReputationShowCommand.self])
}

/// `chappe reputation show SUBJECT`
struct ReputationShowCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the reputation of a sender, with each member's counters.",
        discussion: """
            SCORE ranges from -1 (bad) to 1 (good). CONFIDENCE ranges from 0 (no data) to 1 (much data). \
            Counters decay with a half-life of one day.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Argument(
        help: ArgumentHelp(
            "An IP address, a network, a sender domain, `signer DOMAIN` (the d= domain of a DKIM signature; not counted yet) or `account NAME`.",
            valueName: "subject"))
    var words: [String]

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let report = try client.get(Routes.reputation, query: [("subject", words.joined(separator: " "))])
        try screen.answer(
            form, report, rows: report.rows, brief: report.rows.map(\.consequence.rawValue),
            page: page(report))
        return .ok
    }

    private func page(_ report: ReputationReport) -> [String] {
        guard !report.rows.isEmpty else { return ["no reputation data for this subject"] }
        var table = Table([
            ("SUBJECT", .left), ("SCORE", .right), ("CONFIDENCE", .right), ("ACTION", .left),
            ("MEMBER", .left),
            ("COUNTED", .left),
        ])
        for row in report.rows {
            table.add([
                row.subject, Self.decimal(row.score, places: 2), Self.decimal(row.sureness, places: 2),
                row.consequence == .none ? "-" : row.consequence.rawValue, "\(row.witnesses) in all", "",
            ])
            for word in row.words {
                let counters = word.counters.sorted { $0.key < $1.key }
                    .map { "\($0.key) \(Self.decimal($0.value, places: 1))" }
                table.add(["", "", "", "", word.name, counters.joined(separator: "  ")])
            }
        }
        return form.lines(table)
    }

    /// `-0.82`, or `?` if the value is out of range.
    static func decimal(_ value: Double, places: Int) -> String {
        let scale = places == 1 ? 10 : 100
        guard value.isFinite, let scaled = Int(exactly: (value * Double(scale)).rounded()) else { return "?" }
        let rest = String(scaled.magnitude % scale.magnitude)
        let padding = String(repeating: "0", count: places - rest.count)
        return "\(scaled < 0 ? "-" : "")\(Wording.count(Int(scaled.magnitude) / scale)).\(padding)\(rest)"
    }
}
