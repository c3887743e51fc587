import AdminClient
import AdminProtocol
import ArgumentParser
import ClusterInterface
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

    /// `sentence` describes the effect of one entry. For `summary`, see `EntryPage.tell`.
    func add(
        _ texts: [String], to table: OrderedTable, _ form: OutputOptions, with client: AdminClient,
        on screen: Screen, summary: String? = nil, sentence: (String) -> String
    ) throws -> Outcome {
        let texts = texts.withoutRepeats
        guard texts.count <= OrderedEntries.countMost else {
            throw Complaint(
                "these are \(texts.count) entries, and the limit is \(OrderedEntries.countMost); "
                    + "use a local list (runbooks/filter-lists.md)")
        }
        let results = EntryChange(
            sender: try OrderSender(key, client, now: screen.now), table: table, isLifted: false,
            reason: reason,
            lifetime: lifetime
        ).apply(to: texts)
        let span = lifetime.map { " for \($0)" } ?? ""
        return try EntryPage.tell(results, of: texts, form, on: screen, summary: summary) {
            sentence($0) + span
        }
    }
}

/// The options of a command that removes entries on all nodes.
struct LiftEntryOptions: ParsableArguments {
    @OptionGroup var key: OperatorKeyOptions
    @Option(name: .long, help: "Reason, recorded in the event log.") var reason = "removed by an operator"

    func lift(
        _ texts: [String], from table: OrderedTable, _ form: OutputOptions, with client: AdminClient,
        on screen: Screen, summary: String? = nil, sentence: (String) -> String
    ) throws -> Outcome {
        let texts = texts.withoutRepeats
        let change = EntryChange(
            sender: try OrderSender(key, client, now: screen.now), table: table, isLifted: true,
            reason: reason,
            lifetime: Span(seconds: OrderedEntries.removalSeconds))
        let known = Set(try client.entries(in: table).map(\.text))
        // The stored text: an equal string can have other octets, which would be another subject.
        let results = change.apply(to: texts.compactMap { known.firstIndex(of: $0).map { known[$0] } })
        return try EntryPage.tell(results, of: texts, form, on: screen, summary: summary, sentence: sentence)
    }
}

/// Prints entries, and the results of changing them.
enum EntryPage {
    /// Failures that a summary names.
    static let problemsShownMost = 10

    /// A text without a result is an entry that does not exist.
    ///
    /// - Parameter summary: a verb. If it is given, the table has one result for all entries.
    static func tell(
        _ results: EntryChange.Results, of texts: [String], _ form: OutputOptions, on screen: Screen,
        summary: String?, sentence: (String) -> String
    ) throws -> Outcome {
        func answer(_ text: String) throws(Complaint) -> OrderAnswer {
            guard let result = results[text] else {
                throw Complaint("there is no entry \"\(Table.harmless(text))\"", .notFound)
            }
            return try result.get()
        }
        if let summary, form.output == .table {
            return try summarise(summary, texts, form, on: screen, answer)
        }
        return try Several.order(texts, form, on: screen) { text in
            let answer = try answer(text)
            return (sentence(text), answer, OrderPage.outcome(of: answer))
        }
    }

    private static func summarise(
        _ verb: String, _ texts: [String], _ form: OutputOptions, on screen: Screen,
        _ answer: (String) throws(Complaint) -> OrderAnswer
    ) throws -> Outcome {
        var answers: [OrderAnswer] = []
        var problems: [(text: String, complaint: Complaint)] = []
        for text in texts {
            do { answers.append(try answer(text)) } catch { problems.append((text, error)) }
        }
        for (text, complaint) in problems.prefix(problemsShownMost) {
            screen.warn("chappe: \(Table.harmless(text)): \(complaint.message)")
        }
        if problems.count > problemsShownMost {
            screen.warn("chappe: \(Wording.count(problems.count - problemsShownMost)) more failed")
        }
        guard var total = answers.last else { return problems.first?.complaint.outcome ?? .ok }
        let waiting = Set(answers.flatMap(\.notReached))
        (total.told, total.notReached) = (total.told.filter { !waiting.contains($0) }, waiting.sorted())
        let what = "\(verb) \(Wording.count(answers.count)) \(answers.count == 1 ? "entry" : "entries")"
        let outcome = try OrderPage.tell(what, total, form, on: screen)
        return problems.isEmpty ? outcome : .partial
    }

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
        try get(Routes.entries, table.name).entries
    }
}

extension [String] {
    fileprivate var withoutRepeats: [String] {
        var seen: Set<String> = []
        return filter { seen.insert($0).inserted }
    }
}
