import MessageAnalysis

/// The domains and people of this site.
package struct OwnNames: Sendable {
    private(set) var domains: Set<String> = []
    private var lookalikes = LookalikeIndex(typoLengthLeast: 6)
    /// By the last word of the name.
    private let people: [String?: [Person]]

    package init(domains: [String] = [], people: [Person] = []) {
        self.people = Dictionary(grouping: people.flatMap(\.spellings), by: \.words.last)
        for host in domains.map({ HostName(String($0.drop { $0 == "." })) }) {
            self.domains.insert(host.registrableDomain)
            lookalikes.insert(host)
        }
    }

    var hasPeople: Bool { !people.isEmpty }

    func owns(_ host: HostName) -> Bool { domains.contains(host.registrableDomain) }

    func imitation(_ host: HostName) -> String? { lookalikes.imitation(host) }

    /// The order of the words does not matter, nor do titles and middle names.
    func isImpersonated(nameWords: [String], address: String) -> Bool {
        let named = nameWords.flatMap { people[$0] ?? [] }.filter { $0.words.allSatisfy(nameWords.contains) }
        return !named.isEmpty && !named.contains { $0.addresses.contains(address) }
    }
}
