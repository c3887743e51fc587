/// The documented example configuration, generated from the declarations of the settings.
package enum ExampleFile {
    /// Comments are wrapped at this number of columns.
    static let lineWidth = 120
    /// Columns before a comment that is beside a setting.
    private static let commentColumn = 35

    private static let introduction = """
        Configuration of a Chappe node, with every setting. `chappe config example` prints the original of \
        this file.

        To begin, set `hostname`, `postmaster` and `relay.domains`. Then run:
        chappe config check && systemctl enable --now chappe

        How to read this file:
        - `name: value` shows the default, unless the line is marked [example] or [required].
        - [example]: this value, or the lines below the name, are in effect but are not the default.
        - [required]: the setting has no default.
        - [restart]: a change to this setting, or to anything in this section, needs a restart.
        - `#name: value`, with no space after the `#`, is not in effect. Remove the `#` to use it.
        Durations: ms, s, m, h, d, w (`1d12h`). Sizes: B, KiB, MiB, GiB, TiB. Relative paths start at this \
        file's directory.

        After a change:
        - `chappe config check` reports each error with line and column, also in the files that this one \
        refers to. If root runs it, it reads them with the permissions of `user`.
        - `chappe config show` prints all effective settings; with --changed, only those that differ from \
        the defaults.
        - `chappe reload` applies the whole file. If a change needs a restart, it names the setting and \
        applies nothing.
        """

    static let entries = Configuration.settings.entries(defaults: .placeholder)

    /// The content of `ops/config/chappe.yaml`.
    package static var text: String {
        (comment(introduction, column: 0) + [""] + lines(of: entries)).joined(separator: "\n") + "\n"
    }

    /// The lines are not indented; the caller puts `column` characters before each.
    static func lines(of entries: [ExampleEntry], column: Int = 0, isInComment: Bool = false) -> [String] {
        var result: [String] = []
        var needsGap = false
        for entry in entries {
            if !result.isEmpty, needsGap || entry.hasHelpAbove { result.append("") }
            if entry.hasHelpAbove { result += comment(entry.help, column: column) }
            if entry.status == .commentedOut, !isInComment {
                result += body(of: entry, column: column + 1, isInComment: true).map { "#" + $0 }
            } else {
                result += body(of: entry, column: column, isInComment: isInComment)
            }
            needsGap = entry.form == .item || entry.form == .setting && entry.hasHelpAbove
        }
        return result
    }

    private static func body(of entry: ExampleEntry, column: Int, isInComment: Bool) -> [String] {
        let children = lines(of: entry.children, column: column + 2, isInComment: isInComment)
        let indented = children.map { $0.isEmpty ? "" : "  " + $0 }
        switch entry.form {
        case .comment: return []
        case .yaml(let text): return split(text).map(String.init)
        case .item: return children.prefix(1).map { "- " + $0 } + indented.dropFirst()
        case .setting:
            let line = "\(entry.name):" + (entry.value.map { " " + $0 } ?? "")
            return annotated(line, with: entry.textBeside, column: column) + indented
        }
    }

    private static func annotated(_ line: String, with text: String, column: Int) -> [String] {
        guard !text.isEmpty else { return [line] }
        let width = max(commentColumn - column, line.count + 1)
        return comment(text, column: column + width).enumerated().map { number, comment in
            let start = number == 0 ? line : ""
            return start + String(repeating: " ", count: width - start.count) + comment
        }
    }

    private static func comment(_ text: String, column: Int) -> [String] {
        split(text).flatMap { paragraph in
            var lines = ["#"]
            for word in paragraph.split(separator: " ") {
                if column + lines[lines.count - 1].count + 1 + word.count > lineWidth { lines.append("#") }
                lines[lines.count - 1] += " \(word)"
            }
            return lines
        }
    }

    private static func split(_ text: String) -> [Substring] {
        text.split(separator: "\n", omittingEmptySubsequences: false)
    }
}

extension ExampleEntry {
    fileprivate var hasHelpAbove: Bool { form == .comment || help.last == "." }

    fileprivate var textBeside: String {
        var parts = hasHelpAbove || help.isEmpty ? [] : [help]
        if isRequired {
            parts.append("[required]")
        } else if case .preset(let value) = status {
            parts.append("[example] default: \(value ?? "not set")")
        }
        if let restartNote { parts.append("[\(restartNote)]") }
        return parts.joined(separator: " ")
    }
}
