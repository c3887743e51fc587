import MailValues

/// A list of recipients with several cells a line, as spreadsheets and directories export it.
struct RecipientTable {
    struct Row {
        let line: FileText.Line
        let cells: [ArraySlice<UInt8>]
    }

    enum Form: Equatable {
        /// Each cell is an entry: `anna@example.org; bob@example.org`.
        case list
        /// These columns hold the addresses, from this line on; `others` hold some too.
        case columns([Int], others: [Column], firstLine: Int)
    }

    struct Column: Equatable {
        let index: Int
        let heading: String
    }

    let rows: [Row]
    let form: Form
    /// Comments and cells that may hold an address which is not read. Login names are not among them.
    let looseTexts: [(line: Int, octets: ArraySlice<UInt8>)]
    /// Cells of the line with the headings.
    private let width: Int?

    /// Line breaks in one cell.
    static let breaksMost = 100
    /// Lines by which the separator is found.
    private static let linesJudged = 1_000
    /// Commas last: `Doe, Anna;anna@example.org`.
    private static let separators = Array("\t;|,".utf8)

    static func hasSeparator(_ entry: ArraySlice<UInt8>) -> Bool {
        // One cell with all addresses of a user, or a line of a table of Postfix: not more than one entry.
        if entry.contains(0x3A) || entry.contains(0x09) {
            let text = String(decoding: entry, as: UTF8.self)
            if RecipientEntryReader.typed(text) != nil { return false }
            if entry.contains(0x09), RecipientEntryReader.withoutMapValue(text) != text { return false }
        }
        var isQuoted = false
        for octet in entry {
            if octet == UInt8(ascii: "\"") { isQuoted.toggle() }
            if !isQuoted && separators.contains(octet) { return true }
        }
        return false
    }

    /// Whether the comment after `entry` looks like the rest of a row: `Scanner #2,anna@example.org`.
    static func mayBeCutRow(_ line: FileText.Line, _ entry: ArraySlice<UInt8>) -> Bool {
        let rest = line.octets[entry.endIndex...]
        return rest.contains(0x40) && !entry.contains(0x40) && isTight(rest) && hasSeparator(rest)
    }

    /// Whether text follows the first `#` without a space, as in `#2` and `#N/A`.
    private static func isTight(_ comment: ArraySlice<UInt8>) -> Bool {
        comment.drop { $0 != UInt8(ascii: "#") }.dropFirst().first.map { $0 != 0x20 } ?? false
    }

    /// The cells of a row that continues after a `#`; nil: the `#` begins a comment.
    private static func cells(
        continuing entry: ArraySlice<UInt8>, on line: FileText.Line, _ separator: UInt8, isShort: Bool
    ) -> [ArraySlice<UInt8>]? {
        let rest = line.octets[entry.endIndex...]
        guard rest.contains(separator), rest.contains(UInt8(ascii: "#")) else { return nil }
        let hidesAddress = rest.contains(0x40) && !entry.contains(0x40)
        guard isTight(rest) ? isShort || hidesAddress : isShort && hidesAddress else { return nil }
        return cells(of: line.octets[entry.startIndex...], separator)
    }

    /// The entries of a line with several addresses; nil: it holds one, or something else.
    static func addresses(on entry: ArraySlice<UInt8>) -> [ArraySlice<UInt8>]? {
        // The only cell of a row, which had an address on each of its lines.
        if entry.count > 2, entry.first == UInt8(ascii: "\""), entry.last == UInt8(ascii: "\"") {
            let words = entry.dropFirst().dropLast().split(separator: 0x20)
            if words.count > 1, words.allSatisfy(RecipientEntryReader.isPlainAddress) { return words }
        }
        guard hasSeparator(entry) else { return nil }
        for separator in separators {
            guard let cells = cells(of: entry, separator), cells.count > 1 else { continue }
            let filled = cells.filter { !$0.isEmpty }
            if !filled.isEmpty, filled.allSatisfy({ addresses(in: $0) != nil }) { return filled }
        }
        return nil
    }

    init(
        _ lines: some Sequence<(FileText.Line, ArraySlice<UInt8>)>, _ reader: RecipientEntryReader
    ) throws(FileText.Problem) {
        let lines = Array(lines)
        let divided = Array(lines.lazy.map(\.1).filter(Self.hasSeparator).prefix(Self.linesJudged))
        let separator = Self.separator(of: divided)
        let usualWidth = divided.first.flatMap { Self.cells(of: $0, separator)?.count } ?? 0
        var rows: [Row] = []
        var comments: [(line: Int, octets: ArraySlice<UInt8>)] = []
        for (line, entry) in lines {
            // A comment may end the line or a cell.
            if let mark = line.octets.firstIndex(of: UInt8(ascii: "#")), line.octets[mark...].contains(0x40) {
                let start = line.octets[..<mark].lastIndex(of: separator) ?? line.octets.startIndex
                comments.append((line.number, line.octets[start...]))
            }
            guard !entry.isEmpty else { continue }
            guard let cells = Self.cells(of: entry, separator) else {
                throw .init(line: line.number, message: "a quotation mark is not closed")
            }
            let whole = Self.cells(continuing: entry, on: line, separator, isShort: cells.count < usualWidth)
            rows.append(Row(line: line, cells: whole ?? cells))
        }
        (form, width) = try Self.form(of: rows)
        self.rows = Self.withoutInactive(rows)
        looseTexts = (comments + Self.looseCells(of: rows)).sorted { $0.line < $1.line }
    }

    /// Leaves out the mailboxes that a control panel has switched off.
    private static func withoutInactive(_ rows: [Row]) -> [Row] {
        let headings = headings(of: rows).map { PanelTable.key(of: text(of: $0)) }
        guard let column = headings.firstIndex(where: PanelTable.stateTitles.contains) else { return rows }
        return rows.filter {
            $0.cells.count != headings.count || PanelTable.flag(text(of: $0.cells[column])) != false
        }
    }

    private static func headings(of rows: [Row]) -> [ArraySlice<UInt8>] {
        let titles = rows.prefix { row in !row.cells.contains { $0.contains(0x40) } }
        return titles.last { $0.cells.count > 1 }?.cells ?? []
    }

    private static func looseCells(of rows: [Row]) -> [(line: Int, octets: ArraySlice<UInt8>)] {
        let headings = headings(of: rows)
        let logins = headings.indices.filter { RecipientHeading.isLogin(text(of: headings[$0])) }
        return rows.flatMap { row in
            row.cells.enumerated().filter { column, cell in
                cell.contains(0x40) && !logins.contains(column)
                    && (cell.first == UInt8(ascii: "{") || !RecipientEntryReader.isPlainAddress(cell))
            }.map { (line: row.line.number, octets: $0.element) }
        }
    }

    /// The one that divides most lines.
    private static func separator(of entries: [ArraySlice<UInt8>]) -> UInt8 {
        let counts = separators.map { separator in
            entries.count { (cells(of: $0, separator)?.count ?? 0) > 1 }
        }
        let most = counts.max() ?? 0
        return separators[counts.firstIndex(of: most) ?? 0]
    }

    /// Nil: a quotation mark is not closed.
    private static func cells(of entry: ArraySlice<UInt8>, _ separator: UInt8) -> [ArraySlice<UInt8>]? {
        guard entry.count(where: { $0 == 0x22 }).isMultiple(of: 2) else { return nil }
        return CSV.cells(of: entry, separator: separator).map(cell)
    }

    /// `""` is an empty cell.
    private static func cell(_ octets: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let cell = RecipientList.trimmed(octets)
        return cell.elementsEqual("\"\"".utf8) ? cell.prefix(0) : cell
    }

    // MARK: Which cells

    private static func form(of rows: [Row]) throws(FileText.Problem) -> (Form, width: Int?) {
        var holders: Set<Int> = []
        var first: Row?
        var isList = true
        for row in rows {
            let filled = row.cells.indices.filter { !row.cells[$0].isEmpty }
            let found = filled.filter { addresses(in: row.cells[$0]) != nil }
            holders.formUnion(found)
            if first == nil && !found.isEmpty { first = row }
            if filled.count > 1 && found.count < filled.count { isList = false }
        }
        if isList { return (.list, nil) }
        guard let first else {
            throw .init(
                line: rows.first { $0.cells.count > 1 }?.line.number ?? 1,
                message: "several columns, and no address in any: write one recipient per line")
        }
        // Titles hold no address: one that is not understood would be lost with them.
        if let lost = rows.first(where: { row in
            row.line.number < first.line.number && row.cells.contains { $0.contains(0x40) }
        }) {
            throw .init(line: lost.line.number, message: "invalid address")
        }
        let titles = rows.last { $0.line.number < first.line.number && $0.cells.count > 1 }
        let headings = titles?.cells.map { RecipientEntryReader.bare(text(of: $0)) } ?? []
        let named = headings.indices.filter { holders.contains($0) && RecipientHeading(headings[$0]) != nil }
        let columns = named.isEmpty ? holders.sorted() : named
        guard !named.isEmpty || columns.count == 1 else {
            let names = columns.map {
                $0 < headings.count ? "\($0 + 1) (`\(headings[$0].printable(limit: 40))`)" : "\($0 + 1)"
            }
            throw .init(
                line: (titles ?? first).line.number,
                message:
                    "the columns \(names.joined(separator: " and ")) hold addresses: keep the one with the recipients"
            )
        }
        let others = holders.subtracting(columns).sorted().map {
            Column(index: $0, heading: $0 < headings.count ? headings[$0] : "")
        }
        return (
            .columns(
                columns, others: others.filter { !RecipientHeading.isLogin($0.heading) },
                firstLine: first.line.number),
            titles?.cells.count
        )
    }

    /// The line of a heading without a name in the cells beside it, above addresses or nothing: `Staff;;;`.
    var loneHeading: Row? {
        let filled = rows.filter { row in row.cells.contains { !$0.isEmpty } }
        guard let first = filled.first, first.cells.count > 2, !first.cells[0].isEmpty,
            first.cells.dropFirst().allSatisfy(\.isEmpty), !first.cells[0].contains(0x40),
            filled.dropFirst().allSatisfy({ row in row.cells.allSatisfy { $0.isEmpty || $0.contains(0x40) } })
        else { return nil }
        return first
    }

    /// The addresses in a column that need not hold any.
    func addresses(in row: Row, other column: Column) throws(FileText.Problem) -> [String] {
        guard column.index < row.cells.count, let addresses = Self.addresses(in: row.cells[column.index])
        else { return [] }
        try Self.checkLetters(of: addresses, in: row)
        return addresses
    }

    private static func checkLetters(of addresses: [String], in row: Row) throws(FileText.Problem) {
        guard !row.line.isGuess || addresses.allSatisfy({ $0.utf8.allSatisfy { $0 < 0x80 } }) else {
            throw .init(line: row.line.number, message: FileText.guessRemedy)
        }
    }

    /// The addresses of a row; an empty cell is somebody without one.
    func addresses(
        in row: Row, _ columns: [Int], _ reader: RecipientEntryReader
    ) throws(FileText.Problem) -> [String] {
        var found: [String] = []
        for column in columns where column < row.cells.count && !row.cells[column].isEmpty {
            guard let addresses = Self.addresses(in: row.cells[column]) else {
                throw .init(
                    line: row.line.number,
                    message:
                        "column \(column + 1) holds no address here; check for a missing cell or missing quotes"
                )
            }
            try Self.checkLetters(of: addresses, in: row)
            found += addresses
        }
        guard row.cells.count > 1 || !found.isEmpty else {
            throw .init(
                line: row.line.number, message: "this line has no address, unlike the lines above: delete it")
        }
        // Somebody whose address has moved to another column must not be lost. In a row as long as the headings nothing has
        // moved: the user has a login name like an address, and no mail.
        if found.isEmpty, row.cells.count != width,
            row.cells.contains(where: { Self.addresses(in: $0)?.isEmpty == false })
        {
            throw .init(
                line: row.line.number,
                message:
                    "the address is in a different column than above; check for a missing cell or missing quotes"
            )
        }
        return found
    }

    private static func text(of cell: ArraySlice<UInt8>) -> String {
        let text = String(decoding: cell, as: UTF8.self)
        guard cell.count > 1, cell.first == UInt8(ascii: "\""), cell.last == UInt8(ascii: "\"") else {
            return text
        }
        return String(text.dropFirst().dropLast())
    }

    /// Nil: the cell holds something else.
    private static func addresses(in cell: ArraySlice<UInt8>) -> [String]? {
        guard cell.contains(0x40) || cell.contains(0x3A) else { return nil }
        if RecipientEntryReader.isPlainAddress(cell) { return [String(decoding: cell, as: UTF8.self)] }
        let text = RecipientEntryReader.bare(text(of: cell))
        if let typed = RecipientEntryReader.typed(text) { return typed }
        let whole = RecipientEntryReader.unwrapped(text)
        let parts = whole.split { ";,| ".contains($0) }
        let addresses = parts.map { RecipientEntryReader.unwrapped(String($0)) }
        let areAddresses = addresses.allSatisfy { address in
            guard let at = address.utf8.firstIndex(of: 0x40) else { return false }
            return at > address.startIndex && address.utf8.index(after: at) < address.endIndex
                && address.utf8.count <= RecipientList.lineOctets
        }
        return areAddresses && !addresses.isEmpty ? addresses : nil
    }
}
