package import MailValues

/// A table of a control panel's database, with the titles of its columns: CSV, or the output of `mysql --batch`.
package struct PanelTable: Sendable {
    package typealias Problem = FileText.Problem

    package struct Row: Sendable {
        package let line: Int
        fileprivate let cells: [String]
        fileprivate let columns: [String: Int]
        fileprivate let isGuess: Bool
    }

    /// Rows that are searched for the titles. An export may begin with a caption.
    package static let captionRowsMost = 10
    /// Line breaks in one cell, such as a Sieve script.
    static let breaksMost = 1000
    package static let addressTitles = [
        "email", "emailaddress", "address", "mailbox", "username", "localpart",
    ]
    /// The columns that say whether an address receives mail.
    package static let stateTitles = ["active", "postfix"]

    /// As they are written.
    package let titles: [String]
    package private(set) var rows: [Row] = []
    /// About the lines that are not in `rows`.
    package private(set) var problems: [Problem] = []

    /// Nil if no row has the titles. `areTitles` gets the `key` of each cell.
    package init?(_ file: [UInt8], areTitles: (Set<String>) -> Bool) throws(Problem) {
        // mysql escapes the LF of a line break in a cell, but not its CR.
        let file = FileText.unwrapped(file).replacing(Array("\r\\n".utf8), with: Array("\\n".utf8))
        let text = try FileText(file)
        let joined = try CSV.joiningRows(of: file, breaksMost: Self.breaksMost)
        func hasText(_ line: FileText.Line) -> Bool { line.octets.contains { !" \t;|,\"".utf8.contains($0) } }
        let lines = (joined ?? text).lines.filter(hasText)
        let captions = lines.prefix(Self.captionRowsMost).prefix { !$0.octets.contains(0x40) }
        let candidates = captions.map { Self.cells(of: $0, separator: Self.separator(in: $0)) }
        let matches = candidates.indices.filter { areTitles(Set(candidates[$0].map(Self.key))) }
        // A caption such as `Mailbox` looks like a single title.
        let several = matches.first { candidates[$0].count { !$0.isEmpty } > 1 }
        guard let index = several ?? matches.first else { return nil }
        titles = candidates[index]
        var columns: [String: Int] = [:]
        for (column, key) in titles.map(Self.key).enumerated() where !key.isEmpty {
            guard columns.updateValue(column, forKey: key) == nil else {
                throw Problem(
                    line: lines[index].number, message: "two columns are named `\(key)`; delete one")
            }
        }
        let separator = Self.separator(in: lines[index])
        // mysql does not quote cells, so a line with all its tabs is a row, also between quotation marks.
        var written = ArraySlice(separator == 0x09 && joined != nil ? text.lines.filter(hasText) : [])
        let tabs = titles.count - 1
        for row in lines.indices.dropFirst(index + 1) {
            let end = row + 1 < lines.count ? lines[row + 1].number : Int.max
            written = written.drop { $0.number < lines[row].number }
            let parts = written.prefix { $0.number < end }
            let hasWholeRow = parts.contains { part in part.octets.count { $0 == 0x09 } == tabs }
            for line in hasWholeRow ? parts : [lines[row]] { add(line, separator, columns) }
        }
    }

    /// Titles are compared by their letters and digits: `local_part` is `localpart`.
    package static func key(of title: String) -> String {
        title.lowercased().filter { $0.isLetter || $0.isNumber }
    }

    /// In mailcow, 2 means that a mailbox receives mail but cannot log in.
    static func flag(_ cell: String) -> Bool? {
        switch cell.lowercased() {
        case "1", "2", "y", "yes", "t", "true": true
        case "0", "n", "no", "f", "false": false
        default: nil
        }
    }

    private mutating func add(_ line: FileText.Line, _ separator: UInt8?, _ columns: [String: Int]) {
        var cells = Self.cells(of: line, separator: separator)
        if separator == 0x09, cells.count < titles.count {
            // mysql does not quote cells, so a quotation mark may stand alone.
            cells = line.octets.split(separator: 0x09, omittingEmptySubsequences: false).map(Self.text)
        }
        guard cells.count == titles.count else {
            let message =
                "the row has \(cells.count) cells for \(titles.count) titles; check its separators and quotes"
            return problems.append(Problem(line: line.number, message: message))
        }
        rows.append(Row(line: line.number, cells: cells, columns: columns, isGuess: line.isGuess))
    }

    private static func separator(in line: FileText.Line) -> UInt8? {
        "\t;|,".utf8.first(where: line.octets.contains)
    }

    private static func cells(of line: FileText.Line, separator: UInt8?) -> [String] {
        CSV.cells(of: line.octets, separator: separator).map(text)
    }

    private static func text(of cell: ArraySlice<UInt8>) -> String {
        func trimmed(_ text: Substring) -> Substring {
            text.dropLast(text.reversed().prefix(while: \.isWhitespace).count).drop(while: \.isWhitespace)
        }
        var text = trimmed(String(decoding: cell, as: UTF8.self)[...])
        if text.first == "\"", text.dropFirst().last == "\"" {
            text = trimmed(text.dropFirst().dropLast())
            if text.contains("\"") { text.replace("\"\"", with: "\"") }
        }
        return text == "NULL" || text == "\\N" ? "" : String(text)
    }
}

extension PanelTable.Row {
    package func problem(_ message: String) -> PanelTable.Problem { .init(line: line, message: message) }

    /// The cell of the first of these columns that the table has. Nil also for an empty cell.
    package func text(_ keys: [String]) throws(PanelTable.Problem) -> String? {
        guard let column = keys.lazy.compactMap({ columns[$0] }).first, !cells[column].isEmpty else {
            return nil
        }
        guard !isGuess || cells[column].allSatisfy(\.isASCII) else { throw problem(FileText.guessRemedy) }
        return cells[column]
    }

    package func text(_ key: String) throws(PanelTable.Problem) -> String? { try text([key]) }

    /// Nil if the table has no such column.
    package func flag(_ key: String) throws(PanelTable.Problem) -> Bool? {
        guard let column = columns[key] else { return nil }
        // The cell is not shown, because a shifted one may be a password.
        guard let flag = PanelTable.flag(cells[column]) else {
            throw problem("`\(key)` must be 1 or 0, or y or n")
        }
        return flag
    }

    /// Whether none of these columns says no.
    package func allows(_ keys: [String]) throws(PanelTable.Problem) -> Bool {
        for key in keys where try flag(key) == false { return false }
        return true
    }

    /// The mailbox of the row. It has no domain if the table names none.
    package func address() throws(PanelTable.Problem) -> String {
        guard let name = try text(PanelTable.addressTitles) else {
            throw problem("the row has no address; add it")
        }
        let (local, domain) = (try text("localpart"), try text("domain"))
        // Beside these two, `email` may be a contact, and `username` only a login.
        if let local, let domain { return "\(local)@\(domain)" }
        func full(_ name: String) -> String {
            name.contains("@") ? name : name + (domain.map { "@" + $0 } ?? "")
        }
        if let other = try text("username").map(full), other.contains("@"),
            other.lowercased() != full(name).lowercased()
        {
            throw problem(
                "`username` and the address differ; delete one column, or rename `username` to `login`")
        }
        return full(name)
    }
}
