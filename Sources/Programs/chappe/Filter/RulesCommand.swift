import AdminClient
import AdminProtocol
import ArgumentParser
import FilterPolicy
import FilterService

/// `chappe rules …`
struct RulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rules", abstract: "Show the filter's findings, weights and thresholds.",
        subcommands: [RulesListCommand.self, RulesTopCommand.self], defaultSubcommand: RulesListCommand.self)
}

struct RulesListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List all findings with their weight, mode and hits.",
        discussion: """
            With --config, or if no node is running, it reads the configuration file and shows no hits. To change \
            a weight or mode, use filter.findings in that file.
            """, aliases: ["list"])

    @Argument(help: "Only names that begin with this.") var prefix: String?
    @OptionGroup var source: FilterSource
    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        var listing = try running(client, on: screen) ?? source.filter(offline: true, on: screen).listing
        listing.rules.removeAll { !$0.name.hasPrefix(prefix ?? "") }
        var table = Table([
            ("NAME", .left), ("WEIGHT", .right), ("MODE", .left), ("HITS", .right), ("DESCRIPTION", .left),
        ])
        for rule in listing.rules {
            let cause = form.output == .wide ? " (cause: \(rule.cause))" : ""
            table.add([
                rule.name, Points.text(rule.weight), rule.mode, rule.hits.map { Wording.count($0) } ?? "-",
                rule.summary + cause,
            ])
        }
        try screen.answer(
            form, listing, rows: listing.rules, brief: listing.rules.map(\.name),
            page: form.lines(table) + (form.noHeaders ? [] : [""] + listing.summary))
        return listing.rules.isEmpty ? .notFound : .ok
    }

    private func running(_ client: AdminClient, on screen: Screen) throws -> RuleListing? {
        guard source.config == nil else { return nil }
        do {
            return try client.get(Routes.rules)
        } catch {
            guard case .unreachable(let path, let reason) = error, node.socket == nil else { throw error }
            screen.warn(
                "chappe: no node answers at \(path) (\(reason)); showing the configuration without hits")
            return nil
        }
    }
}

struct RulesTopCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "top",
        abstract: "Show each finding's hits on all nodes, and how many of those messages were good.",
        discussion: """
            A message counts as good if it was released from the quarantine, answered, or let through by an allow \
            entry. If a finding with positive points has a large share of good mail, lower it in filter.findings.
            """)

    enum Order: String, ExpressibleByArgument, CaseIterable { case hits, mistakes }

    @Option(help: "Sort by hits, or by good messages that got points from the finding.") var by = Order.hits
    @Option(help: "List at most this many; 0 lists all.") var limit = 30
    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    private struct Row: Encodable {
        var name: String
        var weight: Double?
        var hits: Int
        var released: Int
        var answered: Int
        var allowed: Int

        var good: Int { released + answered + allowed }
    }

    private struct Answer: Encodable {
        var schema = AdminAPI.schema
        var since: Moment
        var messages: Int
        var rules: [Row]
        var unanswered: [String: String]
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let (outcomes, listing): (RuleOutcomes, RuleListing) = try (
            client.get(Routes.ruleOutcomes), client.get(Routes.rules)
        )
        let weights = Dictionary(listing.rules.map { ($0.name, $0.weight) }) { $1 }
        func rank(_ row: Row) -> Int { by == .hits ? row.hits : row.weight ?? 0 > 0 ? row.good : 0 }
        let all = outcomes.rules.map {
            Row(
                name: $0, weight: weights[$0], hits: $1.hits, released: $1.released, answered: $1.answered,
                allowed: $1.allowed)
        }
        let rows = Array(
            all.sorted { (rank($1), $1.hits, $0.name) < (rank($0), $0.hits, $1.name) }.prefix(
                limit > 0 ? limit : .max))
        var table = Table(
            [("NAME", .left)]
                + ["WEIGHT", "HITS", "RELEASED", "ANSWERED", "ALLOWED", "GOOD"].map { ($0, .right) })
        for row in rows {
            let counts = [row.hits, row.released, row.answered, row.allowed].map { Wording.count($0) }
            table.add(
                [row.name, row.weight.map(Points.text) ?? "-"] + counts + [
                    "\(min(100, row.good * 100 / max(row.hits, 1)))%"
                ])
        }
        try screen.answer(
            form,
            Answer(
                since: outcomes.since, messages: outcomes.messages, rules: rows,
                unanswered: outcomes.unanswered), rows: rows,
            brief: rows.map(\.name),
            page: form.lines(table)
                + (form.noHeaders
                    ? [] : ["", "\(Wording.count(outcomes.messages, "message")) since \(outcomes.since)."]))
        return screen.outcome(unanswered: outcomes.unanswered)
    }
}
