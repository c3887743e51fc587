import AdminProtocol
import ConfigurationImport

/// Prints the result of an import.
struct ImportPage: Encodable {
    struct Row: Encodable {
        var file: String
        var line: Int?
        var setting: String
        /// `taken`, `changed` or `not-taken`.
        var state: String
        var reason: String
    }

    var schema = AdminAPI.schema
    var configuration: String
    var writtenTo: String?
    var settings: [Row]
    var steps: [String]
    var commands: [String]

    init(_ result: ImportResult, writtenTo: String? = nil) {
        configuration = result.yaml
        self.writtenTo = writtenTo.map(Table.harmless)
        steps = result.steps.map(Table.harmless)
        commands = result.commands
        settings = result.items.map { item in
            Row(
                file: Table.harmless(item.place.file), line: item.place.line,
                setting: Table.harmless(item.setting),
                state: item.state.rawValue, reason: Table.harmless(item.reason))
        }
    }

    /// Errors can name paths from the input.
    static func reporting(_ body: () throws -> Outcome) throws(Complaint) -> Outcome {
        do { return try body() } catch { throw Complaint(Table.harmless("\(error)")) }
    }

    func tell(_ form: OutputOptions, onlyCommands: Bool = false, on screen: Screen) throws -> Outcome {
        guard form.isTable else {
            try screen.answer(form, self, rows: settings, page: [])
            return .ok
        }
        if onlyCommands {
            for command in commands { screen.say(command) }
        } else if writtenTo == nil {
            screen.put(Array(configuration.utf8))
        }
        for line in form.quiet ? [] : lines(form) {
            if writtenTo == nil { screen.warn(line) } else { screen.say(line) }
        }
        return .ok
    }

    private func lines(_ form: OutputOptions) -> [String] {
        let groups: [(ImportItem.State, String)] = [
            (.taken, "Taken over"), (.changed, "Taken over with a difference"), (.notTaken, "Not taken over"),
        ]
        // The name of a file is enough unless two files have the same.
        let files = Set(settings.map(\.file))
        func name(_ file: String) -> String { file.split(separator: "/").last.map(String.init) ?? file }
        let isShort = form.output != .wide && Set(files.map(name)).count == files.count
        var lines: [String] = []
        for (state, title) in groups {
            let rows = settings.filter { $0.state == state.rawValue }
            guard !rows.isEmpty else { continue }
            if !form.noHeaders { lines += ["", "\(title) (\(rows.count)):"] }
            for row in rows {
                let place = (isShort ? name(row.file) : row.file) + (row.line.map { ":\($0)" } ?? "")
                lines.append(
                    "\(form.noHeaders ? row.state + " " : "  ")\(place): \(row.setting): \(row.reason)")
            }
        }
        if !steps.isEmpty { lines += ["", "To do:"] + steps.map { "  - " + $0 } }
        if !commands.isEmpty {
            lines.append("  - Run the commands for the allow and block lists. --commands prints only them.")
        }
        if let writtenTo {
            lines += ["", "The configuration is in \(writtenTo). Run: chappe config check \(writtenTo)"]
        }
        return lines
    }
}
