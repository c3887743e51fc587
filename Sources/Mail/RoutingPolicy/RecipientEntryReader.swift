import MailValues

/// Reads one entry of a list of recipients, in the ways in which people and other systems write an address.
struct RecipientEntryReader {
    let domain: Domain
    private let domainOctets: [UInt8]
    private let aLabel: Domain?

    init(domain: Domain) {
        self.domain = domain
        domainOctets = Array(domain.name.utf8)
        aLabel = domain.aLabel
    }

    /// The local part of `anna` or `anna@example.org`; nil: the entry is wrong, or needs a closer look.
    func plainLocalPart(_ entry: ArraySlice<UInt8>) -> String? {
        guard entry.count <= RecipientList.lineOctets, entry.first != UInt8(ascii: "'") else { return nil }
        var at: Int?
        for index in entry.indices {
            let octet = entry[index]
            if octet == 0x40 {
                guard at == nil, index > entry.startIndex else { return nil }
                at = index
            } else if !Self.plain[Int(octet)] {
                return nil
            }
        }
        guard let at else {
            return entry.allSatisfy { $0 == 0x2D || $0 == 0x3D }
                ? nil : String(decoding: entry, as: UTF8.self)
        }
        let named = entry[(at + 1)...]
        guard named.count == domainOctets.count,
            zip(named, domainOctets).allSatisfy({ $0 == $1 || $0 >= 0x41 && $0 <= 0x5A && $0 | 0x20 == $1 })
        else { return nil }
        return String(decoding: entry[..<at], as: UTF8.self)
    }

    /// The same for `SMTP:anna@example.org` and `"anna@example.org"`, as exports of any length have them.
    func exportedLocalPart(_ entry: ArraySlice<UInt8>) -> String? {
        var address = entry
        if address.count > 2, address.first == UInt8(ascii: "\""), address.last == UInt8(ascii: "\"") {
            address = address.dropFirst().dropLast()
        }
        if address.count > 5, zip(address, "smtp:".utf8).allSatisfy({ $0 | 0x20 == $1 | 0x20 }) {
            address = address.dropFirst(5)
        }
        return address.contains(0x40) ? plainLocalPart(address) : nil
    }

    /// Whether the octets are one address and nothing else.
    static func isPlainAddress(_ octets: ArraySlice<UInt8>) -> Bool {
        guard let at = octets.firstIndex(of: 0x40), at > octets.startIndex, at + 1 < octets.endIndex,
            octets.count <= RecipientList.lineOctets
        else { return false }
        return octets[..<at].allSatisfy { plain[Int($0)] }
            && octets[(at + 1)...].allSatisfy { plain[Int($0)] && $0 != 0x40 }
    }

    /// What may stand in a local part (RFC 5321 §4.1.2, `Dot-string`), less `*` and `|`, which are slips more often.
    private static let plain: [Bool] = (0..<256).map { octet in
        octet > 0x20 && octet < 0x7F && !"()<>[]:;@\\,\"*|".utf8.contains(UInt8(octet))
    }

    /// A line below a heading, as PowerShell draws it.
    static func isRuler(_ entry: ArraySlice<UInt8>) -> Bool {
        entry.allSatisfy { $0 == 0x2D || $0 == 0x3D || $0 == 0x20 }
    }

    /// Any entry.
    func read(
        _ entry: ArraySlice<UInt8>, line: Int
    ) throws(FileText.Problem) -> (localParts: [String], doubt: String?) {
        if let localPart = plainLocalPart(entry) { return ([localPart], nil) }
        let text = Self.bare(String(decoding: entry, as: UTF8.self))
        if Self.isRuler(entry) || text.isEmpty { return ([], nil) }
        if let typed = Self.typed(text) {
            // One user has addresses in several domains, so others than this one are no mistake.
            var localParts: [String] = []
            for address in typed {
                if let localPart = try localPart(ofOwn: address, line: line) { localParts.append(localPart) }
            }
            return (localParts, nil)
        }
        guard entry.count <= RecipientList.lineOctets else {
            throw .init(line: line, message: "line too long")
        }
        return try read(text: Self.withoutMapValue(Self.unwrapped(text)), line: line)
    }

    private func read(
        text: String, line: Int
    ) throws(FileText.Problem) -> (localParts: [String], doubt: String?) {
        guard !text.isEmpty else { throw .init(line: line, message: "no recipient") }
        let isQuoted = text.utf8.first == UInt8(ascii: "\"")
        guard
            isQuoted
                || !text.unicodeScalars.contains(where: {
                    $0.value < 0x21 || $0.value == 0x7F || Self.isInvisible($0)
                })
        else {
            throw .init(
                line: line,
                message:
                    "expected one recipient per line, without spaces, not `\(text.printable(limit: 80))`; if it is a title, "
                    + "delete it or begin it with `#`")
        }
        guard text.utf8.contains(0x40) else { return ([text], doubt(about: text)) }
        guard let localPart = try localPart(ofOwn: text, line: line) else {
            let named = text.utf8.lastIndex(of: 0x40).map { text[text.utf8.index(after: $0)...] } ?? ""
            throw .init(line: line, message: "\(named.printable(limit: 80)) is not \(domain.name)")
        }
        return ([localPart], doubt(about: localPart))
    }

    /// The local part of an address of our domain; nil: it is of another one.
    func localPart(ofOwn address: String, line: Int) throws(FileText.Problem) -> String? {
        guard address.utf8.count <= RecipientList.lineOctets else {
            throw .init(line: line, message: "line too long")
        }
        guard let at = address.utf8.lastIndex(of: 0x40) else { return address }
        var named = address[address.utf8.index(after: at)...]
        if at > address.startIndex, named.utf8.elementsEqual(domainOctets) { return String(address[..<at]) }
        if named.utf8.last == 0x2E { named = named.dropLast() }
        let other = Domain(named)
        guard other == domain || aLabel != nil && other.aLabel == aLabel else { return nil }
        guard at > address.startIndex else {
            throw .init(
                line: line,
                message: "no local part before the @; \(RecipientWord.everybody.remedy) instead of a list")
        }
        return String(address[..<at])
    }

    /// The local parts of the domain's mail addresses anywhere in a text, if `isMissing` is true for them.
    func ownLocalParts(in text: ArraySlice<UInt8>, where isMissing: (String) -> Bool) -> [String] {
        text.indices.filter { text[$0] == 0x40 }.compactMap { at in
            let before = text[..<at].reversed().prefix { Self.plain[Int($0)] || $0 >= 0x80 || $0 == 0x2A }
            let start = at - before.count
            let host = text[(at + 1)...].prefix {
                Self.plain[Int($0)] && !"{}'+#".utf8.contains($0) || $0 >= 0x80
            }
            let address = Self.bare(String(decoding: text[start..<host.endIndex], as: UTF8.self))
            guard let written = try? localPart(ofOwn: address, line: 0), isMissing(written) else {
                return nil
            }
            // `SIP:anna@example.org` is not a mail address.
            let lead = String(decoding: text[..<start].suffix(8), as: UTF8.self).lowercased()
            guard !Self.otherTypes.contains(where: { lead.hasSuffix("\($0):") }) else { return nil }
            let name = String(written.drop { "#{'\u{201C}\u{201E}\u{2018}\u{AB}".contains($0) })
            return !name.isEmpty && isMissing(name) ? name : nil
        }
    }

    /// No client can name such a mailbox but in quotes.
    private func doubt(about localPart: String) -> String? {
        let octets = localPart.utf8
        guard octets.first != UInt8(ascii: "\"") else { return nil }
        let shown = localPart.printable(limit: 80)
        if localPart == "*" {
            return "`*` is read as a mailbox name, not a wildcard; \(RecipientWord.everybody.remedy)"
        }
        guard let odd = octets.first(where: { "()<>[]:;@\\,\"".utf8.contains($0) }) else { return nil }
        return "`\(shown)` matches nobody: `\(Unicode.Scalar(odd))` is not allowed in an unquoted address"
    }
}

// MARK: What stands around an address

extension RecipientEntryReader {
    /// Types of addresses in Exchange and Active Directory beside SMTP.
    private static let otherTypes: Set<String> = [
        "x500", "x400", "sip", "eum", "spo", "ex", "notes", "ccmail", "msmail", "gwise", "fax", "rfax", "tel",
    ]

    /// The addresses of `SMTP:anna@example.org;smtp:a.doe@example.org;X500:/o=…`; nil: the entry has no types.
    static func typed(_ text: String) -> [String]? {
        // PowerShell draws a list as `{SMTP:anna@example.org, smtp:a.doe@example.org}`.
        let text = text.utf8.first == UInt8(ascii: "{") ? text.dropFirst() : text[...]
        guard let colon = text.utf8.firstIndex(of: 0x3A), isType(text[..<colon]) else { return nil }
        return text.split { ";,| \t".contains($0) }.flatMap(dividedAtPlus).compactMap { part in
            guard part.prefix(5).lowercased() == "smtp:", part.utf8.contains(0x40) else { return nil }
            let address = part.dropFirst(5)
            return String(address.utf8.last == UInt8(ascii: "}") ? address.dropLast() : address)
        }
    }

    /// The list in a row of PowerShell's Format-Table: `Anna   {SMTP:anna@example.org, smtp:a.doe@example.org}`.
    static func typedList(in row: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard let brace = row.firstIndex(of: UInt8(ascii: "{")) else { return nil }
        let list = RecipientList.trimmed(row[brace...])
        return typed(String(decoding: list, as: UTF8.self)) == nil ? nil : list
    }

    private static func isType(_ word: Substring) -> Bool {
        let type = word.lowercased()
        return type == "smtp" || otherTypes.contains(type)
    }

    /// `smtp:a.doe@example.org+SMTP:anna@example.org`, as Microsoft 365 exports it. A `+` before anything but a type is
    /// part of an address.
    private static func dividedAtPlus(_ text: Substring) -> [Substring] {
        guard text.utf8.contains(UInt8(ascii: "+")) else { return [text] }
        var parts: [Substring] = []
        for piece in text.split(separator: "+", omittingEmptySubsequences: false) {
            let isNew = piece.firstIndex(of: ":").map { isType(piece[..<$0]) } ?? false
            if let last = parts.last, !isNew {
                parts[parts.count - 1] = text[last.startIndex..<piece.endIndex]
            } else {
                parts.append(piece)
            }
        }
        return parts
    }

    /// Without `mailto:`, and the inner part of `Anna Doe <anna@example.org>`.
    static func unwrapped(_ text: String) -> String {
        var text = text
        if text.utf8.last == UInt8(ascii: ">"), let open = text.utf8.lastIndex(of: UInt8(ascii: "<")) {
            text = String(text[text.utf8.index(after: open)...].dropLast())
        }
        if text.prefix(7).lowercased() == "mailto:" { text = String(text.dropFirst(7)) }
        return text
    }

    /// `anna@example.org OK`, as tables of Postfix have it.
    static func withoutMapValue(_ text: String) -> String {
        guard text.utf8.first != UInt8(ascii: "\"") else { return text }
        let words = text.split { $0 == " " || $0 == "\t" }
        guard words.count == 2, ["ok", "x", "1", "yes", "true"].contains(words[1].lowercased()) else {
            return text
        }
        return String(words[0])
    }

    /// Without quotes around all of it, and without characters that nobody sees.
    static func bare(_ text: String) -> String {
        var letters = text.unicodeScalars[...]
        func trim() {
            while let first = letters.first, first == " " || isInvisible(first) { letters.removeFirst() }
            while let last = letters.last, last == " " || isInvisible(last) { letters.removeLast() }
        }
        trim()
        // `"anna"` alone is a quoted local part, and means the same.
        let pairs: [Unicode.Scalar: Set<Unicode.Scalar>] = [
            "'": ["'"], "\u{201C}": ["\u{201D}"], "\u{201E}": ["\u{201C}", "\u{201D}"],
            "\u{2018}": ["\u{2019}"],
            "\u{AB}": ["\u{BB}"],
        ]
        if letters.count > 2, let first = letters.first, let last = letters.last {
            let isCell = first == "\"" && last == "\"" && letters.contains("@")
            if isCell || pairs[first]?.contains(last) == true {
                letters = letters.dropFirst().dropLast()
                trim()
            }
        }
        return String(String.UnicodeScalarView(letters))
    }

    /// What web pages and office programs put around words.
    static func isInvisible(_ letter: Unicode.Scalar) -> Bool {
        switch letter.value {
        case 0xA0, 0xAD, 0x2000...0x200F, 0x2028...0x202F, 0x2060...0x206F, 0x3000, 0xFEFF: true
        default: false
        }
    }
}
