import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects
import Figures

/// `chappe figures`
struct FiguresCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "figures",
        abstract: "Show statistics of outgoing mail: sent, deferred, bounced, complaints and replies.",
        discussion: """
            The counts are recipients, of all nodes, and days are in UTC. For example:

              chappe figures --tenant acme --provider google
            """)

    private static let bars = Array("▁▂▃▄▅▆▇█")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Option(name: .long, help: "Only this tenant.") var tenant: String?
    @Option(name: .long, help: "Only this mailing.") var mailing: String?
    @Option(name: .long, help: "Only this provider, such as google, microsoft or yahoo.") var provider:
        String?
    @Option(name: .long, help: "Only this pool.") var pool: String?
    @Option(name: .long, help: "Only this source address.") var address: String?
    @Option(name: .long, help: "One row for each of these.") var by = FigureQuery.Dimension.provider
    @Option(name: .long, help: "First day, such as 2026-01-01. Default: the last day.") var from: String?
    @Option(name: .long, help: "Last day. Default: today.") var to: String?
    @Option(name: .long, help: "Number of rows. One more row has the sum of the rest.") var limit = 50

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let query: [(String, String?)] = [
            ("tenant", tenant), ("mailing", mailing), ("provider", provider), ("pool", pool),
            ("address", address), ("by", by.rawValue), ("from", from), ("to", to), ("limit", "\(limit)"),
        ]
        let report = try client.longRunning.get(
            Routes.figures, query: query.compactMap { name, value in value.map { (name, $0) } })
        // A removed tenant keeps its figures. Without any, an unknown name is an error.
        if report.groups.isEmpty, let tenant, !tenant.isEmpty, tenant != FigureQuery.none {
            _ = try client.get(ObjectKind.tenant.reading, tenant)
        }
        try screen.answer(
            form, report, rows: report.groups, brief: report.groups.map { Table.harmless($0.name) },
            page: page(report))
        return .ok
    }

    private func page(_ report: FigureReport) -> [String] {
        guard !report.groups.isEmpty else {
            let hint = provider == nil ? "" : "; without --provider, the command lists the providers' names"
            return ["no such mail since \(report.start.description.prefix(10))\(hint)"]
        }
        let titles = [
            "SENT", "DEFERRED", "BOUNCED", "BOUNCE RATE", "COMPLAINTS", "COMPLAINT RATE", "MEAN TIME",
            "95% WITHIN",
        ]
        var table = Table([(by.rawValue.uppercased(), .left)] + titles.map { ($0, .right) })
        for group in report.groups {
            let owner = group.tenant.flatMap { $0.isEmpty ? nil : "\($0): " } ?? ""
            let name = group.name.isEmpty ? FigureQuery.none : group.name
            table.add([owner + name] + cells(group.figures, report))
        }
        guard !form.noHeaders else { return form.lines(table) }
        if report.groups.count > 1 { table.add(["total"] + cells(report.total, report)) }
        var replies = Table([("DEFERRED", .right), ("BOUNCED", .right), ("REPLY", .left)])
        for reply in report.replies.prefix(form.output == .wide ? .max : 5) {
            replies.add([Wording.count(reply.deferred), Wording.count(reply.bounced), reply.text])
        }
        return form.lines(table) + plots(report) + (report.replies.isEmpty ? [] : [""] + form.lines(replies))
    }

    private func cells(_ figures: FigureReport.Figures, _ report: FigureReport) -> [String] {
        func share(_ percent: Double?) -> String { percent.map { Percentage($0).description } ?? "-" }
        let mean = figures.meanSecondsToDelivery.map {
            $0 < 10 ? "\(($0 * 10).rounded() / 10)s" : Wording.span(seconds: Int64($0))
        }
        var sum = 0
        let bound = zip(report.delayBoundsSeconds, figures.delays).first { _, count in
            sum += count
            return Double(sum) >= 0.95 * Double(figures.sent)
        }
        return [
            Wording.count(figures.sent), Wording.count(figures.deferred), Wording.count(figures.bounced),
            share(figures.bouncePercent), Wording.count(figures.complaints), share(figures.complaintPercent),
            mean ?? "-", mean == nil ? "-" : bound.map { Span(seconds: $0.0).description } ?? "longer",
        ]
    }

    private func plots(_ report: FigureReport) -> [String] {
        let series: [(String, KeyPath<FigureReport.Figures, Int>)] = [
            ("sent", \.sent), ("deferred", \.deferred), ("bounced", \.bounced), ("complaints", \.complaints),
        ]
        var table = Table([("", .left), ("", .left), ("", .left)])
        for (name, field) in series {
            let values = report.steps.map { $0[keyPath: field] }
            guard let peak = values.max(), peak > 0 else { continue }
            let bars = values.map { $0 == 0 ? "." : Self.bars[Int(Double($0) / Double(peak) * 7)] }
            table.add([name, String(bars), "peak \(Wording.count(peak))"])
        }
        let step = report.stepSeconds == 3600 ? "hour" : "day"
        return ["", "each \(step) from \(report.start.description.prefix(10)) (UTC):"]
            + table.lines(withHeaders: false)
    }
}

extension FigureQuery.Dimension: ExpressibleByArgument {}
