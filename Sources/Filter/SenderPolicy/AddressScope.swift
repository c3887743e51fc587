import MailValues

/// One address, or a domain with its subdomains. It is in lower case, and the domain is in A-labels.
package struct AddressScope: Sendable, Hashable, CustomStringConvertible {
    package static let octetsLongest = 254

    package let description: String

    /// Reads `anna@example.org`, `<anna@example.org>`, `example.org`, `@example.org` or `*@example.org`.
    package init?(_ written: some StringProtocol) {
        var text = written.lowercased()[...]
        if text.first == "<", text.last == ">" { text = text.dropFirst().dropLast() }
        for prefix in ["*@", "@"] where text.hasPrefix(prefix) { text = text.dropFirst(prefix.count) }
        if text.last == "." { text = text.dropLast() }
        let parts = text.split(separator: "@", omittingEmptySubsequences: false)
        guard parts.count <= 2, let domain = Domain(parts[parts.count - 1]).aLabel?.name else { return nil }
        let labels = domain.utf8.split(separator: 0x2E, omittingEmptySubsequences: false)
        description = parts.count == 2 ? "\(parts[0])@\(domain)" : domain
        guard labels.count >= 2, !labels.contains(where: \.isEmpty), IPAddress(domain) == nil,
            domain.allSatisfy({ $0.isLetter || $0.isNumber || "-_.".contains($0) }), !parts[0].isEmpty,
            description.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F && !"*<>,;:\"".utf8.contains($0) }),
            description.utf8.count <= Self.octetsLongest
        else { return nil }
    }

    private init(normalized: String) { description = normalized }

    /// The scopes that contain an address, narrowest first. `anna+shop@` is also in the scope `anna@`.
    static func containing(_ mailbox: Mailbox) -> [AddressScope] {
        guard mailbox.domain.name.utf8.count <= octetsLongest else { return [] }
        var domain = (mailbox.domain.aLabel ?? mailbox.domain).name[...]
        let local = mailbox.localPart.lowercased()
        var texts = ["\(local)@\(domain)"]
        if let plus = local.firstIndex(of: "+") { texts.append("\(local[..<plus])@\(domain)") }
        while let dot = domain.firstIndex(of: ".") {
            texts.append(String(domain))
            domain = domain[dot...].dropFirst()
        }
        return texts.map(AddressScope.init(normalized:))
    }

    /// Higher for a narrower scope: any address, then domains by their depth.
    var narrowness: Int {
        description.contains("@")
            ? Self.octetsLongest + (description.contains("+") ? 1 : 0) : description.count { $0 == "." }
    }
}
