import AdminClient
import AdminProtocol
import ArgumentParser
import Pacing

/// `chappe dest …`
struct DestinationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dest",
        abstract: "Show how fast this node sends to each provider, and which limit applies.",
        subcommands: [List.self, Show.self, Resume.self])

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls",
            abstract: "Show each source address and tenant at each provider that is in use.",
            discussion:
                "READY counts the deliveries that are due. Mail that waits for over a minute is in `chappe queue ls`."
        )

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @OptionGroup var owner: TenantOption

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            var overview = try client.get(Routes.destinations)
            if let tenant = owner.tenant {
                overview.rows.removeAll { PaceKey.Origin($0.source) != .tenant(tenant) }
            }
            var table = Table([
                ("PROVIDER", .left), ("SOURCE", .left), ("CONNECTIONS", .right), ("READY", .right),
                ("MESSAGES", .left),
                ("WAITS FOR", .left),
            ])
            for row in overview.rows {
                table.add([
                    row.provider, row.source, row.connectionText, "\(row.ready)", row.rateText,
                    row.waitsFor ?? "",
                ])
            }
            try screen.answer(
                form, overview, rows: overview.rows, brief: Set(overview.rows.map(\.provider)).sorted(),
                page: overview.rows.isEmpty
                    ? ["No connection is open, and no limit is in use."] : form.lines(table))
            return .ok
        }
    }

    struct Show: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the limits at one provider, and the replies that have lowered them.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "A provider from `chappe dest ls`.") var provider: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let overview = try client.get(Routes.destinations, query: [("provider", provider)])
            guard !overview.rows.isEmpty else {
                throw Complaint(
                    "no connection to \(provider) is open, and no limit is in use; see `chappe dest ls`",
                    .notFound)
            }
            try screen.answer(
                form, overview, rows: overview.rows, brief: overview.rows.map(\.source),
                page: Array(overview.rows.map(page).joined(separator: [""])))
            return .ok
        }

        private func page(_ row: PaceRow) -> [String] {
            let lines: [(name: String, value: String?)] =
                [
                    ("source", row.source), ("connections", row.connectionText), ("ready", "\(row.ready)"),
                    ("messages", row.rates.isEmpty ? nil : row.rateText),
                    ("per connection", row.messagesPerConnection.map { "at most \($0) messages" }),
                    ("warm-up", row.warmUpText), ("waits for", row.waitsFor),
                    ("shared with", row.sharedWith?.joined(separator: ", ")),
                ] + row.rules.map { ("rule", "\($0.name) until \($0.until), after \"\($0.reply)\"") }
            var table = Table([("", .left), ("", .left)])
            for case (let name, let value?) in lines { table.add([name, value]) }
            return table.lines(withHeaders: false)
        }
    }

    struct Resume: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "End the pauses and lower limits that rules have set for a provider on this node.",
            discussion:
                "After a change of members, it also lets this node use its new share of the rates at once.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "A provider from `chappe dest ls`.") var provider: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let overview = try client.send(
                NoBody(), to: Routes.resumeDestination, query: [("provider", provider)])
            guard let count = overview.endedRules, count > 0 else {
                throw Complaint("no rule is in force for \(provider); see `chappe dest ls`", .notFound)
            }
            try screen.answer(
                form, overview,
                page: ["Ended \(Wording.count(count, "rule")). The waiting mail is tried now."])
            return .ok
        }
    }
}

extension PaceRow {
    fileprivate var connectionText: String { "\(connections)" + (connectionLimit.map { " of \($0)" } ?? "") }
    fileprivate var warmUpText: String? {
        (warmUp == nil ? warmUpDay : clusterWarmUpDay).map {
            "day \($0)" + (warmUp.map { ", \($0.count) of \($0.rate) on all nodes" } ?? "")
        }
    }
    fileprivate var rateText: String { rates.map { "\($0.count) of \($0.rate)" }.joined(separator: ", ") }
}
