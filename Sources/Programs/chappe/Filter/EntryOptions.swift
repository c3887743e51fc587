import AdminClient
import AdminProtocol
import ArgumentParser
import ClusterSharing
import FilterValues

/// The options of a command that adds entries on all nodes.
struct AddEntryOptions: ParsableArguments {
    @OptionGroup var key: OperatorKeyOptions
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason: String
    @Option(
        name: [.customLong("for"), .customLong("ttl")],
        help: "How long the entry applies: 2h, 7d. Default: until removed.")
    var lifetime: Span?

    /// `sentence` describes the effect of one entry.
    func add(
        _ texts: [String], to table: OrderedTable, _ form: OutputOptions, with client: AdminClient,
        on screen: Screen, sentence: (String) -> String
    ) throws -> Outcome {
        let orders = try OrderSender(key, client, now: screen.now)
        let span = lifetime.map { " for \($0)" } ?? ""
        return try Several.order(texts.withoutRepeats, form, on: screen) { text in
            let answer = try orders.entry(text, in: table, reason: reason, lifetime: lifetime)
            return (sentence(text) + span, answer, OrderPage.outcome(of: answer))
        }
    }
}

/// The options of a command that removes entries on all nodes.
struct LiftEntryOptions: ParsableArguments {
    @OptionGroup var key: OperatorKeyOptions
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason = "removed by an operator"

    func lift(
        _ texts: [String], from table: OrderedTable, _ form: OutputOptions, with client: AdminClient,
        on screen: Screen, sentence: (String) -> String
    ) throws -> Outcome {
        let orders = try OrderSender(key, client, now: screen.now)
        let known = Set(try client.entries(in: table).map(\.text))
        return try Several.order(texts.withoutRepeats, form, on: screen) { text in
            guard let index = known.firstIndex(of: text) else {
                throw Complaint("there is no entry \"\(Table.harmless(text))\"", .notFound)
            }
            // The stored text: an equal string can have other octets, which would be another subject.
            let answer = try orders.entry(
                known[index], in: table, isLifted: true, reason: reason,
                lifetime: Span(seconds: OrderedEntries.removalSeconds))
            return (sentence(text), answer, OrderPage.outcome(of: answer))
        }
    }
}

/// Prints a list of entries.
enum EntryPage {
    static func show(_ rows: [EntryRow], _ form: OutputOptions, on screen: Screen) throws {
        var table = Table([
            ("ENTRY", .left), ("NODES", .left), ("BY", .left), ("SINCE", .right), ("UNTIL", .left),
            ("REASON", .left),
        ])
        for row in rows {
            table.add([
                row.text, row.isLocal ? "this" : "all", row.by, Wording.age(of: row.addedAt, now: screen.now),
                Wording.wait(until: row.expires, now: screen.now), row.reason,
            ])
        }
        try screen.answer(
            form, EntryList(rows), rows: rows, brief: rows.map { Table.harmless($0.text) },
            page: form.lines(table))
    }
}

extension AdminClient {
    func entries(in table: OrderedTable) throws -> [EntryRow] {
        try (get("entries/\(table.name)") as EntryList).entries
    }
}

extension [String] {
    fileprivate var withoutRepeats: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }
}
