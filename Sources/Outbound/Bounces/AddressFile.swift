package import MailValues

/// Addresses in a file: one per line, or in one column of a table whose cells are separated by `,`, `;` or tabs.
package struct AddressFile: Sendable, Equatable {
    package static let octetsMost = 1 << 30
    /// The columns with these titles are used, in this order of preference. Titles are compared by their letters.
    private static let titles = [
        "recipientemail", "recipientemailaddress", "recipientaddress", "email", "emailaddress",
        "emailadresse",
        "mailaddress", "mailadresse", "adresseemail", "courriel", "recipient", "empfänger", "address", "mail",
    ]
    /// Rows that are searched for the titles. An export may begin with a caption.
    private static let captionRowsMost = 10

    private typealias Row = (number: Int, octets: ArraySlice<UInt8>)

    package private(set) var addresses: [ListAddress] = []
    /// The numbers of the lines that have no address, or several.
    package private(set) var badLines: [Int] = []

    /// One column is used for the whole file, because another column may hold the address of an employee.
    package init(_ file: [UInt8]) throws(FileText.Problem) {
        let rows = try Self.rows(of: file)
        let header = rows.prefix(Self.captionRowsMost).firstIndex { Self.titledColumn(in: $0.octets) != nil }
        let firstWithAddress = rows.firstIndex { Self.cells($0.octets).contains { Self.address($0) != nil } }
        let start = header.map { $0 + 1 } ?? firstWithAddress ?? rows.count
        badLines = rows[..<start].filter { $0.octets.contains(0x40) }.map(\.number)
        guard let model = (header ?? firstWithAddress).map({ rows[$0].octets }) else { return }
        let (separator, width) = (Self.separator(in: model), Self.cells(model).count)
        let titled = Self.titledColumn(in: model)
        var column = titled
        for row in rows[start...] {
            let cells = Self.cells(row.octets, separator: separator)
            guard cells.contains(where: { !$0.isEmpty }) else { continue }
            let found = cells.prefix(width).map(Self.address)
            for index in found.indices where titled == nil && found[index] != nil {
                guard column ?? index == index else {
                    throw FileText.Problem(
                        line: row.number,
                        message: "several columns have addresses; give exactly one column the title `email`")
                }
                column = index
            }
            if let column, column < found.count, let address = found[column],
                !cells.dropFirst(width).contains(where: { $0.contains("@") })
            {
                addresses.append(address)
            } else {
                badLines.append(row.number)
            }
        }
    }

    /// Reads `a@b`, `<a@b>`, `Name <a@b>` and `mailto:a@b`. A pattern such as `*@b` is not an address.
    package static func address(_ cell: String) -> ListAddress? {
        guard cell.utf8.contains(0x40) else { return nil }
        // Text that is copied from a web page can have invisible characters.
        var text = Substring(
            String(cell.unicodeScalars.filter { $0.isASCII || $0.properties.generalCategory != .format }))
        // Excel marks a text with a leading apostrophe, and Outlook puts two around an address.
        if text.first == "'" { text = text.dropFirst().dropLast(text.last == "'" ? 1 : 0) }
        if text.last == ">", let start = text.lastIndex(of: "<") {
            let name = text[..<start].filter { !" '\"".contains($0) }
            text = text[start...].dropFirst().dropLast()
            guard !name.contains("@") || name.lowercased() == text.lowercased() else { return nil }
        }
        if text.hasPrefix("mailto:") { text = text.dropFirst("mailto:".count) }
        guard !text.unicodeScalars.contains("\u{FFFD}"), text.first == "\"" || !text.utf8.contains(0x2A)
        else { return nil }
        return ListAddress(String(text))
    }

    /// Nil if the row has no known title, or has the preferred one twice.
    private static func titledColumn(in row: ArraySlice<UInt8>) -> Int? {
        guard !row.contains(0x40) else { return nil }
        let names = cells(row).map { $0.lowercased().filter(\.isLetter) }
        guard let title = titles.first(where: names.contains), names.count(where: { $0 == title }) == 1
        else { return nil }
        return names.firstIndex(of: title)
    }

    /// Line breaks in one cell.
    static let cellLinesMost = 20

    private static func rows(of file: [UInt8]) throws(FileText.Problem) -> [Row] {
        var text = try FileText(file)
        if let joined = try CSV.joiningRows(of: file, breaksMost: cellLinesMost) { text = joined }
        return text.lines.filter { $0.octets.first != 0x23 }.map { ($0.number, $0.octets) }
    }

    private static func separator(in row: ArraySlice<UInt8>) -> UInt8? {
        [0x09, 0x3B, 0x2C].first { row.contains($0) && cells(row, separator: $0).count > 1 }
    }

    /// - Parameter separator: nil uses the one that the row has.
    private static func cells(_ row: ArraySlice<UInt8>, separator: UInt8? = nil) -> [String] {
        CSV.cells(of: row, separator: separator ?? Self.separator(in: row)).map { cell in
            var text = String(decoding: cell.filter { $0 != 0x22 }, as: UTF8.self).drop(while: \.isWhitespace)
            while text.last?.isWhitespace == true { text.removeLast() }
            return String(text)
        }
    }
}
