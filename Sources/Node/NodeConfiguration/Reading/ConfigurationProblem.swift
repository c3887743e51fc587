/// An error or a warning about the configuration, with its position.
package struct ConfigurationProblem: Error, Sendable, Hashable, CustomStringConvertible {
    package enum Severity: String, Sendable { case error, warning }

    package var severity: Severity
    /// Counted from 1. It is 0 if the problem concerns the whole file.
    package var line: Int
    package var column: Int
    package var message: String

    package init(_ severity: Severity, line: Int, column: Int, _ message: String) {
        self.severity = severity
        self.line = line
        self.column = column
        self.message = message
    }

    /// `12:5: error: …`, the format of compilers, so that editors can jump to the line.
    package var description: String {
        line == 0 ? "\(severity): \(message)" : "\(line):\(column): \(severity): \(message)"
    }
}

/// All errors and warnings of an unusable configuration, in the order of the file.
package struct ConfigurationError: Error, Sendable, Equatable, CustomStringConvertible {
    package let path: String
    package let problems: [ConfigurationProblem]

    package var description: String { problems.map { "\(path):\($0)" }.joined(separator: "\n") }

    package init(path: String, problems: [ConfigurationProblem]) {
        self.path = path
        self.problems = problems
    }
}
