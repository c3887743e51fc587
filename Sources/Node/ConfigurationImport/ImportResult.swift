/// A configuration for Chappe, and what became of each setting that it was made from.
package struct ImportResult: Sendable, Equatable {
    package var yaml: String
    /// In the order of the files and their lines.
    package var items: [ImportItem]
    /// What the operator must do before the node gets mail.
    package var steps: [String]
    /// Shell commands that add the entries of allow and block lists. Each is one line of printable ASCII.
    package var commands: [String]

    init(title: String, settings: [YAMLEntry], items: [ImportItem], steps: [String], commands: [String] = [])
    {
        self.commands = commands
        let files = items.map(\.place.file).withoutRepeats
        let order = Dictionary(uniqueKeysWithValues: zip(files, 0...))
        self.items = items.withoutRepeats.sorted {
            (order[$0.place.file] ?? 0, $0.place.line ?? .max) < (
                order[$1.place.file] ?? 0, $1.place.line ?? .max
            )
        }
        self.steps = steps.withoutRepeats
        let head = [title] + self.steps.map { "To do: \($0)" }
        yaml = (head.flatMap(YAMLEntry.comment) + settings.flatMap { $0.isEmpty ? [] : [""] + $0.lines })
            .map { $0 + "\n" }.joined()
        guard !commands.isEmpty else { return }
        yaml += "\n# To do: run these commands when the node is running. --commands prints only them.\n"
        yaml += commands.map { "#   \($0)\n" }.joined()
    }
}

/// What became of one setting, or of one part of its value. It never contains a password.
package struct ImportItem: Sendable, Hashable {
    package enum State: String, Sendable {
        case taken
        /// Taken over, but Chappe behaves differently.
        case changed
        case notTaken = "not-taken"
    }

    package var place: Place
    package var setting: String
    package var state: State
    package var reason: String

    init(_ place: Place, _ setting: String, _ state: State, _ reason: String) {
        self.place = place
        self.setting = setting
        self.state = state
        self.reason = reason
    }
}

package struct Place: Sendable, Hashable, CustomStringConvertible {
    package var file: String
    /// Counted from 1. Nil for the whole file, or for a default.
    package var line: Int?

    package var description: String { line.map { "\(file):\($0)" } ?? file }
}

/// A file cannot be imported at all. The message names cause and remedy, and never repeats a value.
package struct ImportError: Error, Equatable, CustomStringConvertible {
    package var place: Place
    package var message: String

    init(_ place: Place, _ message: String) {
        self.place = place
        self.message = message
    }

    package var description: String { "\(place): \(message)" }
}

/// Why a part of the input cannot be used. The import continues without it.
package struct Obstacle: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
