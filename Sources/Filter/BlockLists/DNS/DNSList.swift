import Cryptography
import DNSRecords
package import FilterValues
import MailValues

/// The definition of a DNS block list or allow list (RFC 5782).
package struct DNSList: Sendable, Equatable {
    package enum Kind: String, Sendable, CaseIterable {
        case hosts, domains
        /// Mail addresses, queried by their SHA-1.
        case addresses
    }

    package struct Answer: Sendable, Equatable {
        /// By default, all usual answers. Lists use 127.0.0.1 and 127.0.0.255 to refuse queries.
        package var codes = ["127.0.0.2-254", "127.0.1-254.1-254"].compactMap { AnswerCode($0) }
        package var listing = Listing()
        package init(finding: String) { listing.name = finding }
    }

    /// The key of a subscription. It is part of each query name, and it prints as a placeholder.
    package struct Key: Sendable, Equatable, CustomStringConvertible {
        fileprivate let label: String
        package var description: String { "KEY" }

        package init?(_ text: String) {
            guard let label = DNSName.normalized(text), !label.contains(".") else { return nil }
            self.label = label
        }
    }

    package let name: String
    package var mode = CheckMode.on
    package var kind = Kind.hosts
    package var zone = ""
    package var key: Key?
    /// The zone that follows the key, if it differs from `zone`.
    package var keyZone: String?
    package var hasIPv6 = false
    /// A domain list also contains single hosts of a domain, such as `shop.example.com`.
    package var hasHostNames = true
    /// A domain list also contains the IPv4 addresses of links. Some answer such a query with an error.
    package var hasLinkAddresses = false
    package var answers: [Answer] = []
    /// The answers by which the list refuses a query, besides 127.255.255.x.
    package var refusals: [AnswerCode] = []
    package var testListed: ListSubject?
    package var testUnlisted: ListSubject?
    /// Queries per day for the whole cluster.
    package var dailyLimit: Int?
    package var terms: String?
    /// Where the owner of a listed address asks for its removal.
    package var removal: String?

    package init(name: String) { self.name = name }

    package var findingKinds: [FindingKind] {
        answers.map(\.listing).map {
            FindingKind(
                $0.name, weight: $0.weight, cause: $0.cause(for: controls.listed),
                summary: "\(zone): \($0.meaning)")
        }
    }

    /// The entries that the list must and must not contain. The defaults are those of RFC 5782 §5.
    var controls: (listed: ListSubject, unlisted: ListSubject) {
        switch kind {
        case .hosts: (testListed ?? .host(.v4(0x7F00_0002)), testUnlisted ?? .host(.v4(0x7F00_0001)))
        case .domains: (testListed ?? .domain("test"), testUnlisted ?? .domain("invalid"))
        case .addresses: (testListed ?? .address("noemail@example.com"), testUnlisted ?? canary(0))
        }
    }

    /// One of many subjects that no working list contains. A new one is in no DNS cache.
    func canary(_ number: UInt32) -> ListSubject {
        switch kind {
        case .hosts: .host(.v4(0x7F40_0000 | number & 0x3F_FFFF))
        case .domains: .domain("test-\(number).invalid")
        case .addresses: .address("test-\(number)@example.invalid")
        }
    }

    /// Whether the list can contain the subject.
    package func covers(_ subject: ListSubject) -> Bool {
        switch subject {
        case .host(let host): kind == .hosts && (host.isV4 || hasIPv6)
        case .domain: kind == .domains
        case .address: kind == .addresses
        case .linkAddress(let host): kind == .domains && hasLinkAddresses && host.isV4
        case .file, .url: false
        }
    }

    package func hit(_ subject: ListSubject, _ listing: Listing) -> ListHit {
        ListHit(subject: subject, listing: listing, source: zone, isWatched: mode == .watch)
    }

    /// It contains the key, and so do the resolver's errors about it. Neither may leave this module.
    func queryName(_ subject: ListSubject) -> String {
        let labels =
            switch subject {
            case .host(let host), .linkAddress(let host): host.reversedLabels
            case .domain(let text), .file(let text), .url(let text): text
            case .address(let address): SHA1.digest(of: Array(Self.canonical(address).utf8)).hexadecimal
            }
        return key.map { "\(labels).\($0.label).\(keyZone ?? zone)" } ?? "\(labels).\(zone)"
    }

    /// Replaces the subscription key in a text from the list's server.
    func withoutKey(_ text: [UInt8]) -> [UInt8] {
        guard let label = key.map({ Array($0.label.utf8) }) else { return text }
        var text = text
        while let range = text.map({ $0 &- 0x41 < 26 ? $0 | 0x20 : $0 }).firstRange(of: label) {
            text.replaceSubrange(range, with: "*".utf8)
        }
        return text
    }

    /// The form that the MSBL hashes: no `+tag`, and for Gmail no dots and one domain.
    private static func canonical(_ address: String) -> String {
        guard let at = address.lastIndex(of: "@") else { return address }
        let (user, domain) = (String(address[..<at].prefix { $0 != "+" }), String(address[at...]))
        let isGmail = domain == "@gmail.com" || domain == "@googlemail.com"
        return isGmail ? user.filter { $0 != "." } + "@gmail.com" : user + domain
    }

    /// The meaning of the A records of one answer. No records mean "not listed".
    func listings(for records: [IPAddress]) throws(ListFault) -> [Listing] {
        for record in records {
            if record.masked(to: 24) == .v4(0x7FFF_FF00) || refusals.contains(where: { $0.contains(record) })
            {
                throw .refused(record)
            }
            guard answers.contains(where: { $0.codes.contains { $0.contains(record) } }) else {
                throw .unknownCode(record)
            }
        }
        return answers.filter { $0.codes.contains { records.contains(where: $0.contains) } }.map(\.listing)
    }
}
