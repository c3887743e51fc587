package import DNSRecords
package import FilterValues
package import MailValues
import MessageAnalysis

/// The MX hosts of one of our domains. A backup MX accepts strangers' mail for us, as an open relay does.
package struct MailExchangers: Sendable {
    static let hostsMost = 10

    private var addresses: Set<IPAddress> = []
    private var domains: Set<String> = []

    /// Nil if DNS fails.
    package init?(of domain: Domain, resolver: any DNSResolver) async {
        guard let records = await existing({ try await resolver.mx(domain.name) }) else { return nil }
        for name in records.prefix(Self.hostsMost).map(\.exchange) where !name.isEmpty {
            guard let v4 = await existing({ try await resolver.addressesV4(name) }),
                let v6 = await existing({ try await resolver.addressesV6(name) })
            else { return nil }
            addresses.formUnion(v4 + v6)
            domains.insert(HostName(name).registrableDomain)
        }
    }

    /// A service may send from other hosts than those that receive, so its domain also matches.
    package func includes(_ host: IPAddress, named reverseName: ReverseName) -> Bool {
        if case .confirmed(let name) = reverseName, domains.contains(HostName(name).registrableDomain) {
            return true
        }
        return addresses.contains(host)
    }
}

extension RelayEvidence {
    /// Looks up the reverse name of a host that has no session with this node.
    package mutating func addReverseName(of host: IPAddress, resolver: any DNSResolver) async {
        if await existing({ try await resolver.names(of: host) })?.isEmpty == true { add(.missing, of: host) }
    }
}

/// The records of a name, or none if it does not exist. Nil if DNS fails.
private func existing<Value>(_ lookup: () async throws -> DNSAnswer<Value>) async -> [Value]? {
    do { return try await lookup().values } catch DNSError.noSuchName { return [] } catch { return nil }
}
