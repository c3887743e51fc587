import MailValues

/// Finds the mail addresses in LDIF (RFC 2849), as `ldifde` and `ldapsearch` write it.
enum RecipientLDIF {
    /// In lower case. Each value is an address.
    private static let addressAttributes = ["mail", "mailalternateaddress", "maillocaladdress", "mailalias"]

    /// The first line that is no comment begins a record, or names the version.
    static func isLDIF(_ text: FileText) -> Bool {
        let first = text.lines.first { line in line.octets.first.map { $0 != 0x23 && $0 != 0x20 } ?? false }
        guard let first else { return false }
        let octets: [UInt8] = first.octets.prefix(40).filter { $0 != 0x20 }
        let start = String(decoding: octets, as: UTF8.self).lowercased()
        return start.hasPrefix("dn:") || start.hasPrefix("version:1")
    }

    /// The same number of lines: `smtp:ADDRESS` where an address begins, and nothing elsewhere.
    static func addresses(in text: FileText) throws(FileText.Problem) -> [UInt8] {
        var result: [UInt8] = []
        var lines = Array(text.lines)[...]
        while let line = lines.popFirst() {
            var (octets, isGuess, count) = (Array(line.octets), line.isGuess, 1)
            while let next = lines.first, next.octets.first == 0x20, !octets.isEmpty {
                octets += next.octets.dropFirst()
                (isGuess, count) = (isGuess || next.isGuess, count + 1)
                lines.removeFirst()
            }
            if let address = try address(in: octets, line: line.number) {
                guard !isGuess else { throw .init(line: line.number, message: FileText.guessRemedy) }
                result += Array("smtp:".utf8) + address
            }
            result += repeatElement(0x0A, count: count)
        }
        return result
    }

    private static func address(in octets: [UInt8], line: Int) throws(FileText.Problem) -> [UInt8]? {
        guard let first = octets.first, first != 0x23, first != 0x20 else { return nil }
        guard let colon = octets.firstIndex(of: 0x3A) else {
            throw .init(line: line, message: "expected `attribute: value`; the LDIF export may be cut off")
        }
        // An option may follow the name: `proxyAddresses;range=0-1499`.
        let name = String(decoding: octets[..<colon].prefix { $0 != 0x3B }, as: UTF8.self).lowercased()
        let rest = octets[(colon + 1)...]
        guard name == "proxyaddresses" || addressAttributes.contains(name) else {
            try check(name, String(decoding: RecipientList.trimmed(rest), as: UTF8.self), line: line)
            return nil
        }
        let value = try value(rest, line: line)
        guard name == "proxyaddresses" else { return value }
        let type = String(decoding: value.prefix(5), as: UTF8.self).lowercased()
        return type == "smtp:" ? Array(value.dropFirst(5)) : nil
    }

    /// A second colon means Base64.
    private static func value(_ text: ArraySlice<UInt8>, line: Int) throws(FileText.Problem) -> [UInt8] {
        guard text.first != UInt8(ascii: "<") else {
            throw .init(line: line, message: "this value is a URL; export the addresses themselves")
        }
        guard text.first == 0x3A else { return Array(RecipientList.trimmed(text)) }
        guard let value = Base64.decode(RecipientList.trimmed(text.dropFirst())) else {
            throw .init(line: line, message: "this value is not Base64; the LDIF export may be cut off")
        }
        return value.filter { $0 > 0x20 }
    }

    /// Refuses a file that does not list all entries.
    private static func check(_ name: String, _ value: String, line: Int) throws(FileText.Problem) {
        let shown = value.printable(limit: 80)
        if name == "changetype", value.lowercased() != "add" {
            throw .init(line: line, message: "`changetype: \(shown)` is a change; export the entries instead")
        }
        if name == "result", value.first != "0" {
            throw .init(
                line: line,
                message:
                    "the search ended with `\(shown)`, so addresses may be missing; export them again, with paging"
            )
        }
    }
}
