package import MailValues

/// The route of one address. It overrides the route of its domain.
package struct AddressRoute: Sendable, Equatable {
    /// The address, for `RouteTable.choosing`. The name of a sender route has no `@`.
    package let name: String
    package let route: Route

    package static func isName(_ name: String) -> Bool { name.utf8.contains(UInt8(ascii: "@")) }
}

extension RouteTable {
    /// The routes of single addresses in a domain: those of this table, which come first, and the domain's own.
    /// With `withClaims`, an unproved domain counts even if this table does not include claims.
    package func addressRoutes(in domain: Domain, withClaims: Bool = false) -> [[String: Route]] {
        var tables = addresses.value(for: domain).map { [$0] } ?? []
        let own = withClaims ? domains.domain(domain) : visibleDomain(domain)
        if let routes = own?.addressRoutes, !routes.isEmpty { tables.append(routes) }
        return tables
    }

    /// A subaddress without a route of its own takes that of its user.
    package func addressRoute(for mailbox: Mailbox) -> AddressRoute? {
        let tables = addressRoutes(in: mailbox.domain)
        guard !tables.isEmpty else { return nil }
        let address = LookupAddress(mailbox)
        for name in [address.name, String(address.name.prefix { separators?.contains($0) != true })] {
            guard let route = tables.compactMap({ $0[name] }).first else { continue }
            return AddressRoute(name: "\(name)@\(address.domain)", route: route)
        }
        return nil
    }

    /// The table for the target of a path. If the sender route refuses its domain, that still applies.
    func choosing(_ senderRoute: String?, for target: RecipientPath.Step) -> RouteTable {
        var table = self
        if target.owner != nil { table.includesClaims = true }
        if senderRoute != nil { table = table.choosing(senderRoute) }
        let recipient = target.address
        if let own = table.addressRoute(for: recipient) {
            switch senderRoute.flatMap({ senderRoutes[$0]?.routes.value(for: recipient.domain) }) {
            case .refuse: break
            case .mx, .smarthost, .lmtp, nil: table = table.choosing(own.name)
            }
        }
        return consume table
    }
}
