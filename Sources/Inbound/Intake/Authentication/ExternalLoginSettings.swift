package import Cryptography
package import MailValues
package import RoutingPolicy

/// Where the names that are not in the account file log in, and which senders they may use.
package struct ExternalLoginSettings: Sendable, Equatable {
    package struct LDAP: Sendable, Equatable {
        package var directory = ""
        package var filter: String?
        /// If not empty, only their members may submit mail.
        package var groups: [GroupName] = []

        package init() {}
    }

    package struct Dovecot: Sendable, Equatable {
        package var socket = NeighbourAddress.unix(path: "/run/dovecot/auth-client")
        package var timeout = Duration.seconds(10)

        package init() {}
    }

    package var ldap: LDAP?
    package var dovecot: Dovecot?
    /// Entries of a `SenderScope`. `%u` is the user's name without its domain, and `%d` that domain.
    package var senders: [String] = []
    package var cacheTime = Duration.seconds(60)

    package init() {}

    package var isUsed: Bool { ldap != nil || dovecot != nil }

    /// Whether the text may be in `senders`. A name must never become `*` or a domain.
    package static func isSenderPattern(_ text: String) -> Bool {
        guard let entry = filled(text, user: "user", domain: "example.org") else { return false }
        return SenderScope([entry]) != nil && !text.hasPrefix("*@") && (entry == text || text.contains("@"))
    }

    /// - Parameter addresses: from the source. Users may be able to edit them, so each counts only as one mailbox.
    package func senders(of name: PreparedName, addresses: [String]) -> SenderScope {
        let parts = name.text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
        let entries =
            addresses.filter { $0.utf8.first != 0x40 && $0.utf8.contains(0x40) }
            + senders.compactMap { Self.filled($0, user: parts[0], domain: parts.dropFirst().first ?? "") }
        return SenderScope(entries.filter { SenderScope([$0]) != nil }) ?? SenderScope()
    }

    /// Nil if a placeholder is unknown or has no usable value.
    private static func filled(_ pattern: String, user: Substring, domain: Substring) -> String? {
        let pieces = pattern.split(separator: "%", omittingEmptySubsequences: false)
        var text = String(pieces[0])
        for piece in pieces.dropFirst() {
            let value = piece.first == "u" ? user : piece.first == "d" ? domain : ""
            guard let first = value.first, first != ".", first != "*" else { return nil }
            text += value + piece.dropFirst()
        }
        return text
    }
}
