package import MailValues

/// A file with one person on each line, or a table with column headings as Excel and Active Directory export it.
package struct PeopleFile: Sendable {
    /// Line breaks in one cell, such as a street address.
    private static let cellLinesMost = 20

    package private(set) var people: [Person] = []
    /// The rows of a table that have no full name, such as `Administrator`.
    package private(set) var skippedLines: [Int] = []

    package init(_ octets: [UInt8]) throws(FileText.Problem) {
        var table: Table?
        var file = try FileText(octets)
        if let joined = try CSV.joiningRows(of: octets, breaksMost: Self.cellLinesMost) { file = joined }
        for line in file.lines {
            let text = line.text.prefix { $0 != "#" }
            // PowerShell underlines headings, and Excel saves empty rows.
            let isEmpty = text.allSatisfy { $0.isWhitespace || "-,;\"".contains($0) }
            if isEmpty || text.hasPrefix("sep=") { continue }
            if let table {
                if let person = table.person(in: line.text) {
                    people.append(person)
                } else {
                    skippedLines.append(line.number)
                }
            } else if people.isEmpty, let found = Table(headings: line.text) {
                table = found
            } else if Self.hasFurtherColumns(text) {
                throw .init(
                    line: line.number,
                    message: "the line has several columns; save the table as CSV, "
                        + "with the heading `Name`, or `First name` and `Last name`")
            } else if let person = Person(String(text)) {
                people.append(person)
            } else {
                throw .init(line: line.number, message: "write \(Person.form)")
            }
        }
    }

    /// If `Jane Doe;Sales` were read as one name, it would never match. `van Dam, Jan` and `Jane;Doe` are names.
    private static func hasFurtherColumns(_ text: Substring) -> Bool {
        let text = text.replacing("   ", with: "\t")
        let names = text.split { ",;\t".contains($0) }
            .map { $0.split(separator: " ").count { !$0.contains("@") } }.filter { $0 > 0 }
        return names.count > 2 || (names.count == 2 && names != [1, 1] && !text.contains(", "))
    }
}

private struct Table {
    private let separator: UInt8
    private let fullName: Int?
    /// The columns of the first and the last name, or none.
    private let nameParts: [Int]

    init?(headings text: String) {
        let separator = text.utf8.first { ",;\t".utf8.contains($0) } ?? 0x09
        let headings = Self.cells(text, separator).map { $0.lowercased().filter(\.isLetter) }
        func column(_ names: String...) -> Int? { names.compactMap { headings.firstIndex(of: $0) }.first }
        let parts = [
            column("firstname", "givenname", "vorname", "prénom"),
            column("lastname", "surname", "sn", "familyname", "nachname", "nom", "name"),
        ].compactMap { $0 }
        self.separator = separator
        nameParts = parts.count == 2 ? parts : []
        fullName = column("displayname", "fullname", "anzeigename", "name", "nom", "cn")
        if fullName == nil, nameParts.isEmpty { return nil }
    }

    /// Prefers the first and last name, because a display name often includes the department.
    func person(in row: String) -> Person? {
        let cells = Self.cells(row, separator)
        let addresses = cells.flatMap { $0.split { " ,;:".contains($0) } }.filter { $0.contains("@") }
        func read(_ columns: [Int]) -> Person? {
            let name = columns.filter(cells.indices.contains).map { cells[$0] }
            return Person((name + addresses).joined(separator: " "))
        }
        return read(nameParts) ?? fullName.flatMap { read([$0]) }
    }

    private static func cells(_ row: String, _ separator: UInt8) -> [Substring] {
        CSV.cells(of: ArraySlice(row.utf8), separator: separator).map {
            Substring(decoding: $0, as: UTF8.self)
        }
    }
}
