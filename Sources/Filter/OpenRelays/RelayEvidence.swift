package import BlockLists
import ClusterInterface
package import FilterValues
package import MailValues

/// The signs that one host relays mail for strangers. Of each kind, only the strongest counts.
package struct RelayEvidence: Sendable, Equatable {
    package enum Kind: Sendable, CaseIterable {
        case list, chain, trap, spam, senders, reverseName, hello, member
    }

    package struct Sign: Sendable, Equatable, Codable {
        static let textOctetsLongest = 160

        package let points: Int
        /// Printable ASCII.
        package let text: String

        init(points: Int, text: String) {
            (self.points, self.text) = (points, text.printable(limit: Self.textOctetsLongest))
        }
    }

    package static let strong = 4
    static let weak = 2
    /// Two strong signs, or one with several weaker ones.
    package static let threshold = 8

    private var byKind: [Kind: Sign] = [:]

    package init() {}

    package var signs: [Sign] { Kind.allCases.compactMap { byKind[$0] } }
    package var points: Int { byKind.values.reduce(0) { $0 + $1.points } }
    package var summary: String { signs.map { "\($0.text) (\($0.points))" }.joined(separator: "; ") }

    package subscript(kind: Kind) -> Int { byKind[kind]?.points ?? 0 }

    /// Whether the signs show that the host passes on strangers' mail.
    package var showsRelaying: Bool { self[.chain] > 0 || self[.list] >= Self.strong || self[.member] > 0 }

    /// A badly configured but honest server shows no abuse, so points alone are not enough.
    package var isEnough: Bool {
        points >= Self.threshold && showsRelaying && [.list, .trap, .spam, .member].contains { self[$0] > 0 }
    }

    package mutating func add(_ kind: Kind, _ points: Int, _ text: String) {
        if points > self[kind] { byKind[kind] = Sign(points: points, text: text) }
    }

    package mutating func merge(_ other: RelayEvidence) {
        byKind.merge(other.byKind) { $1.points > $0.points ? $1 : $0 }
    }

    /// The report is half of the threshold, and names can add less than the other half. So a node also needs a
    /// listing or mail that it has seen itself.
    package mutating func addReport() {
        add(.member, Self.strong, "another node reports it as an open relay")
    }

    package mutating func add(_ hits: [ListHit]) {
        for hit in hits {
            switch hit.listing.listClass {
            case .exploited: add(.list, Self.strong, hit.evidence)
            case .spam, .criminal: add(.list, Self.weak, hit.evidence)
            case .dynamic: add(.reverseName, Self.weak, hit.evidence)
            case .other: break
            }
        }
    }

    package mutating func add(_ reverseName: ReverseName, of host: IPAddress) {
        switch reverseName {
        case .unknown: break
        case .missing: add(.reverseName, Self.weak, "it has no confirmed reverse DNS name")
        case .confirmed(let name):
            let numbers = name.split { !$0.isNumber }.compactMap { UInt8($0) }
            guard host.isV4, host.octets.allSatisfy(numbers.contains) else { return }
            add(.reverseName, 1, "its reverse DNS name \(name) is generic")
        }
    }

    package mutating func add(helloName name: String) {
        let labels = name.lowercased().split(separator: ".")
        if labels.count > 1, let last = labels.last, last.first?.isLetter == true,
            !["local", "localdomain", "localhost", "lan"].contains(last)
        {
            return
        }
        add(.hello, 1, "its HELO name \(name) is not a public host name")
    }
}
