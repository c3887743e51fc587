import AdminProtocol
import MailValues
import SourceAddresses
import SourceWatch

/// Prints source addresses.
enum SourcePage {
    static func list(_ overview: SourceOverview, _ form: OutputOptions, now: Timestamp) -> [String] {
        guard !overview.addresses.isEmpty || !overview.lists.isEmpty else {
            return ["no source addresses are configured; see `outbound` in chappe.yaml"]
        }
        let counts = ["DELIVERED", "DEFERRED", "BOUNCED"]
        let titles =
            ["ADDRESS", "NODE", "POOLS", "STATE"] + counts + ["NOTE"]
            + (form.output == .wide ? ["EHLO", "VIA", "LOCAL"] : [])
        var table = Table(titles.map { ($0, counts.contains($0) ? .right : .left) })
        for row in overview.addresses {
            let today = row.sent.first?.recipients ?? SourceReport.Counts()
            let numbers = [today.delivered, today.deferred, today.bounced].map { Wording.count($0) }
            let cells = [row.address, row.node ?? "all", pools(row), state(row)] + numbers
            table.add(
                Array(
                    (cells + [note(row, now: now), row.helloName ?? "-", row.via ?? "-", row.local ?? "-"])
                        .prefix(titles.count)
                ))
        }
        guard !form.noHeaders else { return form.lines(table) }
        let lists = overview.lists.map { list in
            let when = list.checkedAt.map {
                "checked \(Wording.age(of: $0, now: now)) ago by \(list.member ?? "a former member")"
            }
            return "list \(list.name): \(when ?? "not checked yet")"
                + (list.problem.map { "; not counted: \($0)" } ?? "")
        }
        let domains = overview.domains.filter { $0.until == nil }.map {
            "domain \($0.subject): \(sentence($0, now: now))"
        }
        return form.lines(table) + (lists + domains).map(Table.harmless)
    }

    static func details(_ row: SourceRow, now: Timestamp) -> [String] {
        var table = Table([("", .left), ("", .left)])
        table.add(["address", "\(row.address)   \(state(row))"])
        table.add(["node", (row.node ?? "all") + (row.via.map { "   via \($0)" } ?? "")])
        if let local = row.local { table.add(["local", "\(local)   behind NAT"]) }
        if !row.missingOn.isEmpty {
            table.add(["missing", "not on any interface of \(row.missingOn.joined(separator: ", "))"])
        }
        if let name = row.helloName { table.add(["EHLO", name]) }
        table.add(["pools", pools(row)])
        for order in row.orders {
            let end = order.until.map { ", ends \(Wording.wait(until: $0, now: now))" } ?? ""
            table.add([
                "order",
                "\(order.text), by \(order.by) \(Wording.age(of: order.since, now: now)) ago\(end): \(order.reason)",
            ])
        }
        for listing in row.listings { table.add(["list", sentence(listing, now: now)]) }
        for refusal in row.refusals {
            let pause =
                refusal.until.timestamp > now
                ? "next try \(Wording.wait(until: refusal.until, now: now))" : "in use again"
            table.add([
                "blocked",
                "by \(refusal.provider) \(Wording.age(of: refusal.since, now: now)) ago, \(pause): \(refusal.reply)",
            ])
        }
        for day in row.sent {
            let counts = day.recipients
            table.add([
                "sent",
                "\(day.date)   \(Wording.count(counts.delivered)) delivered   \(Wording.count(counts.deferred)) deferred   "
                    + "\(Wording.count(counts.bounced)) bounced",
            ])
        }
        return table.lines(withHeaders: false)
    }

    private static func state(_ row: SourceRow) -> String {
        row.state == .returning ? "returning \(row.percent)%" : row.state.rawValue
    }

    private static func pools(_ row: SourceRow) -> String {
        let all = row.pools.sorted { $0.key < $1.key }.map {
            $0.value == 1 ? $0.key : "\($0.key):\($0.value)"
        }
        return all.isEmpty ? "-" : all.joined(separator: ",")
    }

    private static func note(_ row: SourceRow, now: Timestamp) -> String {
        var parts = row.listings.filter { $0.until == nil }.map {
            "in \($0.list) for \(Wording.age(of: $0.since, now: now))"
        }
        if !row.notFor.isEmpty {
            parts.append(
                "not for "
                    + (row.notFor.count > 3
                        ? "\(row.notFor.count) providers" : row.notFor.joined(separator: ", ")))
        }
        if !row.missingOn.isEmpty { parts.append("missing on \(row.missingOn.joined(separator: ", "))") }
        return parts.isEmpty ? "-" : parts.joined(separator: "; ")
    }

    private static func sentence(_ listing: ListingRow, now: Timestamp) -> String {
        let times = listing.count > 1 ? " (listing number \(listing.count))" : ""
        guard let until = listing.until else {
            let removal = listing.removal.map { "; to be removed, see \($0)" } ?? ""
            return "in \(listing.list) since \(listing.since)\(times): \(listing.text)\(removal)"
        }
        let why = listing.isDropped ? ", when the list stopped working" : ""
        return "was in \(listing.list) from \(listing.since) until \(until)\(why)\(times): \(listing.text)"
    }
}
