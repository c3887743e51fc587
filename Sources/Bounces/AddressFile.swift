package import MailValues

/// Addresses in a file: one per line, or in one column of a table whose cells are separated by `,`, `;` or tabs.
package struct AddressFile: Sendable, Equatable {
    package static let octetsMost = 1 << 30
    /// The columns with these titles are used, in this order of preference. Titles are compared by their letters.
    private static let titles = ["email", "emailaddress", "recipient", "address", "mail"]

    package private(set) var addresses: [ListAddress] = []
    /// The numbers of the lines that have no address, or several.
    package private(set) var badLines: [Int] = []

    package init(_ file: [UInt8]) throws(FileText.Problem) {
        var column: Int?
        var separator: UInt8?
        var isFirst = true
        for row in Self.rows(try FileText(file)) {
            // Excel writes and reads this line.
            if isFirst, row.octets.starts(with: "sep=".utf8) { continue }
            separator = separator ?? Self.separator(in: row.octets)
            let cells = Self.cells(row.octets, separator: separator ?? 0x2C)
            guard cells.contains(where: { !$0.isEmpty }) else { continue }
            defer { isFirst = false }
            if isFirst, !row.octets.contains(0x40) {
                let names = cells.map { $0.lowercased().filter(\.isLetter) }
                column = Self.titles.lazy.compactMap(names.firstIndex).first
                continue
            }
            let found = (column.map { Array(cells.dropFirst($0).prefix(1)) } ?? cells).compactMap(
                Self.address)
            if found.count == 1 { addresses += found } else { badLines.append(row.number) }
        }
    }

    /// Reads `a@b`, `<a@b>`, `Name <a@b>` and `mailto:a@b`.
    package static func address(_ cell: String) -> ListAddress? {
        var text = cell[...]
        if text.last == ">", let start = text.lastIndex(of: "<") {
            text = text[start...].dropFirst().dropLast()
        }
        if text.hasPrefix("mailto:") { text = text.dropFirst("mailto:".count) }
        return text.unicodeScalars.contains { $0 == "\u{FFFD}" } ? nil : ListAddress(String(text))
    }

    /// Lines of a cell in quotes that are joined. A stray quote must not hide the rest of the file.
    static let cellLinesMost = 20

    private static func rows(_ text: FileText) -> [(number: Int, octets: ArraySlice<UInt8>)] {
        func isOpen(_ octets: ArraySlice<UInt8>) -> Bool { octets.count { $0 == 0x22 } % 2 == 1 }
        var lines = Array(text.lines)[...]
        var rows: [(number: Int, octets: ArraySlice<UInt8>)] = []
        while let line = lines.popFirst() {
            guard line.octets.first != 0x23 else { continue }
            var octets = line.octets
            if isOpen(octets), let last = lines.prefix(cellLinesMost).firstIndex(where: { isOpen($0.octets) })
            {
                octets = ArraySlice(Array(octets) + lines[...last].flatMap { [0x20] + $0.octets })
                lines = lines[(last + 1)...]
            }
            rows.append((line.number, octets))
        }
        return rows
    }

    private static func separator(in row: ArraySlice<UInt8>) -> UInt8? {
        [0x09, 0x3B, 0x2C].first { cells(row, separator: $0).count > 1 }
    }

    private static func cells(_ row: ArraySlice<UInt8>, separator: UInt8) -> [String] {
        var cells: [[UInt8]] = [[]]
        var isQuoted = false
        for octet in row {
            if octet == 0x22 {
                isQuoted.toggle()
            } else if octet == separator, !isQuoted {
                cells.append([])
            } else {
                cells[cells.count - 1].append(octet)
            }
        }
        return cells.map {
            var text = String(decoding: $0, as: UTF8.self).drop(while: \.isWhitespace)
            while text.last?.isWhitespace == true { text.removeLast() }
            return String(text)
        }
    }
}
