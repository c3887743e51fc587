package import Yams

/// What was found so far while one file is read.
package final class ProblemList {
    package private(set) var all: [ConfigurationProblem] = []

    /// Every setting that was asked for, such as `relay.abuse`; items and free names leave no trace.
    package private(set) var settings: Set<String> = []

    func note(setting: String) { settings.insert(setting) }

    /// Where each setting of this file stands, items of lists by their number: `listeners[0].address`.
    private(set) var places: [String: Place] = [:]

    func note(place: Place, of setting: String) { places[setting] = place }

    /// The names of each section, in the order in which they are read.
    package private(set) var names: [String: [String]] = [:]

    func note(name: String, in section: String) { names[section, default: []].append(name) }

    /// What is known of the value of each setting, for `config show`.
    package private(set) var values: [String: KnownValue] = [:]

    /// What is in force, as it would be written.
    func note(value: String, of setting: String) { values[setting, default: .init()].inForce = value }

    /// What is in force where the file says nothing.
    func note(usual: [String], isList: Bool = false, of setting: String) {
        values[setting, default: .init()].usual = usual
        values[setting, default: .init()].isList = isList
    }

    package var hasErrors: Bool { all.contains { $0.severity == .error } }

    package var inOrder: [ConfigurationProblem] {
        var seen: Set<ConfigurationProblem> = []
        return all.filter { seen.insert($0).inserted }.sorted { ($0.line, $0.column) < ($1.line, $1.column) }
    }

    package func error(at place: Place, _ message: String) { add(.error, place, message) }
    func warning(at place: Place, _ message: String) { add(.warning, place, message) }

    private func add(_ severity: ConfigurationProblem.Severity, _ place: Place, _ message: String) {
        all.append(ConfigurationProblem(severity, line: place.line, column: place.column, message))
    }
}

/// A setting as it would be written: with the file, and without it.
package struct KnownValue: Equatable {
    var inForce: String?
    var usual: [String]?
    var isList = false
}

/// A place in the file, from 1; zeros mean the file as a whole.
package struct Place: Equatable {
    package var line = 0
    package var column = 0

    package static let file = Place()

    package init() {}

    package init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }

    package init(_ mark: Mark?) {
        line = mark?.line ?? 0
        column = mark?.column ?? 0
    }
}

extension Node {
    package var place: Place { Place(mark) }
}
