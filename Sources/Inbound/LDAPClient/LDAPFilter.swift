/// A search filter (RFC 4515). Values are escaped, so text from a client cannot change what it means.
package struct LDAPFilter: Sendable, Hashable {
    package let text: String

    /// Active Directory's bitwise test of the flag ACCOUNTDISABLE.
    package static let disabledAccount = equal("userAccountControl:1.2.840.113556.1.4.803:", "2")

    private init(text: String) { self.text = text }

    /// Replaces `%x` with the value of `x`, and `%%` with `%`. The outer parentheses are optional.
    package init(_ template: String, _ values: [Character: String] = [:]) {
        var (text, rest) = ("", template[...])
        while let letter = rest.popFirst() {
            if letter == "%", let name = rest.popFirst() {
                // An unknown placeholder makes the filter invalid.
                text += name == "%" ? "%" : values[name].map(Self.escaped) ?? "\\?"
            } else {
                text.append(letter)
            }
        }
        self.text = template.first == "(" ? text : "(\(text))"
    }

    package static func equal(_ attribute: String, _ value: String) -> Self {
        Self(text: "(\(attribute)=\(escaped(value)))")
    }

    package static func all(_ parts: [Self]) -> Self { Self(text: "(&\(parts.map(\.text).joined()))") }
    package static func any(_ parts: [Self]) -> Self { Self(text: "(|\(parts.map(\.text).joined()))") }
    package static func not(_ part: Self) -> Self { Self(text: "(!\(part.text))") }

    /// Whether libldap can send the filter, and it has only these placeholders, and only in values.
    package static func isValid(_ template: String, placeholders: String) -> Bool {
        let text = Self(template, Dictionary(placeholders.map { ($0, "*") }) { $1 }).text
        // libldap also encodes `(a=1)(b=2)`, which servers refuse.
        var depth = 0
        for octet in text.utf8.dropLast() {
            depth += octet == 0x28 ? 1 : octet == 0x29 ? -1 : 0
            if depth == 0 { return false }
        }
        return LDAPConnection.canEncode(filter: text)
    }

    /// RFC 4515 §3 allows escaping any octet.
    private static func escaped(_ value: String) -> String {
        value.utf8.map { octet in
            (0x21...0x7E).contains(octet) && !"()*\\".utf8.contains(octet)
                ? String(UnicodeScalar(octet)) : (octet < 16 ? "\\0" : "\\") + String(octet, radix: 16)
        }.joined()
    }
}
