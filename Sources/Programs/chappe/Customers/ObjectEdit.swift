import AdminProtocol
import Bounces
import CustomerObjects
import MailValues
import RoutingPolicy
import SmallFiles

/// One argument that changes a field: `NAME=VALUE`, `NAME+=VALUE` or `NAME-=VALUE`. `@FILE` reads the value.
struct ObjectEdit {
    private enum Operation { case set, add, remove }

    private let field: ObjectOutline.Field
    private let operation: Operation
    private let value: String
    private let isFromFile: Bool

    init(_ argument: String, _ outline: ObjectOutline) throws {
        let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        operation = parts[0].last == "+" ? .add : parts[0].last == "-" ? .remove : .set
        let name = parts[0].lowercased().filter(\.isLetter)
        let fields = outline.fields.filter { $0.access != .shown }
        guard parts.count == 2, let field = fields.first(where: { $0.name.lowercased() == name }) else {
            throw Complaint(
                "write FIELD=VALUE instead of `\(Table.harmless(String(parts[0])))`; the fields are \(fields.map(\.name).joined(separator: ", "))",
                .usage)
        }
        guard operation == .set || field.form == .list || field.form == .table else {
            throw Complaint("`\(field.name)` has one value: write \(field.name)=VALUE", .usage)
        }
        // `@example.org` is a sender, so a file needs a slash there.
        isFromFile = parts[1].first == "@" && (field.name != "senders" || parts[1].contains("/"))
        (self.field, value) = (
            field, isFromFile ? try Self.text(of: String(parts[1].dropFirst())) : String(parts[1])
        )
        guard !isFromFile || !value.allSatisfy(\.isWhitespace) else {
            throw Complaint("the file is empty; to remove the field, write \(field.name)=", .usage)
        }
    }

    /// - Parameter name: That of the object.
    func apply(to body: inout ObjectBody, named name: String) throws {
        // A recipient or an alias may be written with or without its domain.
        func plain(_ text: some StringProtocol) -> String {
            let (text, suffix) = (text.lowercased(), "@" + name.lowercased())
            return text.hasSuffix(suffix) ? String(text.dropLast(suffix.count)) : text
        }
        body.noteProvidersEdit(of: field.name)
        let old = operation == .set ? nil : body.fields[field.name]
        switch field.form {
        case .text: body.fields[field.name] = .text(isFromFile ? Self.trimmed(value[...]) : value)
        case .number:
            guard value.isEmpty || UInt32(value) != nil else {
                throw Complaint("`\(field.name)` must be a number", .usage)
            }
            body.fields[field.name] = Int64(value).map(ObjectBody.Value.number)
        case .flag:
            guard
                let flag = ["true": true, "yes": true, "false": false, "no": false, "": false][
                    value.lowercased()]
            else {
                throw Complaint("`\(field.name)` must be true or false", .usage)
            }
            body.fields[field.name] = .flag(flag)
        case .list:
            var named: Set<String> = []
            let (known, given) = (old?.items ?? [], try items().filter { named.insert(plain($0)).inserted })
            let rest = known.filter { !named.contains(plain($0)) }
            guard operation != .remove || rest.count < known.count else { throw absent }
            body.fields[field.name] = .list(rest + (operation == .remove ? [] : given))
        case .table:
            var table = if case .table(let known)? = old { known } else { [String: String]() }
            var keys = Dictionary(table.keys.map { (plain($0), $0) }) { $1 }
            for (written, given) in try rows() {
                let key = keys[plain(written)] ?? written
                keys[plain(written)] = key
                let (known, named) = (Self.words((table[key] ?? "")[...]), Set(given.map(plain)))
                let rest = known.filter { !named.isEmpty && !named.contains(plain($0)) }
                guard operation != .remove || rest.count < known.count else { throw absent }
                let targets = rest + (operation == .remove ? [] : given)
                table[key] = operation == .remove && targets.isEmpty ? nil : targets.joined(separator: ",")
            }
            body.fields[field.name] = .table(table)
        }
    }

    private var absent: Complaint { Complaint("`\(field.name)` does not have that", .notFound) }

    private static func words(_ text: Substring) -> [String] {
        text.split { $0 == "," || $0.isWhitespace }.map(String.init)
    }

    /// Each is written as `NAME: TARGET, TARGET`, as for postmap, or as a row of a spreadsheet.
    private func rows() throws -> [(key: String, targets: [String])] {
        var (rows, hasHeading) = ([(key: String, targets: [String])](), false)
        let lines = value.split(omittingEmptySubsequences: false) { $0.isNewline || !isFromFile && $0 == ";" }
        for (number, line) in zip(1..., lines.map(Self.trimmed)) {
            let end = line.firstIndex { ":,;".contains($0) || $0.isWhitespace } ?? line.endIndex
            let separator = line[end...].first
            let row = AliasRow(separator == ":" ? "\(line[..<end]) \(line[end...].dropFirst())" : line)
            guard let key = row.words.first else { continue }
            if isFromFile, rows.isEmpty, !hasHeading, separator != ":", row.isHeading {
                hasHeading = true
                continue
            }
            let isEmptyCell = hasHeading && lines[number - 1].first == "\t" || line.hasPrefix("\"\"")
            guard end != line.startIndex, !isEmptyCell else {
                throw Complaint("line \(number) has no name before its targets; add it", .usage)
            }
            // A title or a column of notes would become aliases.
            if separator == "," || separator == ";", !hasHeading,
                let word = row.words.first(where: { !$0.contains("@") })
            {
                throw Complaint(
                    "line \(number): `\(Table.harmless(word))` is not an address; write NAME:TARGET, or a table "
                        + "with only the columns Alias and Target", .usage)
            }
            rows.append((key, Array(row.words.dropFirst())))
        }
        guard !isFromFile || !rows.isEmpty else {
            throw Complaint("the file has no entry; to remove the field, write \(field.name)=", .usage)
        }
        return rows
    }

    /// A file with addresses may be an export with a title row and other columns.
    private func items() throws -> [String] {
        if isFromFile, field.name == "recipients", let active = try panelMailboxes() { return active }
        guard isFromFile, field.name == "recipients", value.contains("@") else {
            let lines = value.split(whereSeparator: \.isNewline).filter { $0.first != "#" }.map(Self.words)
            // A title or a second column would become recipients.
            let titles = ["name", "login", "user", "username", "mailbox", "mail", "email", "e-mail", "alias"]
            let isTable =
                lines.contains { $0.count > 1 } || titles.contains(lines.first?.first?.lowercased() ?? "")
            guard !isFromFile || field.name != "recipients" || !isTable else {
                throw Complaint(
                    "the file has a title or several columns; write full addresses, or one name on each line",
                    .usage)
            }
            return Array(lines.joined())
        }
        let file = try ColumnFile<ListAddress>(Array(value.utf8))
        guard let line = file.badLines.first else { return file.addresses.map(\.description) }
        throw Complaint("line \(line) of the file does not have exactly one address; correct it", .usage)
    }

    /// The active mailboxes. Nil if the file is not a control panel's table.
    private func panelMailboxes() throws -> [String]? {
        do {
            let table = try PanelTable(Array(value.utf8)) {
                $0.contains("localpart")
                    || !$0.isDisjoint(with: PanelTable.stateTitles)
                        && !$0.isDisjoint(with: PanelTable.addressTitles)
            }
            if let problem = table?.problems.first { throw problem }
            return try table?.rows.filter { try $0.allows(PanelTable.stateTitles) }.map { try $0.address() }
        } catch { throw Complaint(Table.harmless("\(error)"), .usage) }
    }

    static func text(of path: String) throws -> String { try read(path) { try FileText($0).text } }

    /// Reads standard input for `-`. An error gets the name of the file.
    static func read<Content>(_ path: String, with parse: ([UInt8]) throws -> Content) throws -> Content {
        do {
            let limit = 1 << 30
            return try parse(
                path == "-" ? SmallFile.read(0, limitOctets: limit) : SmallFile(path).read(limitOctets: limit)
            )
        } catch { throw Complaint("\(Table.harmless(path)): \(error)", .usage) }
    }

    private static func trimmed(_ text: Substring) -> String {
        var text = text.drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}

extension ObjectBody.Value {
    var items: [String] { if case .list(let items) = self { items } else { [] } }
}
