package import Cryptography
internal import MailValues

extension AccountDirectory {
    /// The name of the account that has this name, with its domain in Unicode or in ASCII. Else the name itself.
    package func spelling(of name: PreparedName) -> PreparedName {
        let all = name.spellings
        return all.isEmpty || hasAccount(name) ? name : all.first(where: hasAccount) ?? name
    }
}

extension PreparedName {
    /// The same for both spellings of a name.
    var withASCIIDomain: PreparedName { spellings.first ?? self }

    /// With A-labels, and with U-labels. Empty unless the name has an international domain.
    fileprivate var spellings: [PreparedName] {
        guard let at = text.utf8.lastIndex(of: UInt8(ascii: "@")),
            let ascii = Domain(text[at...].dropFirst()).aLabel, case let unicode = ascii.uLabel,
            unicode.name != ascii.name
        else { return [] }
        return [ascii, unicode].compactMap { PreparedName("\(text[..<at])@\($0.name)") }
    }
}
