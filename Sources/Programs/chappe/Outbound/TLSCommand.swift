import AdminClient
import AdminProtocol
import ArgumentParser
import TLSPolicies
import TransportSecurity

/// `chappe tls …`
struct TLSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tls",
        abstract: "Show the DANE and MTA-STS policies of recipient domains, and the TLS reports.",
        subcommands: [Check.self, List.self, Report.self])

    struct Check: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show which hosts may get a domain's mail, and how each is verified.",
            discussion: """
                It uses DNS and the domain's web server, and does not connect to the mail hosts. Exits with 1 if a \
                host is skipped or a policy cannot be downloaded, and with 2 if no host is left.
                """)

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "A recipient domain or address.") var domain: String

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let security = try client.get(Routes.checkTLS, query: [("domain", domain)])
            try screen.answer(
                form, security, rows: security.hosts, brief: security.hosts.map(\.name), page: page(security))
            guard security.obstacle == nil else { return .refused }
            return security.policyProblem != nil || security.hosts.contains { $0.tls == "skipped" }
                ? .partial : .ok
        }

        private func page(_ security: DomainSecurity) -> [String] {
            var table = Table([("HOST", .left), ("TLS", .left), ("DETAIL", .left)])
            for host in security.hosts {
                table.add([host.name, host.tls, host.details.first ?? ""])
                for detail in host.details.dropFirst() { table.add(["", "", detail]) }
            }
            let notes = [
                security.policy.map { "MTA-STS policy: " + $0.lines.dropFirst().joined(separator: "; ") },
                security.policyProblem.map { "The announced MTA-STS policy cannot be downloaded: \($0)" },
                security.obstacle.map { "No host can get mail now: \($0)" },
            ]
            return (security.hosts.isEmpty ? [] : form.lines(table))
                + notes.compactMap { $0.map(Table.harmless) }
        }
    }

    struct List: ReportingCommand {
        static let configuration = CommandConfiguration(
            commandName: "ls", abstract: "Show the MTA-STS policies that this node has cached.")

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let list = try client.get(Routes.tlsPolicies)
            var table = Table([
                ("DOMAIN", .left), ("MODE", .left), ("EXPIRES", .left), ("MX", .left), ("PROBLEM", .left),
            ])
            for row in list.rows {
                let hosts = row.policy.mx.joined(separator: ", ")
                table.add([row.domain, row.policy.mode.rawValue, row.expires, hosts, row.problem ?? ""])
            }
            try screen.answer(
                form, list, rows: list.rows, brief: list.rows.map(\.domain),
                page: list.rows.isEmpty ? ["No MTA-STS policy is cached."] : form.lines(table))
            return .ok
        }
    }

    struct Report: ReportingCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the TLS reports that this node has not sent yet, or send them now.",
            discussion:
                "The node sends each report by itself between 00:00 and 04:00 UTC. `-o json` shows the whole text."
        )

        @OptionGroup var node: NodeOptions
        @OptionGroup var form: OutputOptions
        @Argument(help: "Only the reports for this domain.") var domain: String?
        @Flag(help: "Send them now. Later sessions begin a new report.") var send = false

        func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
            let query = domain.map { [("domain", $0)] } ?? []
            let list: TLSRows<ReportRow> =
                try send
                ? client.longRunning.send(NoBody(), to: Routes.sendTLSReports, query: query)
                : client.get(Routes.tlsReports, query: query)
            try screen.answer(
                form, list, rows: list.rows, brief: list.rows.map(\.domain),
                page: list.rows.isEmpty ? ["No report is waiting."] : form.lines(table(list.rows)))
            return list.rows.contains { $0.problem != nil } ? .partial : .ok
        }

        private func table(_ rows: [ReportRow]) -> Table {
            var table = Table([
                ("DOMAIN", .left), ("DAY", .left), ("SUCCESSFUL", .right), ("FAILED", .right),
                (send ? "SENT TO" : "FAILURES", .left),
            ])
            for row in rows {
                let kinds = Set(row.report.sections.flatMap(\.failures).map(\.kind.rawValue)).sorted()
                let last = send ? row.sentTo + (row.problem.map { ["failed: \($0)"] } ?? []) : kinds
                table.add([
                    row.domain, String(row.report.range.start.prefix(10)), "\(row.report.successCount)",
                    "\(row.report.failureCount)", last.joined(separator: ", "),
                ])
            }
            return table
        }
    }
}
