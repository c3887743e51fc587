package import MessageAnalysis

/// The domains that this site exchanges mail with, for finding their imitations.
package struct CorrespondentDomains: Sendable {
    /// These look like `.com`. Under other top-level domains, the same name often has the same owner.
    private static let misspeltCom: Set = ["co", "cm", "om", "cam"]

    private var domains: Set<String> = []
    /// Among thousands of names, a shorter one is too often one letter away from another.
    private var lookalikes = LookalikeIndex(typoLengthLeast: 7)

    package init() {}

    package var count: Int { domains.count }

    package mutating func insert(_ host: HostName) {
        domains.insert(host.registrableDomain)
        lookalikes.insert(host)
    }

    /// Says which domain the host imitates.
    package func imitation(_ host: HostName) -> String? {
        guard !domains.isEmpty, !domains.contains(host.registrableDomain) else { return nil }
        if Self.misspeltCom.contains(host.topLevelDomain), domains.contains(host.mainLabel + ".com") {
            return "\(host.name) resembles \(host.mainLabel).com"
        }
        return lookalikes.imitation(host)
    }
}

extension NamedAddress {
    private static let roles = Set(
        Skeleton.words(
            of: "support service team customer sales billing accounts accounting payable receivable info")
            + Skeleton.words(
                of: "help desk admin office security kundenservice buchhaltung vertrieb client cliente")
            + Skeleton.words(of: "soporte equipe ventas via"))

    /// The display name in a form that ignores order, titles and look-alike letters. Nil for a single word, and for a
    /// name such as "Customer Support", which many senders use.
    package var personalName: String? {
        guard let words = Person(String(name.unicodeScalars.prefix(100)))?.words,
            Self.roles.isDisjoint(with: words)
        else { return nil }
        return words.sorted().joined(separator: " ")
    }
}
