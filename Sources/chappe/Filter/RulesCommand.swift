import AdminClient
import ArgumentParser
import FilterPolicy
import FilterService

/// `chappe rules …`
struct RulesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rules", abstract: "Show the filter's findings, weights and thresholds.",
        subcommands: [RulesListCommand.self], defaultSubcommand: RulesListCommand.self)
}

struct RulesListCommand: NodeCommand {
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
            return try client.get(RuleListing.resource) as RuleListing
        } catch {
            guard case .unreachable(let path, let reason) = error, node.socket == nil else { throw error }
            screen.warn(
                "chappe: no node answers at \(path) (\(reason)); showing the configuration without hits")
            return nil
        }
    }
}
