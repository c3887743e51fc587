/// One result of a search.
package struct LDAPEntry: Sendable, Equatable {
    /// The distinguished name.
    package let name: String
    private let attributes: [String: [String]]

    package init(name: String, attributes: [String: [String]]) {
        self.name = name
        self.attributes = Dictionary(attributes.map { ($0.key.lowercased(), $0.value) }, uniquingKeysWith: +)
    }

    package subscript(attribute: String) -> [String] { attributes[attribute.lowercased()] ?? [] }

    /// Its mail addresses, if the search asked for `LDAPSettings.addressAttributes`.
    package func addresses(of kind: LDAPSettings.Kind) -> [String] {
        kind.addressAttributes.flatMap { name, prefix in
            self[name].filter { $0.prefix(prefix.count).lowercased() == prefix }
                .map { String($0.dropFirst(prefix.count)) }
        }
    }
}

extension LDAPSettings.Kind {
    /// The attributes with mail addresses, and what stands before an address in each.
    package var addressAttributes: [(name: String, prefix: String)] {
        switch self {
        case .activeDirectory: [("mail", ""), ("proxyAddresses", "smtp:")]
        case .openLDAP:
            [("mail", ""), ("mailLocalAddress", ""), ("mailAlternateAddress", ""), ("mailAlias", "")]
        }
    }
}

/// The directory gave no answer. That is always temporary for an SMTP client.
package struct LDAPFailure: Error, Equatable, CustomStringConvertible {
    /// For the operator. It may quote the server.
    package let description: String

    package init(_ description: String) { self.description = description }
}
