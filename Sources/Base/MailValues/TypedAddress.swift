/// An address after its type, as in ORCPT and in delivery reports: `rfc822;anna@example.org` (RFC 3461 §4.2).
package struct TypedAddress: Sendable {
    package let type: String
    package let address: String

    /// Nil without a type. It splits at an octet, because a `Character` would join `;` with a combining mark.
    package init?(_ text: String) {
        let octets = text.utf8
        guard let semicolon = octets.firstIndex(of: 0x3B), semicolon != octets.startIndex else { return nil }
        type = String(decoding: octets[..<semicolon], as: UTF8.self)
        // A report may have spaces after the semicolon.
        address = String(decoding: octets[semicolon...].dropFirst().drop { $0 == 0x20 }, as: UTF8.self)
    }

    package var isUTF8: Bool { type.lowercased() == "utf-8" }

    /// The address as utf-8-addr-unitext, or without `keepsUTF8` as utf-8-addr-xtext (RFC 6533 §3).
    package func escapedAddress(keepsUTF8: Bool) -> String {
        address.unicodeScalars.reduce(into: "") { text, scalar in
            let isPlain = (0x21...0x7E).contains(scalar.value) && !"\\+=".unicodeScalars.contains(scalar)
            if isPlain || keepsUTF8 && scalar.value >= 0xA0 {
                return text.unicodeScalars.append(scalar)
            }
            let digits = String(scalar.value, radix: 16, uppercase: true)
            text += "\\x{\(digits.utf8.count < 2 ? "0" : "")\(digits)}"
        }
    }
}
