import CustomerObjects
import DNSRecords
import MailAuthentication
import MailValues

/// The names and addresses by which an MX record can name a member.
struct MailHosts: Codable, Sendable {
    var names: Set<String> = []
    var addresses: Set<String> = []
    /// One for each member that handles mail.
    var endpoints: [MemberEndpoints]?
}

/// Searches the DNS for the proof of one domain.
struct ProofLookup: Sendable {
    enum Outcome: Sendable, Equatable {
        case found(DomainProof)
        case absent
        /// A lookup has failed, so a proof may exist.
        case unknown
    }

    /// The MX hosts whose addresses are looked up.
    static let hostsMost = 10
    /// Many parked domains have an MX host with such an address.
    private static let nowhere = NetworkSet(
        ["127.0.0.0/8", "0.0.0.0/8", "::/127"].compactMap { Network($0) })

    private let resolver: any DNSResolver
    private let hosts: MailHosts
    private(set) var hasFailed = false

    init(_ resolver: any DNSResolver, _ hosts: MailHosts) { (self.resolver, self.hosts) = (resolver, hosts) }

    /// - Parameters:
    ///   - record: The text of the tenant's TXT record.
    ///   - keys: The DKIM keys whose records also count.
    mutating func outcome(for name: String, record: String?, keys: [DKIMSigningKey] = []) async -> Outcome {
        if await isMailHost(of: name) { return .found(.mx) }
        if let record,
            await values({ try await $0.txt(name) })?.contains(where: { Self.plain($0) == record }) == true
        {
            return .found(.txt)
        }
        for key in keys where await key.problemInDNS(resolver: resolver) == nil { return .found(.txt) }
        return hasFailed ? .unknown : .absent
    }

    mutating func addresses(of host: String) async -> [String] {
        let first = await values { try await $0.addressesV4(host) } ?? []
        let second = await values { try await $0.addressesV6(host) } ?? []
        return (first + second).filter { !Self.nowhere.contains($0) }.map(\.description)
    }

    private mutating func isMailHost(of name: String) async -> Bool {
        guard let records = await values({ try await $0.mx(name) }) else { return false }
        // Without an MX record, the domain itself is its mail host.
        let names =
            records.isEmpty ? [name] : records.sorted { $0.preference < $1.preference }.map(\.exchange)
        guard hosts.names.isDisjoint(with: names) else { return true }
        for host in names.prefix(Self.hostsMost) where await isMember(host) { return true }
        return false
    }

    mutating func isMember(_ host: String) async -> Bool {
        guard !hosts.names.contains(host) else { return true }
        let found = host.isEmpty ? [] : await addresses(of: host)
        return !hosts.addresses.isDisjoint(with: found)
    }

    mutating func values<Value>(
        _ ask: (any DNSResolver) async throws -> DNSAnswer<Value>
    ) async -> [Value]? {
        do { return try await ask(resolver).values } catch {
            switch error as? DNSError {
            case .noSuchName?, .badName?: break
            case .temporary?, .bogus?, nil: hasFailed = true
            }
            return nil
        }
    }

    /// People paste the quotes and spaces around a record too.
    private static func plain(_ octets: [UInt8]) -> String {
        String(decoding: octets.filter { $0 > 0x20 && $0 != 0x22 }, as: UTF8.self).lowercased()
    }
}
