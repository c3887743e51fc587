import MailValues
import MessageAnalysis

/// The well-known names that phishing uses, and the domains that may use them.
package struct Brands: Sendable {
    static let nameWordsMost = 3

    private var bySkeleton: [String: (name: String, domains: Set<String>)] = [:]
    /// By `startKey`: whether a brand begins so. Most words need no lookup.
    private var hasStart = [Bool](repeating: false, count: 1024)
    private var domains: Set<String> = []
    private var lookalikes = LookalikeIndex(typoLengthLeast: 9)

    package init() {}

    /// Adds the entry `brands` of a rule file. `example.*` stands for `example.com` and all country domains,
    /// and `.example` for all domains under a top-level domain that the brand owns.
    package mutating func add(_ entry: RuleEntry) throws(RuleProblem) {
        for field in entry.fields {
            let words = Skeleton.words(of: field.key.text)
            guard (1...Self.nameWordsMost).contains(words.count), !field.values.isEmpty else {
                throw entry.problem(
                    at: field.key,
                    "write a name of up to three words and its domains: `Example Bank: [example.com]`")
            }
            if let key = Self.startKey(words.joined()) { hasStart[key] = true }
            for value in field.values {
                if Self.isTopLevelDomain(value.text) {
                    bySkeleton[words.joined(), default: (field.key.text, [])].domains.insert(
                        value.text.lowercased())
                    domains.insert(value.text.lowercased())
                    continue
                }
                let isWorldwide = value.text.hasSuffix(".*")
                let name = isWorldwide ? value.text.dropLast() + "com" : value.text
                guard name.utf8.contains(0x2E), Search.Kind.domains.patterns(for: name) != nil else {
                    throw entry.problem(
                        at: value, "\(value.quoted) is not a domain; write example.com, example.* or .example"
                    )
                }
                let host = HostName(name)
                let domain = isWorldwide ? host.mainLabel : host.registrableDomain
                bySkeleton[words.joined(), default: (field.key.text, [])].domains.insert(domain)
                domains.insert(domain)
                if value == field.values.first { lookalikes.insert(host) }
            }
        }
    }

    func owns(_ host: HostName) -> Bool { Self.contains(host, in: domains) }

    func imitation(_ host: HostName) -> String? {
        lookalikes.imitation(host).flatMap { owns(host) ? nil : $0 }
    }

    /// A brand that the words name, unless `host` belongs to any brand that they name.
    func foreignBrand(in words: [String], host: HostName?) -> String? {
        var foreign: String?
        for start in words.indices {
            if let key = Self.startKey(words[start]), !hasStart[key] { continue }
            var joined = ""
            for word in words[start...].prefix(Self.nameWordsMost) {
                joined += word
                guard let brand = bySkeleton[joined] else { continue }
                if let host, Self.contains(host, in: brand.domains) { return nil }
                foreign = brand.name
            }
        }
        return foreign
    }

    /// A hash of the first two characters; nil unless both are ASCII.
    private static func startKey(_ word: String) -> Int? {
        word.withOctets { octets in
            guard octets.count >= 2, octets[0] | octets[1] < 0x80 else { return nil }
            return Int(octets[0] & 31) << 5 | Int(octets[1] & 31)
        }
    }

    private static func isTopLevelDomain(_ text: String) -> Bool {
        text.utf8.count > 2 && text.hasPrefix(".") && text.utf8.dropFirst().allSatisfy(\.isLetter)
    }

    private static func contains(_ host: HostName, in domains: Set<String>) -> Bool {
        if domains.contains(host.registrableDomain) || domains.contains("." + host.topLevelDomain) {
            return true
        }
        guard domains.contains(host.mainLabel), host.registryDomain == host.registrableDomain else {
            return false
        }
        return host.topLevelDomain == "com" || host.topLevelDomain.utf8.count == 2
    }
}
