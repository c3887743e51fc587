import MailValues

/// A file of recipient addresses.
package typealias AddressFile = ColumnFile<ListAddress>

extension ListAddress: ColumnValue {
    package static let columnTitles = [
        "recipientemail", "recipientemailaddress", "recipientaddress", "email", "emailaddress",
        "emailadresse",
        "mailaddress", "mailadresse", "adresseemail", "courriel", "recipient", "empfänger", "address", "mail",
    ]

    package init?(cell: String) {
        guard let address = AddressFile.address(cell) else { return nil }
        self = address
    }

    package static func isResembled(by cell: String) -> Bool { cell.utf8.contains(0x40) }
}

extension AddressFile {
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
}
