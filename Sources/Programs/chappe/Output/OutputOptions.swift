import ArgumentParser
import FoundationEssentials

/// The output format.
enum OutputForm: String, ExpressibleByArgument, CaseIterable {
    case table, wide, json, jsonl
}

struct OutputOptions: ParsableArguments {
    @Option(
        name: [.customShort("o"), .long],
        help: "Output format. `wide` adds details; `jsonl` prints one JSON object per line.")
    var output: OutputForm = .table

    @Flag(name: .long, help: "Do not print column headers.")
    var noHeaders = false

    @Flag(
        name: [.customShort("q"), .long],
        help:
            "Minimal output for scripts: lists print one id or name per line, orders print their number, and other commands print one value or nothing."
    )
    var quiet = false

    var isTable: Bool { output == .table || output == .wide }

    func lines(_ table: Table) -> [String] { table.lines(withHeaders: !noHeaders) }
}

extension Screen {
    /// Prints one indented JSON document.
    func sayJSON(_ value: some Encodable) throws { say(try Self.json(value, pretty: true)) }

    /// Prints a result in the selected format. For jsonl it prints `rows`, or the document if `rows` is nil.
    func answer(
        _ form: OutputOptions, _ document: some Encodable, rows: [any Encodable]? = nil,
        brief: @autoclosure () -> [String] = [], page: @autoclosure () -> [String]
    ) throws {
        switch (form.output, form.quiet) {
        case (.json, _): try sayJSON(document)
        case (.jsonl, _): for row in rows ?? [document] { try sayJSONLine(row) }
        case (.table, true), (.wide, true): for line in brief() { say(line) }
        case (.table, false), (.wide, false): for line in page() { say(line) }
        }
    }

    /// Warns about each member that did not answer.
    func outcome(unanswered: [String: String], then consequence: String = "") -> Outcome {
        for (name, reason) in unanswered.sorted(by: { $0.key < $1.key }) {
            warn(Table.harmless("chappe: \(name) did not answer (\(reason))\(consequence)"))
        }
        return unanswered.isEmpty ? .ok : .partial
    }

    /// Prints nothing if no holder lacks the change.
    func warn(holdersBehind names: [String], _ risk: String) {
        guard !names.isEmpty else { return }
        warn(
            Table.harmless(
                "chappe: warning: the copies at \(names.joined(separator: ", ")) do not have this change yet; "
                    + "\(risk) if its node dies or stays cut off"))
    }

    /// Prints one JSON document on one line.
    func sayJSONLine(_ value: some Encodable) throws { say(try Self.json(value, pretty: false)) }

    static func json(_ value: some Encodable, pretty: Bool) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting =
            pretty
            ? [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted] : [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}
