import AdminClient
import AdminProtocol
import ArgumentParser
import Campaigns
import MailValues

/// `chappe campaign …`
struct CampaignCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "campaign",
        abstract: "List, block and unblock spam campaigns on all nodes.",
        discussion: """
            A campaign is a group of messages that share a fingerprint: a hash of the text or of an attachment. \
            The `verdicts` setting of each listener decides whether such messages are held or refused. Fingerprints of \
            similar text, links, structure and files only cause a hold. See runbooks/campaigns.md.
            """,
        subcommands: [
            CampaignListCommand.self, CampaignShowCommand.self, CampaignAddCommand.self,
            CampaignRevokeCommand.self, CampaignDropCommand.self,
        ])
}

/// `chappe verdict …`: the released name. An alias would be missing from `--experimental-dump-help` as a command.
struct VerdictCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verdict", abstract: "Older name of `chappe campaign`.", shouldDisplay: false,
        subcommands: CampaignCommand.configuration.subcommands)
}

/// `chappe campaign ls`
struct CampaignListCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List the known campaigns and this node's action for each.",
        discussion: """
            ACTION is `hold` if only one other member reported the campaign. It is `block` (`act` in JSON) if \
            an operator, this node or two members did. Listeners with `verdicts: reject` refuse only blocked \
            campaigns.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let list = try client.get(Routes.campaigns)
        try screen.answer(
            form, list, rows: list.verdicts, brief: list.verdicts.map(\.fingerprint),
            page: form.lines(CampaignPage.table(list.verdicts, wide: form.output == .wide, now: screen.now))
                + list.revokedOrigins.map(CampaignPage.revoked))
        return .ok
    }
}

/// `chappe campaign show FINGERPRINT`
struct CampaignShowCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show which members reported a campaign, and the operator's orders about it.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "Fingerprint, or a unique prefix of it.") var fingerprint: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let row = try CampaignSearch.row(fingerprint, client)
        guard let row else { throw Complaint("unknown fingerprint: see `chappe campaign ls`", .notFound) }
        try screen.answer(
            form, row, brief: [row.consequence.rawValue], page: CampaignPage.lines(row, now: screen.now))
        return .ok
    }
}

/// Finds a campaign by its fingerprint or a unique prefix.
enum CampaignSearch {
    /// - Parameter countsHeld: if false, `heldMessages` may be 0, and the answer comes sooner.
    static func row(_ text: String, _ client: AdminClient, countsHeld: Bool = true) throws -> VerdictRow? {
        let wanted = text.lowercased()
        // An older node lacks the quick route.
        let quick: VerdictList? = countsHeld ? nil : try? client.get(Routes.campaignReports)
        if Fingerprint(wanted) != nil {
            let list: VerdictList =
                try quick ?? client.get(Routes.campaigns, query: [("fingerprint", wanted)])
            return list.verdicts.first { $0.fingerprint == wanted }
        }
        let rows = try (quick ?? client.get(Routes.campaigns)).verdicts.filter {
            $0.fingerprint.hasPrefix(wanted)
                || $0.fingerprint.drop { $0 != ":" }.dropFirst().hasPrefix(wanted)
        }
        guard rows.count < 2 else {
            throw Complaint(
                "\(Wording.count(rows.count, "fingerprint")) begin with \(Table.harmless(text)): give more digits, from `chappe campaign ls -o wide`",
                .usage)
        }
        return rows.first
    }
}

enum CampaignPage {
    static func table(_ rows: [VerdictRow], wide: Bool, now: Timestamp) -> Table {
        var table = Table([
            ("FINGERPRINT", .left), ("ACTION", .left), ("HELD", .right), ("RECEIVED", .right),
            ("FIRST", .right),
            ("BY", .left), ("UNTIL", .left), ("REASON", .left),
        ])
        let digits = digitsNeeded(rows.map(\.fingerprint))
        for row in rows {
            let order = row.revocation ?? row.order
            table.add([
                wide ? row.fingerprint : brief(row.fingerprint, digits: digits),
                row.consequence == .none ? "-" : action(row), Wording.count(row.heldMessages),
                Wording.count(row.seen), row.first.map { Wording.age(of: $0, now: now) } ?? "-",
                row.revocation.map { "revoked by \(OrderAuthor.person($0.by))" }
                    ?? OrderAuthor.by(row.order, lifted: "withdrawn", origins: row.origins.map(\.name)),
                Wording.wait(until: order?.expires, now: now),
                order?.reason ?? (row.origins.isEmpty ? "no longer reported" : ""),
            ])
        }
        return table
    }

    /// JSON and `--quiet` keep the released value `act`.
    private static func action(_ row: VerdictRow) -> String {
        row.consequence == .act ? "block" : row.consequence.rawValue
    }

    /// Twelve, or more if that is needed to tell the fingerprints apart. Those of similar texts often begin alike.
    static func digitsNeeded(_ fingerprints: [String]) -> Int {
        let sorted = fingerprints.sorted()
        return zip(sorted, sorted.dropFirst()).reduce(12) { digits, pair in
            let shared = zip(pair.0, pair.1).prefix { $0 == $1 }
            return max(digits, shared.drop { $0.0 != ":" }.count)
        }
    }

    private static func brief(_ fingerprint: String, digits: Int) -> String {
        guard let colon = fingerprint.firstIndex(of: ":") else { return fingerprint }
        return String(fingerprint[...colon]) + fingerprint[fingerprint.index(after: colon)...].prefix(digits)
    }

    static func revoked(_ origin: VerdictList.RevokedOrigin) -> String {
        Table.harmless(
            "all campaigns from \(origin.name) are revoked by \(origin.order.by): \(origin.order.reason)")
    }

    static func lines(_ row: VerdictRow, now: Timestamp) -> [String] {
        var lines = [
            row.fingerprint,
            "action: \(action(row)); "
                + "\(Wording.count(row.heldMessages, "message")) held here; received \(Wording.count(row.seen)) times"
                + (row.first.map { ", first \(Wording.age(of: $0, now: now)) ago" } ?? ""),
        ]
        for origin in row.origins {
            lines.append("  reported by \(origin.name) (\(origin.incarnation).\(origin.counter))")
        }
        if let order = row.order {
            lines.append(words(order, order.isLifted ? "withdrawn" : "ordered", now))
        }
        if let order = row.revocation { lines.append(words(order, "revoked", now)) }
        return lines.map(Table.harmless)
    }

    private static func words(_ order: OrderRow, _ verb: String, _ now: Timestamp) -> String {
        let end = order.expires.map { ", expires \(Wording.wait(until: $0, now: now))" } ?? ""
        return "  \(verb) by \(OrderAuthor.person(order.by)): \(order.reason)\(end)"
    }
}
