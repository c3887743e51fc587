import AdminClient
import AdminProtocol
import ArgumentParser
import CustomerObjects
import Quarantine
import QueueEngine

/// The options of a command about customer objects.
struct ObjectOptions: ParsableArguments {
    @Option(name: .long, help: "The tenant that owns the object. Default for a new object: the provider.")
    var tenant: String?

    @Option(name: .long, help: "Reason, recorded with the change.")
    var reason: String?
}

extension OriginChoice: ExpressibleByArgument {}

/// What the commands for all kinds of objects do.
struct ObjectAccess {
    private static let cellLongest = 50
    private static let absent = ObjectBody(["version": .number(0)])

    let kind: ObjectKind
    let options: ObjectOptions
    let form: OutputOptions
    let client: AdminClient
    let screen: Screen

    private func query(_ more: [(String, String?)] = []) -> AdminClient.Query {
        ([("tenant", options.tenant), ("reason", options.reason)] + more).compactMap { name, value in
            value.map { (name, $0) }
        }
    }

    /// A new object must not exist. An existing one keeps the fields that no edit names.
    func write(
        _ name: String, _ arguments: [String], isNew: Bool, with more: [String: ObjectBody.Value] = [:]
    ) throws -> Outcome {
        if !isNew, entryOrder(named: name) != nil {
            throw Complaint(
                "this entry is an order; to change it, run `chappe allow add` or `chappe block add` again")
        }
        let edits = try arguments.map { try ObjectEdit($0, kind.outline) }
        var body = try isNew ? Self.absent : present(name)
        for attempt in 1... {
            if let tenant = options.tenant { body.fields["tenant"] = .text(tenant) }
            body.fields.merge(more) { $1 }
            for edit in edits { try edit.apply(to: &body, named: body.text("name") ?? name) }
            do throws(AdminClient.Failure) {
                body = try client.send(body, to: kind.writing, name, query: query())
                break
            } catch {
                // Scripts that add to one list in parallel must not lose an edit.
                guard !isNew, attempt < 100, case .problem(let problem) = error, problem.code == .refused,
                    case let current = try present(name),
                    current.fields["version"] != body.fields["version"]
                else { throw error }
                body = current
            }
        }
        var page = ["\(kind.rawValue) \(body.text("name") ?? name) \(isNew ? "added" : "changed")"]
        if let secret = body.text("secret") { page.append("The secret is shown only now: \(secret)") }
        if let record = body.text("record") {
            // RFC 1035 §3.3: a string has at most 255 octets.
            let strings = Array(record).batches(of: 255).map { "\"\(String($0))\"" }.joined(separator: " ")
            page.append("Publish this record: \(body.text("name") ?? name). IN TXT \(strings)")
        }
        if kind == .domain, isNew, body.fields["route"] == nil,
            ["recipients", "accepts", "catchAll", "verifyAt", "ldap", "http"].contains(where: {
                body.fields[$0] != nil
            })
        {
            page.append("It has no `route`, so its mail takes the default route.")
        }
        page += Self.proofLines(body)
        try screen.answer(
            form, body, brief: [body.text("secret") ?? body.text("record")].compactMap { $0 },
            page: page.map(Table.harmless))
        return .ok
    }

    /// A mailing exists as soon as mail has its label, so `set` needs no `add`.
    private func present(_ name: String) throws -> ObjectBody {
        do throws(AdminClient.Failure) {
            return try client.get(kind.reading, name, query: query())
        } catch {
            guard kind == .mailing, case .problem(let problem) = error, problem.code == .notFound else {
                throw error
            }
            return Self.absent
        }
    }

    private static func proofLines(_ body: ObjectBody) -> [String] {
        let warning = body.text("warning").map { ["warning: \($0)"] } ?? []
        guard body.text(DomainProof.field) == DomainProof.pending.rawValue, let name = body.text("name"),
            let record = body.text(DomainProof.recordField)
        else { return warning }
        return warning + [
            "Other customers' mail to \(name) follows the DNS until the domain is proved. Do one of these:",
            "  Point its MX record to this relay.", "  Publish: \(name). IN TXT \"\(record)\"",
            "  Run: chappe domain set \(name) proof=operator",
        ]
    }

    func remove(_ name: String, all: Bool = false) throws -> Outcome {
        if let outcome = try liftEntryOrder(named: name) { return outcome }
        let body = try client.send(
            NoBody(), to: kind.removing, name, query: query([("all", all ? "true" : nil)]))
        try screen.answer(
            form, body, page: [Table.harmless("\(kind.rawValue) \(body.text("name") ?? name) removed")])
        if let warning = body.text("warning") { screen.warn(Table.harmless("warning: \(warning)")) }
        guard entryOrder(named: name) != nil else { return .ok }
        screen.warn(
            "chappe: the same entry is still in force as an order; run the command again to remove that too")
        return .partial
    }

    func show(_ name: String) throws -> Outcome {
        let body = try client.get(kind.reading, name, query: query())
        var table = Table([("FIELD", .left), ("VALUE", .left)])
        let common = ObjectOutline.common
        for field in common.prefix(2) + kind.outline.fields + common.dropFirst(2) {
            if let value = body.fields[field.name] { table.add([field.name, value.description]) }
        }
        try screen.answer(
            form, body, brief: [body.text("name") ?? name],
            page: table.lines(withHeaders: false) + Self.proofLines(body).map(Table.harmless))
        return .ok
    }

    func list(matching text: String?, from origin: OriginChoice) throws -> Outcome {
        var page = ObjectPage()
        try Self.pages(of: kind, query([("match", text), ("origin", origin.rawValue)]), client) {
            page.items += $0
        }
        try screen.answer(
            form, page, rows: page.items, brief: page.items.compactMap { $0.text("name") },
            page: form.lines(Self.table(of: page.items, kind, isWide: form.output == .wide)))
        return .ok
    }

    /// It has the fields that at least one object sets.
    static func table(of items: [ObjectBody], _ kind: ObjectKind, isWide: Bool) -> Table {
        let first = kind == .tenant ? ["name"] : ["name", "tenant"]
        let last = items.contains(where: \.isOrder) ? ["origin", "file"] : ["file"]
        let names = (first + kind.outline.fields.map(\.name) + last)
            .filter { name in
                name == "name" || name != DomainProof.recordField && items.contains { $0.fields[name] != nil }
            }
        var table = Table(names.map { ($0.uppercased(), .left) })
        for item in items {
            table.add(
                names.map { name in
                    let text = item.fields[name]?.description ?? kind.defaultText(of: name, in: item) ?? "-"
                    let isWhole =
                        ["name", "file"].contains(name) || isWide
                        || text.utf8.count <= Self.cellLongest
                    return isWhole ? text : text.prefix(Self.cellLongest - 1) + "…"
                })
        }
        return table
    }

    static func pages(
        of kind: ObjectKind, _ query: AdminClient.Query, _ client: AdminClient,
        _ take: ([ObjectBody]) throws -> Void
    ) throws {
        var cursor: String? = ""
        while let next = cursor {
            let page = try client.get(
                kind.listing, query: query + [("limit", "\(AdminAPI.pageLimitLongest)"), ("cursor", next)])
            try take(page.items)
            cursor = page.next
        }
    }
}
