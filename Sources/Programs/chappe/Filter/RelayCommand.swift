import AdminClient
import AdminProtocol
import ArgumentParser
import FilterService
import OpenRelays

/// `chappe relay …`
struct RelayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "relay", abstract: "Show the open relays that the filter has blocked, and the evidence.",
        discussion: "`chappe host release` ends a block. `chappe selftest open-relay` tests your own node.",
        subcommands: [RelayListCommand.self, RelayReportCommand.self])
}

/// `chappe relay ls`
struct RelayListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List the open relays of the last 7 days.",
        discussion:
            "STATE is for this node. `reported` means that another node blocks the host and this one does not."
    )

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let overview = try client.get(Routes.relays)
        var table = Table(["HOST", "STATE", "BY", "SINCE", "UNTIL", "EVIDENCE"].map { ($0, .left) })
        for relay in overview.relays {
            guard let first = relay.reports.first else { continue }
            let signs = first.signs.prefix(form.output == .wide ? .max : 1).map(\.text)
            table.add([
                relay.host, relay.state.rawValue, relay.reports.map(\.member).joined(separator: ","),
                Wording.age(of: first.blockedAt, now: screen.now),
                Wording.wait(until: relay.until, now: screen.now),
                signs.joined(separator: "; ") + (signs.count < first.signs.count ? "; …" : ""),
            ])
        }
        try screen.answer(
            form, overview, rows: overview.relays, brief: overview.relays.map(\.host), page: form.lines(table)
        )
        return .ok
    }
}

/// `chappe relay report HOST`
struct RelayReportCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Print the evidence against a host, as a letter to its operator.",
        discussion: "The report names no recipient and no spam trap.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    @Argument(help: "The IP address of the host.") var host: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let overview = try client.get(Routes.relays, query: [("host", host)])
        guard let relay = overview.relays.first else {
            throw Complaint(
                "\(Table.harmless(host)) was not blocked as an open relay in the last 7 days", .notFound)
        }
        try screen.answer(
            form, relay, brief: [relay.state.rawValue],
            page: relay.letter(contact: overview.contact).map(Table.harmless))
        return .ok
    }
}
