/// One rule as a file gives it, before any check.
package struct RuleEntry: Sendable, Equatable {
    /// A key or a value, with its line.
    package struct Text: Sendable, Equatable {
        package let text: String
        package let line: Int

        package init(_ text: String, line: Int) { (self.text, self.line) = (text, line) }

        var quoted: String { "`\(text.excerpt)`" }
    }

    package struct Field: Sendable, Equatable {
        package let key: Text
        package let values: [Text]

        package init(key: Text, values: [Text]) { (self.key, self.values) = (key, values) }
    }

    package let file: String
    package let name: Text
    package let fields: [Field]

    package init(file: String, name: Text, fields: [Field]) {
        (self.file, self.name, self.fields) = (file, name, fields)
    }

    func problem(at place: Text? = nil, _ message: String) -> RuleProblem {
        RuleProblem(file: file, line: (place ?? name).line, "rule \(name.quoted): \(message)")
    }
}

/// An error in a rule file.
package struct RuleProblem: Error, Sendable, Equatable, CustomStringConvertible {
    package let description: String

    /// - Parameter line: 0 if the problem concerns the whole file.
    package init(file: String, line: Int, _ message: String) {
        description = "\(file)\(line > 0 ? ":\(line)" : ""): \(message)"
    }
}
