package import MailValues

/// What a `ColumnFile` lists.
package protocol ColumnValue: Sendable, Equatable {
    /// The columns with these titles are used, in this order of preference. Titles are compared by their letters.
    static var columnTitles: [String] { get }

    init?(cell: String)

    /// Whether the cell may be meant as a value, valid or not. Such a cell is no title, and is not skipped in silence.
    static func isResembled(by cell: String) -> Bool
}

/// Addresses or domains in a file: one per line, or in one column of a table whose cells are separated by `,`, `;` or tabs.
package struct ColumnFile<Value: ColumnValue>: Sendable, Equatable {
    package static var octetsMost: Int { 1 << 30 }
    /// Rows that are searched for the titles. An export may begin with a caption.
    private static var captionRowsMost: Int { 10 }

    package typealias Row = (number: Int, octets: ArraySlice<UInt8>)

    package private(set) var addresses: [Value] = []
    /// The numbers of the lines that have no address, or several.
    package private(set) var badLines: [Int] = []
    /// The numbers of the comments that would be complete rows. A spreadsheet does not quote a cell that begins with `#`.
    package private(set) var commentedRows: [Int] = []
    /// The title of the column that was read, and then those of the others.
    package private(set) var titles: [String] = []

    /// One column is used for the whole file, because another column may hold the address of an employee.
    package init(_ file: [UInt8]) throws(FileText.Problem) {
        let (rows, comments) = try Self.lines(of: file)
        let header = rows.prefix(Self.captionRowsMost).firstIndex { Self.titledColumn(in: $0.octets) != nil }
        let firstWithAddress = rows.firstIndex { Self.cells($0.octets).contains { Value(cell: $0) != nil } }
        let start = header.map { $0 + 1 } ?? firstWithAddress ?? rows.count
        badLines = rows[..<start].filter { Self.cells($0.octets).contains(where: Value.isResembled) }.map(
            \.number)
        guard let model = (header ?? firstWithAddress).map({ rows[$0].octets }) else { return }
        let (separator, width) = (Self.separator(in: model), Self.cells(model).count)
        let titled = Self.titledColumn(in: model)
        if let titled {
            titles = Self.cells(model)
            titles.insert(titles.remove(at: titled), at: 0)
        }
        var column = titled
        for row in rows[start...] {
            let cells = Self.cells(row.octets, separator: separator)
            guard cells.contains(where: { !$0.isEmpty }) else { continue }
            let found = cells.prefix(width).map(Value.init(cell:))
            for index in found.indices where titled == nil && found[index] != nil {
                guard column ?? index == index else {
                    throw FileText.Problem(
                        line: row.number,
                        message: "several columns have addresses; give exactly one column the title `email`")
                }
                column = index
            }
            if let column, column < found.count, let address = found[column],
                !cells.dropFirst(width).contains(where: Value.isResembled)
            {
                addresses.append(address)
            } else {
                badLines.append(row.number)
            }
        }
        commentedRows = comments.filter {
            let cells = Self.cells($0.octets, separator: separator)
            return cells.count == width && column.map { $0 > 0 && Value(cell: cells[$0]) != nil } == true
        }.map(\.number)
    }

    /// Nil if the row has no known title, or has the preferred one twice.
    private static func titledColumn(in row: ArraySlice<UInt8>) -> Int? {
        guard !cells(row).contains(where: Value.isResembled) else { return nil }
        let names = cells(row).map { $0.lowercased().filter(\.isLetter) }
        guard let title = Value.columnTitles.first(where: names.contains),
            names.count(where: { $0 == title }) == 1
        else { return nil }
        return names.firstIndex(of: title)
    }

    /// Line breaks in one cell.
    static var cellLinesMost: Int { 20 }

    package static func rows(of file: [UInt8]) throws(FileText.Problem) -> [Row] { try lines(of: file).rows }

    private static func lines(of file: [UInt8]) throws(FileText.Problem) -> (rows: [Row], comments: [Row]) {
        var text = try FileText(file)
        if let joined = try CSV.joiningRows(of: file, breaksMost: cellLinesMost) { text = joined }
        var (rows, comments) = ([Row](), [Row]())
        for line in text.lines {
            let row = (line.number, line.octets)
            if isComment(line.octets) { comments.append(row) } else { rows.append(row) }
        }
        return (rows, comments)
    }

    /// A table's row can begin with a number such as `#12`, or with a spreadsheet's error such as `#N/A`.
    private static func isComment(_ line: ArraySlice<UInt8>) -> Bool {
        guard line.first == 0x23 else { return false }
        let cells = cells(line)
        guard cells.count > 1, case let mark = cells[0].dropFirst(), let last = mark.last else { return true }
        let isError =
            ["N/A", "NV", "N/D"].contains(mark)
            || "!?".contains(last) && !mark.contains { $0.isLowercase || $0.isWhitespace }
        return !isError && mark.first?.isNumber != true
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
