import MessageAnalysis

/// One of our people, and the outside addresses that may use the name.
package struct Person: Sendable, Hashable, CustomStringConvertible {
    package let description: String
    let words: [String]
    let addresses: [String]

    /// Reads `Jane Doe` or `Jane Doe <jane@example.com>`. A single Latin word would match too many strangers.
    package init?(_ text: String) {
        let pieces = text.split { $0.isWhitespace || "<>,;\"".contains($0) }
        let name = pieces.filter { !$0.contains("@") }.joined(separator: " ")
        description = text
        addresses = pieces.filter { $0.contains("@") }.map { $0.lowercased() }
        words = Skeleton.words(of: name).filter { $0.utf8.count > 1 }
        guard words.count >= 2 || words.first?.isASCII == false else { return nil }
    }
}

/// The domains and people of this site.
package struct OwnNames: Sendable {
    private(set) var domains: Set<String> = []
    private var lookalikes = LookalikeIndex(typoLengthLeast: 6)
    /// By the last word of the name.
    private let people: [String?: [Person]]

    package init(domains: [String] = [], people: [Person] = []) {
        self.people = Dictionary(grouping: people, by: \.words.last)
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
