package import MailValues

/// A file of recipients: one local part or address a line, `#` begins a comment.
///
/// Exports of other systems are read too: `SMTP:anna@example.org` as Active Directory has it, several addresses on a
/// line, tables with a column of addresses, and LDIF. What could mean two things is refused, with its line.
package struct RecipientList: Sendable, Equatable {
    package typealias Problem = FileText.Problem

    /// Octets of one entry; a local part has 64, a domain 255 (RFC 5321 §4.5.3.1).
    package static let lineOctets = 512
    /// Doubts that are told one by one.
    static let doubtsTold = 5

    package private(set) var localParts: [String] = []
    /// Lines that are read, but perhaps not as they were meant.
    package private(set) var doubts: [Problem] = []
    private var doubtsMore = 0

    /// Reads the text of a list for `domain`; an address must be of that domain.
    package init(parsing file: [UInt8], domain: Domain) throws(Problem) {
        // The first octets of .xlsx and .ods, and of .xls.
        guard !file.starts(with: [0x50, 0x4B, 3, 4]), !file.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            throw Problem(
                line: 1, message: "this is a spreadsheet or an archive, not a text file; save it as CSV")
        }
        let text = try Self.lines(of: file)
        let reader = RecipientEntryReader(domain: domain)
        // Nearly all files have one name a line and nothing else; a million of them should not delay a reload.
        var unusual: [Unusual] = []
        // Lines like `Scanner #2,anna@example.org`, which may be rows of a table.
        var cut: [FileText.Line] = []
        var isScreenTable = false
        for line in text.lines {
            var entry = Self.trimmed(line.octets)
            guard !entry.isEmpty else { continue }
            if RecipientTable.mayBeCutRow(line, entry) { cut.append(line) }
            if localParts.isEmpty, unusual.count == 1, !unusual[0].entry.contains(0x40),
                RecipientEntryReader.isRuler(entry), entry.contains(0x20), unusual[0].entry.contains(0x20)
            {
                // The headings of PowerShell's Format-Table, and the ruler below them.
                unusual = []
                isScreenTable = true
                continue
            }
            if isScreenTable { entry = RecipientEntryReader.typedList(in: line.octets) ?? entry }
            if let localPart = reader.plainLocalPart(entry) ?? reader.exportedLocalPart(entry) {
                localParts.append(localPart)
            } else {
                unusual.append(Unusual(line: line, entry: entry, entriesBefore: localParts.count))
            }
        }
        for each in unusual where Self.isShortenedExport(each.entry) {
            note(
                "PowerShell has left out addresses here; export them with `Select-Object -ExpandProperty`",
                each.line.number)
        }
        // One odd line among many names was always borne, and makes no table.
        let divided = unusual.count { RecipientTable.hasSeparator($0.entry) }
        let cutOnly = cut.count { !RecipientTable.hasSeparator(Self.trimmed($0.octets)) }
        if divided > 0, (divided + cutOnly) * 2 >= localParts.count + unusual.count {
            localParts = []
            try readTable(text, reader)
        } else {
            var isBelowEntry = false
            for each in unusual {
                if !isBelowEntry, each.entriesBefore == 0, isTitle(each, of: text) { continue }
                isBelowEntry = true
                for entry in RecipientTable.addresses(on: each.entry) ?? [each.entry] {
                    try add(entry, each.line, reader)
                }
            }
            let read = unusual.map { ($0.line.number, $0.line.octets[..<$0.entry.endIndex]) }
            noteIgnored(in: read + cut.map { ($0.number, $0.octets) }, reader)
        }
        try judgeWhole(text)
        if doubtsMore > 0, let last = doubts.last {
            doubts.append(Problem(line: last.line, message: "and \(doubtsMore) more lines like this"))
        }
    }

    /// The file with each entry or row on one line, which has the number of the line where it begins.
    private static func lines(of file: [UInt8]) throws(Problem) -> FileText {
        let text = try FileText(file)
        if RecipientLDIF.isLDIF(text) { return try FileText(RecipientLDIF.addresses(in: text)) }
        // From the file, because the text no longer shows which lines were not UTF-8.
        guard let joined = try CSV.joiningRows(of: file, breaksMost: RecipientTable.breaksMost) else {
            return text
        }
        return joined
    }

    /// The first address, where others are names alone, with its line.
    package static func firstAddress(in file: [UInt8]) -> (address: String, line: Int)? {
        guard let text = try? lines(of: file) else { return nil }
        for line in text.lines {
            let entry = trimmed(line.octets)
            if entry.contains(0x40) { return (String(decoding: entry, as: UTF8.self), line.number) }
        }
        return nil
    }

    /// PowerShell ends a long list with dots, and Export-Csv writes a list's type in place of its values.
    private static func isShortenedExport(_ entry: ArraySlice<UInt8>) -> Bool {
        ["...", "…"].contains { entry.reversed().drop { $0 == 0x7D }.starts(with: $0.utf8.reversed()) }
            || entry.indices.contains {
                entry[$0] == 0x41 && entry[$0...].starts(with: "ADPropertyValueCollection".utf8)
            }
    }

    /// A line that is more than a name.
    private struct Unusual {
        let line: FileText.Line
        let entry: ArraySlice<UInt8>
        /// Names on the lines above it.
        let entriesBefore: Int
    }

    private mutating func add(
        _ entry: ArraySlice<UInt8>, _ line: FileText.Line, _ reader: RecipientEntryReader
    ) throws(Problem) {
        guard !line.isGuess || entry.allSatisfy({ $0 < 0x80 }) else {
            throw Problem(line: line.number, message: FileText.guessRemedy)
        }
        let read = try reader.read(entry, line: line.number)
        localParts += read.localParts
        if let doubt = read.doubt { note(doubt, line.number) }
    }

    private mutating func note(_ message: String, _ line: Int) {
        if doubts.count < Self.doubtsTold {
            doubts.append(Problem(line: line, message: message))
        } else {
            doubtsMore += 1
        }
    }

    /// Names the addresses of the domain that stand in these texts and are not recipients, once for each line.
    private mutating func noteIgnored(
        in texts: [(line: Int, octets: ArraySlice<UInt8>)], _ reader: RecipientEntryReader
    ) {
        guard !texts.isEmpty else { return }
        let known = RecipientSet(localParts)
        var lines: Set<Int> = []
        for (line, octets) in texts {
            let ignored = reader.ownLocalParts(in: octets) { known.match($0) == .none }
            guard !ignored.isEmpty, lines.insert(line).inserted else { continue }
            let addresses = ignored.map { "\($0)@\(reader.domain)" }.joined(separator: ", ")
            note(
                "mail for `\(addresses.printable(limit: 200))` is refused, because it is in a comment or in other "
                    + "text; give each address its own cell or line, or delete it", line)
        }
    }

    /// `Recipients of example.org` above a list of addresses.
    private mutating func isTitle(_ unusual: Unusual, of text: FileText) -> Bool {
        let entry = unusual.entry
        guard !entry.contains(0x40) else { return false }
        let below = Self.entry(below: unusual.line.number, in: text)
        let heading = RecipientHeading(String(decoding: entry, as: UTF8.self))
        let isQuoted = entry.first == UInt8(ascii: "\"")
        if isQuoted, below?.contains(0x40) ?? true {
            // `"mail"` is the heading of an export, also of one without a user. No other word is lost on a guess.
            if heading != nil { return true }
            if !entry.contains(0x20), below?.first ?? 0x22 == 0x22 {
                let word = String(decoding: entry, as: UTF8.self).printable(limit: 80)
                note(
                    "`\(word)` is read as a mailbox name; if it is a heading, delete it",
                    unusual.line.number)
            }
        }
        // Only where addresses follow: in a list of names it would be one of them, written wrongly.
        guard let below, below.contains(0x40) else { return false }
        // `"PrimarySmtpAddress"`, as a table of one column begins.
        if heading == .certain { return true }
        guard entry.contains(0x20), entry.first != 0x22 else { return false }
        note("ignored as a title; delete it, or begin it with `#`", unusual.line.number)
        return true
    }

    /// The next line that says anything.
    private static func entry(below line: Int, in text: FileText) -> ArraySlice<UInt8>? {
        text.lines.lazy.filter { $0.number > line }.map { trimmed($0.octets) }
            .first { !$0.isEmpty && !RecipientEntryReader.isRuler($0) }
    }

    // MARK: Tables

    private mutating func readTable(_ text: FileText, _ reader: RecipientEntryReader) throws(Problem) {
        let table = try RecipientTable(text.lines.lazy.map { ($0, Self.trimmed($0.octets)) }, reader)
        try addRows(of: table, reader)
        noteIgnored(in: table.looseTexts, reader)
    }

    private mutating func addRows(of table: RecipientTable, _ reader: RecipientEntryReader) throws(Problem) {
        switch table.form {
        case .list:
            let heading = table.loneHeading
            if let heading {
                note(
                    "ignored as a heading; delete it, or begin it with `#`", heading.line.number)
            }
            for row in table.rows where row.line.number != heading?.line.number {
                for cell in row.cells where !cell.isEmpty { try add(cell, row.line, reader) }
            }
        case .columns(let columns, let others, let first):
            var strangers = 0
            var stranger: (line: Int, address: String)?
            for row in table.rows where row.line.number >= first {
                for address in try table.addresses(in: row, columns, reader) {
                    if let localPart = try reader.localPart(ofOwn: address, line: row.line.number) {
                        localParts.append(localPart)
                    } else {
                        strangers += 1
                        stranger = stranger ?? (row.line.number, address)
                    }
                }
            }
            try addOthers(others, of: table, from: first, reader)
            guard let stranger else { return }
            let address = stranger.address.printable(limit: 80)
            guard !localParts.isEmpty else {
                throw Problem(
                    line: stranger.line,
                    message: "neither `\(address)` nor any other address is in \(reader.domain)")
            }
            note(
                strangers == 1
                    ? "`\(address)` is not in \(reader.domain) and is ignored"
                    : "`\(address)` and \(strangers - 1) more are not in \(reader.domain) and are ignored",
                stranger.line)
        }
    }

    /// Addresses of this domain count in whatever column they stand: without them their mail would be refused.
    private mutating func addOthers(
        _ columns: [RecipientTable.Column], of table: RecipientTable, from first: Int,
        _ reader: RecipientEntryReader
    ) throws(Problem) {
        guard !columns.isEmpty else { return }
        var known = Set(localParts.map { $0.lowercased() })
        for column in columns {
            var line: Int?
            for row in table.rows where row.line.number >= first {
                for address in try table.addresses(in: row, other: column) {
                    guard let localPart = try reader.localPart(ofOwn: address, line: row.line.number),
                        known.insert(localPart.lowercased()).inserted
                    else { continue }
                    localParts.append(localPart)
                    line = line ?? row.line.number
                }
            }
            guard let line, !RecipientHeading.isAddress(column.heading) else { continue }
            let heading = column.heading.isEmpty ? "" : " (`\(column.heading.printable(limit: 40))`)"
            note(
                "column \(column.index + 1)\(heading) holds more addresses of \(reader.domain), and they are "
                    + "recipients too; if they should not be, delete the column", line)
        }
    }

    // MARK: The whole

    /// What shows only in all of it.
    private mutating func judgeWhole(_ text: FileText) throws(Problem) {
        let first = text.lines.lazy.map { (number: $0.number, entry: Self.trimmed($0.octets)) }
            .first { !$0.entry.isEmpty }
        guard let first, let name = localParts.first else { return }
        let word = String(decoding: first.entry.prefix { !";,|\t".utf8.contains($0) }, as: UTF8.self)
        if [word, name].allSatisfy({ PanelTable.key(of: $0) == "localpart" }) {
            localParts.removeFirst()
            return
        }
        guard name == word else { return }
        if localParts.count == 1, let meant = RecipientWord(word) {
            let message = "`\(word)` is read as a mailbox name; \(meant.remedy)"
            // Nobody has a mailbox called `*`; there are some called `all`.
            guard word != "*" else { throw Problem(line: first.number, message: message) }
            note(message, first.number)
        }
        if let heading = RecipientHeading(word),
            Self.entry(below: first.number, in: text)?.contains(0x40) ?? true
        {
            if heading == .certain {
                localParts.removeFirst()
            } else {
                note(
                    "`\(word)` is read as a mailbox name; if it is a heading, delete it",
                    first.number)
            }
        }
    }

    static func trimmed(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        // A `#` inside an address is legal (RFC 5322 §3.2.3), so a comment begins a line or follows a space.
        var line = line
        var isQuoted = false
        for index in line.indices {
            if line[index] == UInt8(ascii: "\"") {
                isQuoted = !isQuoted && line[(index + 1)...].contains(UInt8(ascii: "\""))
            } else if line[index] == UInt8(ascii: "#"), !isQuoted,
                index == line.startIndex || line[index - 1] == 0x20 || line[index - 1] == 0x09
            {
                line = line[..<index]
                break
            }
        }
        func isBlank(_ octet: UInt8) -> Bool { octet == 0x20 || octet == 0x09 }
        line = line.drop(while: isBlank)
        while let last = line.last, isBlank(last) { line = line.dropLast() }
        return line
    }
}

/// Words that people write for everybody or nobody where names of mailboxes are expected.
package enum RecipientWord {
    case everybody
    case nobody

    package init?(_ text: some StringProtocol) {
        switch text.lowercased() {
        case "any", "all", "*", "everybody", "everyone", "anybody", "anyone", "every", "true", "yes", "*@*":
            self = .everybody
        case "none", "nobody", "no", "false", "off", "null", "nil", "empty": self = .nobody
        default: return nil
        }
    }

    /// The right form.
    package var remedy: String {
        switch self {
        case .everybody: "to accept all recipients, write `recipients: any` in the configuration"
        case .nobody: "to accept only postmaster and abuse, write `recipients: []` in the configuration"
        }
    }
}

/// Recognises the column headings of exported address lists.
enum RecipientHeading {
    /// No mailbox is called so.
    case certain
    /// `mail` or `recipients`: a heading, or a mailbox.
    case possible

    /// Letters alone, in lower case: `E-Mail Address` is `emailaddress`.
    private static let certainWords: Set<String> = [
        "emailaddress", "emailaddresses", "mailaddress", "mailadresse", "emailadresse", "emailadressen",
        "proxyaddress", "proxyaddresses", "primarysmtpaddress", "smtpaddress", "smtpaddresses",
        "windowsemailaddress", "mailalternateaddress", "adressemail", "adresseemail", "correoelectronico",
    ]
    private static let possibleWords: Set<String> = [
        "mail", "mails", "email", "emails", "smtp", "address", "addresses", "adresse", "recipient",
        "recipients",
        "mailbox", "mailboxes", "aliases", "courriel", "correo",
    ]

    /// Names to log in with, which look like addresses and often are none.
    private static let loginWords: Set<String> = [
        "userprincipalname", "upn", "login", "loginname", "logonname", "user", "username", "samaccountname",
        "benutzer", "benutzername", "anmeldename", "sip", "sipaddress", "msrtcsipprimaryuseraddress",
    ]

    /// `Alias`, `Zweitadresse`, `Second e-mail`.
    static func isAddress(_ text: String) -> Bool {
        let word = letters(of: text)
        return ["alias", "mail", "address", "adresse"].contains { word.contains($0) }
    }

    static func isLogin(_ text: String) -> Bool { loginWords.contains(letters(of: text)) }

    private static func letters(of text: String) -> String {
        let letters = text.lowercased().unicodeScalars.filter { $0.properties.isAlphabetic }
        return String(String.UnicodeScalarView(letters))
    }

    init?(_ text: String) {
        let word = Self.letters(of: text)
        if Self.certainWords.contains(word) {
            self = .certain
        } else if Self.possibleWords.contains(word) {
            self = .possible
        } else {
            return nil
        }
    }
}
